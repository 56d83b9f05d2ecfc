# The address follows the leader of Patroni. Patroni runs on all servers and chooses the leader
# itself: Baton starts and stops nothing but the address. Move with patronictl switchover.
cluster: db
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # the last resort; on EC2, the default shutdown leaves the instance stopped
groups:
  main:
    healthy: { monitors: [leader] }
    resources:
      vip: { type: aws-vip, ip: 10.1.0.20 }
monitors:
  leader:
    type: http
    url: http://127.0.0.1:8008/primary
    contains: '"location"' # only reported while PostgreSQL itself answers
    interval: 1s
    requestTimeout: 3500ms # a hang fails two checks in a row within 8 s
    retries: 1
    recovery: { target: main, reactivations: 0 }
