# A container behind a floating address. On all servers, create a systemd unit for it, web.service,
# and don't enable the unit. The unit must name the container (--name) and remove it when it stops
# (ExecStopPost), and the engine must not restart the container automatically. Baton can't pause a
# container, so stopTime gives it time to stop after a loss of quorum.
cluster: web
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    stopTime: 10s
    resources:
      app:
        type: service
        service: web
        check:
          type: http
          url: http://127.0.0.1/ # choose a page that is cheap to serve
          statusBelow: 500 # a redirect, 403 or 404 also shows that the service responds
          interval: 1s
          timeout: 3500ms # a hung service fails two consecutive checks within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
