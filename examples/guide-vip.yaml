# yaml-language-server: $schema=cluster.schema.json
# A cluster whose clients are in the same VPC and reach it through a virtual IP address (VIP).
# Two servers in two availability zones; exactly one of them carries the group failover1.
# The same file lies on both servers. Check it with:  baton check guide-vip.yaml

cluster: cluster
key: baton.key # the key all servers share; `baton key` makes one

# How fast a failure is noticed: fast 3 s, standard 10 s, relaxed 30 s, or { detection: 8s }.
timing: standard

aws: { region: ap-northeast-1 }

servers: # one address per path between the servers, the preferred path first
  server1: { interconnect: 10.0.110.10 } # zone a, subnet 2A
  server2: { interconnect: 10.0.120.20 } # zone b, subnet 2B

# Network partition resolution, the guide's own: the server that still reaches a NAT instance goes on. Weaker than the
# witness of vip.yaml: both sides of a partition may reach one, and then both write to their own copy of the mirror.
# The writes of one side are lost then. `baton witness` replaces it with a sound vote.
quorum:
  nat: { type: ping, addresses: [10.0.10.100, 10.0.20.100] }

groups:
  failover1: # servers: all of them, server1 preferred
    resources: # activated in this order, deactivated in reverse
      md1: # the guide's mirror disk; create it with: baton mirror create
        type: mirror-disk
        dataPartition: "E:" # on Linux a device, such as /dev/disk/by-id/NAME
        mountPoint: "E:" # on Linux a folder
        fileSystem: ntfs
      awsvip1:
        type: aws-vip
        ip: 10.1.0.20 # outside the CIDR of the VPC; the route tables need a route 10.1.0.20/32
        vpc: vpc-1234abcd
        eni: eni-4bc00502 # of server1; its source/destination check must be off
        individually:
          server2: { eni: eni-5a3a7902 }
      # What the address is for comes here, for example a service of the operating system:
      # web: { type: service, service: nginx }

# The monitor awsvipw1 of the VIP comes by itself with awsvip1.
monitors:
  awsazw1: # is the availability zone in order? Only reported.
    type: aws-az
    zone: ap-northeast-1a
    individually:
      server2: { zone: ap-northeast-1b }
    recovery: { target: LocalServer, finalAction: none }

  # Can this server leave its subnet? If not, it shuts down; with finalAction none it would only be reported, and the
  # device under quorum would decide alone.
  ipw1:
    type: ip
    addresses: [10.0.10.100, 10.0.20.100]
    recovery: { target: LocalServer, finalAction: shutdown }
