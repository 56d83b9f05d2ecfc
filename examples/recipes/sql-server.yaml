# SQL Server on a mirror disk, behind a floating address. Neither SQL Server nor WinDRBD has been
# tested with Baton. Each of the two servers needs WinDRBD, sqlcmd, and an unformatted partition E:
# of the same size. Keep your databases on E:, attach them once on each server while that server is
# active, and create the same logins on both servers. Enable TCP/IP in SQL Server Configuration
# Manager (the Developer and Express editions install with it off), and open TCP port 1433 in the
# firewall. In the check, replace "orders" with a database on E:. The check runs as the login
# NT AUTHORITY\SYSTEM, which needs a user in that database:
#   sqlcmd -E -d orders -Q 'CREATE USER [NT AUTHORITY\SYSTEM]'
# On all servers, in PowerShell as administrator:
#   Set-Service SQLSERVERAGENT -StartupType Disabled
#   Set-Service MSSQLSERVER -StartupType Manual
# On both servers, one after the other, after baton install --now:
#   baton mirror create --yes
cluster: db
timing: relaxed # Windows may need ten seconds to eject a mirror disk
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    stopTime: 30s
    resources:
      data: { type: mirror-disk, dataPartition: "E:", mountPoint: "E:", fileSystem: ntfs }
      app:
        type: service
        service: MSSQLSERVER
        check:
          type: script # fails while the database is recovering; sqlcmd 18 also needs -C
          command: [sqlcmd, -S, "tcp:127.0.0.1", -E, -b, -d, orders, -Q, SELECT 1]
          interval: 1s
          timeout: 3500ms # a hung service fails two consecutive checks within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
