# nginx behind an address that moves. Keep its settings and pages the same on all servers.
# On all servers, as root:
#   apt-get install -y nginx
#   systemctl disable --now nginx
cluster: web
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
groups:
  main:
    resources:
      app: { type: service, service: nginx, check: { type: tcp, port: 80, interval: 1s } }
      vip: { type: aws-vip, ip: 10.1.0.20 }
