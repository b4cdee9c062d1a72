# Run with: promtool test rules rules-test.yml
rule_files: [rules.yml]
evaluation_interval: 1d
tests:
  - name: a certificate expires on day 20
    interval: 1d
    input_series:
      - series: rafthttp_certificate_expiry_timestamp_seconds{instance="a", file="a.pem"}
        values: 1728000x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 5d
        exp_samples: []
      - expr: count by (alertname, file) (ALERTS)
        eval_time: 7d
        exp_samples:
          - labels: '{alertname="RafthttpCertificateExpiring", file="a.pem"}'
            value: 1
      - expr: count by (alertname, file) (ALERTS)
        eval_time: 21d
        exp_samples:
          - labels: '{alertname="RafthttpCertificateExpired", file="a.pem"}'
            value: 1
