# Samba behind an address that moves. For shares that clients write to, add a mirror-disk before
# app, as the recipe postgresql does. Keep smb.conf and the accounts the same on all servers.
# On all servers, as root:
#   apt-get install -y samba
#   systemctl disable --now smbd
cluster: files
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
groups:
  main:
    resources:
      app: { type: service, service: smbd, check: { type: tcp, port: 445, interval: 1s } }
      vip: { type: aws-vip, ip: 10.1.0.20 }
