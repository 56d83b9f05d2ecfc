# MariaDB or MySQL on a mirror disk, behind a floating address. Each of the two servers needs an
# empty volume of the same size, and DRBD, which Debian has but Amazon Linux lacks (see
# docs/mirror.md). For MySQL, name its package and its unit (mysql or mysqld) instead of MariaDB's.
# On all servers, as root (Debian):
#   apt-get install -y mariadb-server drbd-utils psmisc
#   systemctl disable --now mariadb
#   printf '%s\n' '[mysqld]' 'bind-address = 0.0.0.0' >/etc/mysql/mariadb.conf.d/90-baton.cnf
#   mv /var/lib/mysql /var/lib/mysql.old && mkdir /var/lib/mysql
# On both servers, from this file's directory (as root, Baton rejects files that others can modify):
#   install -D -m 600 -t /etc/baton cluster.yaml baton.key && rm cluster.yaml baton.key
# On the first server, whose database is kept (the end of the volume is left free for DRBD):
#   mkfs.ext4 -E root_owner=$(id -u mysql):$(id -g mysql) -d /var/lib/mysql.old /dev/sdf $(($(blockdev --getsz /dev/sdf) * 49 / 100))k
#   baton mirror create --keep-data --yes
# On the second server, where `id mysql` must print the same numbers as on the first:
#   baton mirror create --yes
cluster: db
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    resources:
      data: { type: mirror-disk, dataPartition: /dev/sdf, mountPoint: /var/lib/mysql }
      app:
        type: service
        service: mariadb
        deactivation: { killAfter: 10s } # only if it hangs; MariaDB's own unit never kills it
        check:
          type: mysql # checks the handshake; add user and password to run a query
          interval: 1s
          timeout: 3500ms # a hung service fails two consecutive checks within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
