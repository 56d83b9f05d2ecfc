# A service of Windows behind an address that moves, here the web server IIS. On all servers, set
# its startup type to Manual: sc.exe config W3SVC start= demand
# Baton can't pause a Windows service, so stopTime lets it stop gracefully after a loss of quorum.
cluster: web
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
groups:
  main:
    stopTime: 10s
    resources:
      app: { type: service, service: W3SVC, check: { type: tcp, port: 80, interval: 1s } }
      vip: { type: aws-vip, ip: 10.1.0.20 }
