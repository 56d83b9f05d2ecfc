# Redis runs on all servers, as a replica of the floating address. Baton promotes the instance on
# the active server. docs/redis.md says which writes survive a failover, and how to use Valkey.
# First set the same requirepass and masterauth in redis.conf on all servers.
# Redis ignores its snapshot once appendonly is on, so the commands copy existing data over.
# On all servers, as root (Debian or Ubuntu):
#   apt-get install -y redis-server
#   systemctl stop redis-server
#   (cd /var/lib/redis; ls | grep -q ^append || [ ! -e dump.rdb ] || cp -p dump.rdb appendonly.aof)
#   printf '%s\n' 'bind *' 'appendonly yes' 'replicaof 10.1.0.20 6379' >>/etc/redis/redis.conf
#   systemctl enable --now redis-server
#   install -D -m 600 /dev/null /etc/baton/redis.password
#   sed -En 's/^requirepass "?([^"]*)"?/\1/p' /etc/redis/redis.conf >/etc/baton/redis.password
cluster: cache
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    stopTime: 5s
    resources:
      redis: { type: redis, replicaOf: 10.1.0.20, password: "file:/etc/baton/redis.password" }
      vip: { type: aws-vip, ip: 10.1.0.20 }
