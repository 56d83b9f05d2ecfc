# yaml-language-server: $schema=cluster.schema.json
# A cluster whose clients come from the Internet and reach it through an Elastic IP address (EIP).
# Two servers on public subnets in two availability zones; exactly one of them carries the group failover1.
# The same file lies on both servers. Check it with:  baton check guide-eip.yaml

cluster: cluster
key: baton.key # the key all servers share; `baton key` makes one

# How fast a failure is noticed: fast 3 s, standard 10 s, relaxed 30 s, or { detection: 8s }.
timing: standard

aws: { region: ap-northeast-1 }

servers:
  server1: { interconnect: 10.0.10.10 } # zone a, subnet 1A
  server2: { interconnect: 10.0.20.20 } # zone b, subnet 1B

# Network partition resolution, the guide's own: the server that still reaches the regional endpoint goes on. Weaker than
# the witness of eip.yaml: both sides of a partition may reach it, and then both write to their own copy of the mirror.
# The writes of one side are lost then. `baton witness` replaces it with a sound vote.
quorum:
  endpoint: { type: tcp, host: ec2.ap-northeast-1.amazonaws.com, port: 443 }

groups:
  failover1: # servers: all of them, server1 preferred
    resources: # activated in this order, deactivated in reverse
      md1: # the guide's mirror disk; create it with: baton mirror create
        type: mirror-disk
        dataPartition: "E:" # on Linux a device, such as /dev/disk/by-id/NAME
        mountPoint: "E:" # on Linux a folder
        fileSystem: ntfs
      awseip1:
        type: aws-eip
        allocation: eipalloc-1234abcd
        eni: eni-249f6c6d # of server1
        individually:
          server2: { eni: eni-5b3c8e21 } # put the ENI of your second server here

# The monitor awseipw1 of the EIP comes by itself with awseip1.
monitors:
  awsazw1: # is the availability zone in order? Only reported.
    type: aws-az
    zone: ap-northeast-1a
    individually:
      server2: { zone: ap-northeast-1b }
    recovery: { target: LocalServer, finalAction: none }

  genw1: # does the regional endpoint listen? A drop-in: the file plugins/port443.ts beside this one
    type: port443
    region: ap-northeast-1
    recovery: { target: LocalServer, finalAction: none }
