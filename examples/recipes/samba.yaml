# Samba behind an address that moves. For shares that clients write to, add a mirror-disk before
# app, as the recipe postgresql does. Keep smb.conf and the accounts the same on all servers.
# On all servers, as root:
#   apt-get install -y samba
#   systemctl disable smbd
cluster: files
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # the last resort; on EC2, the default shutdown leaves the instance stopped
groups:
  main:
    resources:
      app:
        type: service
        service: smbd
        check:
          type: tcp
          port: 445
          sendHex: >- # an SMB2 NEGOTIATE request, which needs no account
            0000006c fe534d42 40000000 00000000 00000100 00000000 00000000
            00000000 00000000 00000000 00000000 00000000 00000000 00000000
            00000000 00000000 00000000 24000400 01000000 00000000 00000000
            00000000 00000000 00000000 00000000 00000000 02021002 00030203
          expect: SMB
          interval: 1s
          timeout: 3500ms # a hang fails two checks in a row within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
