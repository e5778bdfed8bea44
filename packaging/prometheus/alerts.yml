# Sample alerts for the metrics of `hadoctor diagnose --all --output prometheus=FILE`: see monitoring.md.
#
# A node that was stopped on purpose pages nobody. Lost quorum, a resource that is down and the loss of
# another node still do.
groups:
  - name: hadoctor
    rules:
      - alert: ClusterFault
        expr: hadoctor_invariant_broken{invariant=~"quorum|resources"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: a fault in {{ $labels.invariant }}; run hadoctor diagnose --all"

      - alert: ClusterNodeLost
        expr: hadoctor_node_missing unless ignoring (state) hadoctor_node_planned{state="stopped"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} is missing, and no orderly stop explains that"

      # A stopped node is no member.
      - alert: ClusterDegraded
        expr: >-
          hadoctor_invariant_broken{invariant=~"fencing|links|stability"} == 1
          or (hadoctor_invariant_broken{invariant="members"} == 1
          unless ignoring (invariant, node, state) hadoctor_node_planned{state="stopped"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a fault in {{ $labels.invariant }}; run hadoctor diagnose --all"

      - alert: ClusterWouldNotSurviveNodeLoss
        expr: hadoctor_outage_on_node_loss == 1 unless ignoring (node, state) hadoctor_node_planned
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the cluster would not survive the loss of {{ $labels.node }}"

      # Without --all or --on, the nodes that would take over are not examined, and this alert fires.
      - alert: ClusterFailoverNotChecked
        expr: >-
          hadoctor_survives_node_loss + hadoctor_outage_on_node_loss == 0
          unless ignoring (node, state) hadoctor_node_planned
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "it is not known whether the cluster would survive the loss of {{ $labels.node }}"

      - alert: ClusterNodeLeftOutOfService
        expr: hadoctor_node_planned
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has been out of service for four hours ({{ $labels.state }})"

      - alert: HadoctorIncomplete
        expr: hadoctor_complete == 0 unless ignoring (node, state) hadoctor_node_planned{state="stopped"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: hadoctor cannot check the whole cluster"

      - alert: HadoctorNotRunning
        expr: time() - hadoctor_last_run_timestamp_seconds > 900 or absent(hadoctor_last_run_timestamp_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the metrics of hadoctor are old or missing"
