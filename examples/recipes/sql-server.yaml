# SQL Server on a mirror disk, behind an address that moves. Neither it nor WinDRBD has been tested
# with Baton. Each of the two servers needs WinDRBD, sqlcmd, and an unformatted partition E: of the
# same size. Keep your databases on E:, attach them once on each server while it is active, and give
# both servers the same logins. Open TCP 1433 in the firewall.
# On all servers, in PowerShell as administrator:
#   Set-Service SQLSERVERAGENT -StartupType Disabled
#   Set-Service MSSQLSERVER -StartupType Manual
# On both, after baton install --now, one after the other:
#   baton mirror create --yes
cluster: db
timing: relaxed # Windows may need ten seconds to eject a mirror
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # the last resort; on EC2, the default shutdown leaves the instance stopped
groups:
  main:
    stopTime: 30s
    resources:
      data: { type: mirror-disk, dataPartition: "E:", mountPoint: "E:", fileSystem: ntfs }
      app:
        type: service
        service: MSSQLSERVER
        check:
          type: script # a real query, because the port stays open when the server hangs
          command: [sqlcmd, -S, "tcp:127.0.0.1", -E, -b, -Q, SELECT 1] # sqlcmd 18 also needs -C
          interval: 1s
          timeout: 3500ms # a hang fails two checks in a row within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
