# Redis runs on all servers, as a replica of the floating address. Baton promotes the instance on
# the active server. Redis replicates asynchronously, so ACKNOWLEDGED WRITES CAN BE LOST, even in a
# planned switchover: any write that the standby has not received. Usually that is the last few
# milliseconds of writes; after an outage of the standby, it is everything that the standby has not
# caught up on. Use WAIT for important writes.
# First set the same requirepass and masterauth in redis.conf on all servers.
# On all servers, as root (Debian or Ubuntu):
#   apt-get install -y redis-server
#   printf '%s\n' 'bind *' 'appendonly yes' 'replicaof 10.1.0.20 6379' >>/etc/redis/redis.conf
#   systemctl enable redis-server && systemctl restart redis-server
#   echo 'export REDISCLI_AUTH="$(sed -n "s/^requirepass //p" /etc/redis/redis.conf)"' >/root/redis
#   echo 'exec timeout 3 redis-cli -e "$@"' >>/root/redis
cluster: cache
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    stopTime: 5s
    resources:
      primary:
        type: script
        start: [sh, /root/redis, replicaof, "no", one]
        stop: # if Redis does not respond, it is killed, and systemd restarts it as a replica
          - sh
          - -c
          - >-
              sh /root/redis replicaof 10.1.0.20 6379 || systemctl kill -s KILL redis-server ||
              ! systemctl -q is-active redis-server
        check:
          type: script
          command: [sh, -c, "sh /root/redis role | grep -qx master"]
          interval: 1s
          timeout: 3500ms # a hung service fails two consecutive checks within 8 s
          retries: 1
          recovery: { reactivations: 0 } # fail over: after a crash, the standby has newer data
      vip: { type: aws-vip, ip: 10.1.0.20 }
