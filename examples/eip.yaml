# yaml-language-server: $schema=cluster.schema.json
# A cluster whose clients come from the Internet and reach it through an Elastic IP address (EIP).
# Two servers in public subnets of two Availability Zones; exactly one of them runs the group failover1.
# Copy this file and plugins/port443.ts to both servers. Validate it with:  baton check eip.yaml

cluster: cluster
key: baton.key # the cluster key, shared by all servers; generate it with `baton key`

# Failure detection time: fast 3 s, standard 10 s, relaxed 30 s, or { detection: 8s }.
timing: standard

aws: { region: ap-northeast-1 }

servers:
  server1: { interconnect: 10.0.10.10 } # zone a, subnet 1A
  server2: { interconnect: 10.0.20.20 } # zone b, subnet 1B

# Quorum. When the servers can't reach each other, only the one that wins the witness's vote may run the group. The
# witness is a small S3 object that only one side can update. `baton cloudformation` prints a template for its bucket.
quorum:
  witness: { type: s3, bucket: baton-votes-of-mine } # choose your own name: bucket names are globally unique
# The EXPRESSCLUSTER guide's tie-breaker is weaker: both sides of a partition may reach the endpoint and run the group:
# endpoint: { type: tcp, host: ec2.ap-northeast-1.amazonaws.com, port: 443 }

groups:
  failover1: # may run on any server; server1 is preferred
    resources: # started in this order, stopped in reverse order
      awseip1:
        type: aws-eip
        allocation: eipalloc-1234abcd
        eni: eni-249f6c6d # the ENI of server1
        individually:
          server2: { eni: eni-5b3c8e21 } # put the ENI of your second server here

# Baton automatically adds the monitor awseipw1 for the resource awseip1.
monitors:
  awsazw1: # checks that the Availability Zone is healthy; a failure is only reported
    type: aws-az
    zone: ap-northeast-1a
    individually:
      server2: { zone: ap-northeast-1b }
    recovery: { target: LocalServer, finalAction: none }

  genw1: # checks that the regional EC2 endpoint accepts connections; uses the drop-in plugins/port443.ts
    type: port443
    region: ap-northeast-1
    recovery: { target: LocalServer, finalAction: none }
