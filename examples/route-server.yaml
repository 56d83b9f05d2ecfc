# Two servers announce a virtual IP to a VPC Route Server over BGP, so a failover needs no EC2 API call.
# `baton cloudformation` prints a template for this network. Replace routeServer and peers with the stack's outputs.
cluster: routed
aws: { watchInstances: true }

servers:
  server1: { interconnect: 10.0.110.10 }
  server2: { interconnect: 10.0.120.20 }

quorum:
  votes: { type: s3, bucket: votes-of-routed }

groups:
  failover1:
    resources:
      vip1:
        type: bgp
        ip: 10.1.0.20
        routeServer: rs-0123456789abcdef0
        asn: 65001
        peerAsn: 65000
        # Each server has two endpoints in its own subnet, because AWS takes one at a time down for maintenance.
        individually:
          server1: { peers: [10.0.110.250, 10.0.110.251] }
          server2: { peers: [10.0.120.250, 10.0.120.251] }
        monitor: { recovery: { reactivations: 0 } }
