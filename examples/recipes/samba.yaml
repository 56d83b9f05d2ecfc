# Samba behind a floating address. For writable shares, add a mirror-disk resource before app, as in
# the postgresql recipe. Keep smb.conf and the user accounts identical on all servers.
# On all servers, as root (Debian or Ubuntu):
#   apt-get install -y samba
#   systemctl disable smbd
cluster: files
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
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
          closesWhenFull: true # reaching "max smbd processes" is only a warning
          interval: 1s
          timeout: 3500ms # a hung service fails two consecutive checks within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
