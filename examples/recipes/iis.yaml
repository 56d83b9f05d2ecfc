# IIS behind a floating address. Keep the sites identical on all servers. For another Windows
# service, change the service names and the check. Baton can't pause a Windows service, so stopTime
# gives it time to stop gracefully after a loss of quorum.
# On all servers, in PowerShell as administrator:
#   Install-WindowsFeature Web-Server
#   Set-Service W3SVC -StartupType Manual
#   Set-Service WAS -StartupType Manual
cluster: web
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    stopTime: 10s
    resources:
      pools: { type: service, service: WAS } # runs the worker processes
      app:
        type: service
        service: W3SVC
        check:
          type: http # the port stays open even when the application pool has stopped
          url: http://127.0.0.1/ # choose a page that is cheap to serve
          statusBelow: 500 # a redirect, 403 or 404 also shows that the service responds
          interval: 1s
          timeout: 3500ms # a hung service fails two consecutive checks within 8 s
          retries: 1
          recovery: { target: pools } # also restarts the application pools
      vip: { type: aws-vip, ip: 10.1.0.20 }
