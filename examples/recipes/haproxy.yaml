# HAProxy on a floating address. Keep haproxy.cfg identical on all servers, and list your own
# backend servers in it. With "transparent", HAProxy can bind the address before Baton adds it.
# On all servers, as root (Debian or Ubuntu):
#   apt-get install -y haproxy
#   systemctl disable --now haproxy
#   printf '%s\n' 'global' '  stats socket 127.0.0.1:80 level user' >>/etc/haproxy/haproxy.cfg
#   printf '%s\n' 'frontend clients' '  bind 10.1.0.20:80 transparent' >>/etc/haproxy/haproxy.cfg
#   printf '%s\n' '  default_backend app' 'backend app' >>/etc/haproxy/haproxy.cfg
#   printf '%s\n' '  server app1 10.0.3.10:8080 check' >>/etc/haproxy/haproxy.cfg
cluster: proxy
servers: { a: 10.0.1.10, b: 10.0.2.10 }
quorum: { witness: { type: s3, bucket: my-votes } }
emergencyStop: reboot # if self-fencing fails; the default, shutdown, leaves an EC2 instance stopped
groups:
  main:
    resources:
      app:
        type: service
        service: haproxy
        deactivation: { killAfter: 1s } # only if it hangs; it has no data to save
        check:
          type: tcp # the read-only stats socket answers even at maxconn, and without a backend
          port: 80
          send: "show info\n"
          expect: Uptime
          interval: 1s
          timeout: 3500ms # a hung service fails two consecutive checks within 8 s
          retries: 1
      vip: { type: aws-vip, ip: 10.1.0.20 }
