# nginx behind a floating address. Keep its configuration and content identical on all servers.
# On Amazon Linux, which baton cloudformation uses by default, replace apt-get with dnf.
# On all servers, as root (Debian or Ubuntu):
#   apt-get install -y nginx
#   systemctl disable nginx
cluster: web
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    resources:
      app:
        type: service
        service: nginx
        deactivation: { killAfter: 1s } # only if it hangs; it has no data to save
        check:
          type: http
          url: http://127.0.0.1/%health # malformed on purpose: nginx answers without asking a backend
          statusBelow: 500 # that answer is 400
          closesWhenFull: true # reaching worker_connections is only a warning
          interval: 1s
          timeout: 3500ms # a hung service fails two consecutive checks within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
