# A floating address that follows the Patroni leader. Patroni runs on all servers and elects the
# leader itself; Baton manages only the address. For a switchover, run patronictl switchover.
cluster: db
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    healthy: { monitors: [leader] }
    resources:
      vip: { type: aws-vip, ip: 10.1.0.20 }
monitors:
  leader:
    type: http
    url: http://127.0.0.1:8008/primary
    contains: '"location"' # Patroni includes this field only while PostgreSQL itself responds
    interval: 1s
    requestTimeout: 3500ms # a hung service fails two consecutive checks within 8 s
    retries: 1
    recovery: { target: main, reactivations: 0 }
