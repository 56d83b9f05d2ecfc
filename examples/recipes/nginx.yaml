# nginx behind an address that moves. Keep its settings and pages the same on all servers.
# On all servers, as root:
#   apt-get install -y nginx
#   systemctl disable nginx
cluster: web
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # the last resort; on EC2, the default shutdown leaves the instance stopped
groups:
  main:
    resources:
      app:
        type: service
        service: nginx
        check:
          type: http
          url: http://127.0.0.1/ # choose a page that is cheap to serve
          statusBelow: 500 # a redirect, 403 or 404 also shows that it answers
          interval: 1s
          timeout: 3500ms # a hang fails two checks in a row within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
