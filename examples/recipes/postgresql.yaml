# PostgreSQL on a mirror disk, behind a floating address. Each of the two servers needs an empty
# volume of the same size, and DRBD, which Debian has but Amazon Linux lacks (see docs/mirror.md).
# Allow your clients in pg_hba.conf.
# On all servers, as root (Debian):
#   apt-get install -y postgresql drbd-utils psmisc
#   systemctl disable --now postgresql
#   cd /etc/postgresql/*/main && echo "listen_addresses = '*'" >conf.d/baton.conf && cd -
#   mv /var/lib/postgresql /var/lib/postgresql.old && mkdir /var/lib/postgresql
# On both servers, from this file's directory (as root, Baton rejects files that others can modify):
#   install -D -m 600 -t /etc/baton cluster.yaml baton.key && rm cluster.yaml baton.key
# On the first server, whose database is kept (the end of the volume is left free for DRBD):
#   mkfs.ext4 -d /var/lib/postgresql.old /dev/sdf $(($(blockdev --getsz /dev/sdf) * 49 / 100))k
#   baton mirror create --keep-data --yes
# On the second server:
#   baton mirror create --yes
cluster: db
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    resources:
      data: { type: mirror-disk, dataPartition: /dev/sdf, mountPoint: /var/lib/postgresql }
      app:
        type: service
        service: postgresql
        readyOn: check # Debian's unit reports its start up to 2 s after the database is ready
        check:
          type: postgresql # checks the handshake; add user and password to run a query
          interval: 1s
          timeout: 3500ms # a hung service fails two consecutive checks within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
