# Prometheus alerting rules. They expect a job named `baton` that has every server of one cluster as a target:
#
#   scrape_configs:
#     - job_name: baton
#       scheme: https
#       authorization: { credentials_file: /etc/prometheus/baton-view.token }
#       static_configs: [{ targets: ["server1:7712", "server2:7712"] }]
#
# The metric `baton_problems` counts the problems that `baton status` reports. That command also shows how to fix them.
groups:
  - name: baton
    rules:
      - alert: BatonCritical
        expr: max by (job, kind) (baton_problems{severity="critical"}) > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.kind }}: the cluster's service is down or at immediate risk"
          description: Run `baton status` on a server now.

      - alert: BatonWarning
        expr: max by (job, kind) (baton_problems{severity="warning"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.kind }}: the cluster's service is up, but another failure may cause an outage"
          description: Run `baton status` on a server today.

      - alert: BatonTwoCarriers
        expr: sum by (job, group) (baton_group_active) > 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.group }} is online on two servers (split brain)"
          description: Run `baton status` on both servers now.

      - alert: BatonSilent
        expr: up{job="baton"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not respond to Prometheus"
          description: The agent, the server or the network path to it is down. Check the other servers.

      - alert: BatonUnknown
        expr: absent(baton_info{job="baton"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No server of the cluster responds to Prometheus
          description: The state of the cluster's service is unknown. Run `baton status` on a server now.

      - alert: BatonLate
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(baton_loop_lateness_seconds_bucket[10m]))) > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is overloaded, and its Baton agent is delayed"
          description: The agent may lose its leases. Find out what is using the CPU, or use a larger instance.

      - alert: BatonFailover
        expr: max by (job, group) (changes(baton_group_epoch[10m])) > 0
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.group }} was started again, on the same or another server"
