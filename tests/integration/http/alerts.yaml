# What the example alerts do in a failover, for `promtool test rules`.
rule_files: [alerts.yaml]
evaluation_interval: 15s
tests:
  - name: server1 carries failover1 and dies after 2 minutes; server2 takes over, without a reserve
    interval: 15s
    input_series:
      - { series: 'up{job="baton", instance="server1"}', values: "1x8 0x40" }
      - { series: 'up{job="baton", instance="server2"}', values: "1x48" }
      - { series: 'baton_info{job="baton", instance="server2"}', values: "1x48" }
      - { series: 'baton_group_active{job="baton", instance="server1", group="failover1"}', values: "1x8 stale" }
      - { series: 'baton_group_active{job="baton", instance="server2", group="failover1"}', values: "0x9 1x39" }
      - { series: 'baton_group_epoch{job="baton", instance="server2", group="failover1"}', values: "1x9 2x39" }
      - series: 'baton_problems{job="baton", instance="server2", kind="group-down", severity="critical"}'
        values: "0x8 1 0x39"
      - series: 'baton_problems{job="baton", instance="server2", kind="no-reserve", severity="warning"}'
        values: "0x8 1x40"
    alert_rule_test:
      # It was over before anybody had to get up.
      - { eval_time: 3m, alertname: BatonCritical }
      - eval_time: 4m
        alertname: BatonFailover
        exp_alerts:
          - exp_labels: { severity: info, job: baton, group: failover1 }
            exp_annotations: { summary: "failover1 was started again, on the same or another server" }
      - { eval_time: 4m, alertname: BatonWarning }
      - eval_time: 9m
        alertname: BatonWarning
        exp_alerts:
          - exp_labels: { severity: warning, job: baton, kind: no-reserve }
            exp_annotations:
              summary: "no-reserve: the cluster's service is up, but another failure may cause an outage"
              description: Run `baton status` on a server today.
      - eval_time: 9m
        alertname: BatonSilent
        exp_alerts:
          - exp_labels: { severity: warning, job: baton, instance: server1 }
            exp_annotations:
              summary: server1 does not respond to Prometheus
              description:
                The agent, the server or the network path to it is down. Check the other servers.
      - { eval_time: 9m, alertname: BatonTwoCarriers }
      - { eval_time: 9m, alertname: BatonUnknown }

  - name: a group is online nowhere, then on two servers
    interval: 15s
    input_series:
      - series: 'baton_problems{job="baton", instance="server1", kind="group-down", severity="critical"}'
        values: "1x8 0x8"
      - { series: 'baton_group_active{job="baton", instance="server1", group="failover1"}', values: "0x8 1x8" }
      - { series: 'baton_group_active{job="baton", instance="server2", group="failover1"}', values: "0x8 1x8" }
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonCritical
        exp_alerts:
          - exp_labels: { severity: critical, job: baton, kind: group-down }
            exp_annotations:
              summary: "group-down: the cluster's service is down or at immediate risk"
              description: Run `baton status` on a server now.
      - eval_time: 4m
        alertname: BatonTwoCarriers
        exp_alerts:
          - exp_labels: { severity: critical, job: baton, group: failover1 }
            exp_annotations:
              summary: failover1 is online on two servers (split brain)
              description: Run `baton status` on both servers now.

  - name: on server1 every fifth step is late
    interval: 15s
    input_series:
      - { series: 'baton_loop_lateness_seconds_bucket{job="baton", instance="server1", le="0.25"}', values: "0+80x60" }
      - { series: 'baton_loop_lateness_seconds_bucket{job="baton", instance="server1", le="1"}', values: "0+100x60" }
      - { series: 'baton_loop_lateness_seconds_bucket{job="baton", instance="server1", le="+Inf"}', values: "0+100x60" }
      - { series: 'baton_loop_lateness_seconds_bucket{job="baton", instance="server2", le="0.25"}', values: "0+100x60" }
      - { series: 'baton_loop_lateness_seconds_bucket{job="baton", instance="server2", le="+Inf"}', values: "0+100x60" }
    alert_rule_test:
      - { eval_time: 2m, alertname: BatonLate }
      - eval_time: 10m
        alertname: BatonLate
        exp_alerts:
          - exp_labels: { severity: warning, job: baton, instance: server1 }
            exp_annotations:
              summary: server1 is overloaded, and its Baton agent is delayed
              description: The agent may lose its leases. Find out what is using the CPU, or use a larger instance.

  - name: no server answers
    interval: 15s
    input_series: []
    alert_rule_test:
      - eval_time: 2m
        alertname: BatonUnknown
        exp_alerts:
          - exp_labels: { severity: critical, job: baton }
            exp_annotations:
              summary: No server of the cluster responds to Prometheus
              description: The state of the cluster's service is unknown. Run `baton status` on a server now.
