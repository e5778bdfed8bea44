# For `promtool test rules`. Each case lists all alerts that fire.
rule_files: [../../packaging/prometheus/alerts.yml]
tests:
  - name: a stopped node pages nobody until it is forgotten
    interval: 1m
    input_series:
      - &running {series: hadoctor_last_run_timestamp_seconds, values: 0+60x300}
      - &stopped {series: 'hadoctor_node_planned{instance="a",node="n3",state="stopped"}', values: 1x300}
      - &missing {series: 'hadoctor_node_missing{instance="a",node="n3"}', values: 1x300}
      - &members {series: 'hadoctor_invariant_broken{instance="a",invariant="members"}', values: 1x300}
      - &outage {series: 'hadoctor_outage_on_node_loss{instance="a",node="n1"}', values: 1x300}
      - &incomplete {series: 'hadoctor_complete{instance="a"}', values: 0x300}
    promql_expr_test:
      - expr: &firing count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples: []
      - expr: *firing
        eval_time: 5h
        exp_samples: [{labels: '{alertname="ClusterNodeLeftOutOfService",node="n3"}', value: 1}]

  - name: planned work in another cluster excuses nothing
    interval: 1m
    input_series:
      - *running
      - *missing
      - *members
      - *outage
      - *incomplete
      - {series: 'hadoctor_node_planned{instance="b",node="n3",state="stopped"}', values: 1x300}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ClusterNodeLost",node="n3"}', value: 1}
          - {labels: '{alertname="ClusterDegraded"}', value: 1}
          - {labels: '{alertname="ClusterWouldNotSurviveNodeLoss",node="n1"}', value: 1}
          - {labels: '{alertname="HadoctorIncomplete"}', value: 1}

  - name: a second node is lost during planned work, although it is in standby
    interval: 1m
    input_series:
      - *running
      - *stopped
      - *missing
      - {series: 'hadoctor_node_missing{instance="a",node="n2"}', values: 1x300}
      - {series: 'hadoctor_node_planned{instance="a",node="n2",state="standby"}', values: 1x300}
      - {series: 'hadoctor_invariant_broken{instance="a",invariant="quorum"}', values: 1x300}
    promql_expr_test:
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ClusterNodeLost",node="n2"}', value: 1}
          - {labels: '{alertname="ClusterFault"}', value: 1}

  - name: an unknown answer and an old report
    interval: 1m
    input_series:
      - {series: hadoctor_last_run_timestamp_seconds, values: 0x300}
      - {series: 'hadoctor_survives_node_loss{node="n1"}', values: 0x300}
      - {series: 'hadoctor_outage_on_node_loss{node="n1"}', values: 0x300}
      - {series: 'hadoctor_survives_node_loss{node="n2"}', values: 1x300}
      - {series: 'hadoctor_outage_on_node_loss{node="n2"}', values: 0x300}
    promql_expr_test:
      - expr: *firing
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="ClusterFailoverNotChecked",node="n1"}', value: 1}
          - {labels: '{alertname="HadoctorNotRunning"}', value: 1}
