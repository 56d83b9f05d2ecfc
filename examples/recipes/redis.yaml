# Redis runs on all servers, as a replica of the address that moves. Baton promotes the one on the
# active server. Redis replicates asynchronously, so ACKNOWLEDGED WRITES CAN BE LOST: those that the
# standby has not received, in a planned move too. Usually these are the last milliseconds; after
# the standby was away, it is all that it has not caught up with. Use WAIT for writes that matter.
# First give redis.conf the same requirepass and masterauth on all servers.
# On all servers, as root:
#   apt-get install -y redis-server
#   printf '%s\n' 'bind *' 'appendonly yes' 'replicaof 10.1.0.20 6379' >>/etc/redis/redis.conf
#   systemctl enable redis-server && systemctl restart redis-server
#   echo 'export REDISCLI_AUTH="$(sed -n "s/^requirepass //p" /etc/redis/redis.conf)"' >/root/redis
#   echo 'exec timeout 3 redis-cli -e "$@"' >>/root/redis
cluster: cache
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # the last resort; on EC2, the default shutdown leaves the instance stopped
groups:
  main:
    stopTime: 5s
    resources:
      primary:
        type: script
        start: [sh, /root/redis, replicaof, "no", one]
        stop: # a Redis that does not answer is killed, and systemd restarts it as a replica
          - sh
          - -c
          - >-
              sh /root/redis replicaof 10.1.0.20 6379 || systemctl kill -s KILL redis-server ||
              ! systemctl -q is-active redis-server
        check:
          type: script
          command: [sh, -c, "sh /root/redis role | grep -qx master"]
          interval: 1s
          timeout: 3500ms # a hang fails two checks in a row within 8 s
          retries: 1
          recovery: { reactivations: 0 } # after a crash, the standby has the later data
      vip: { type: aws-vip, ip: 10.1.0.20 }
