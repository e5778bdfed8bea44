"""Diagnoses a cluster from snapshots of its nodes. A single node counts as a cluster of one.

`run.diagnose` is the entry point. `pasted` calls it for pasted text, and `saved_nodes` serves `check`,
which has the steps of `hadoctor check`.

* `input_files` reads the files to diagnose. `bundles` and `bundle_facts` make snapshots from support
  bundles, and `pasted_parts` and `pasted_nodes` from pasted text. `stray_lines` accounts for the lines that
  no reader knows, `pasted_comparison` compares the nodes, and `pasted_lines` chooses lines to quote.
* `finding_changes` says which findings a change of the configuration adds or removes.
* `cluster_members` says which nodes belong to one cluster.
* `graph` says which condition leads to which, `urgency` ranks findings, and `harm` puts outages first.
* `troubled_resources` finds the warnings about a resource that is in trouble.
* `services` gives the first part of a report, and `next_command` the last. `cures` says what a person must
  do about a cause. `served_clients` finds the resources for which nothing shows that clients are served.
* `proxmox/` has the services of Proxmox VE, and the ways out of its outages.
* `without_ssh` says how the repair of one node continues on the others.
* `root_causes/` arranges the findings as root causes with their consequences.
* `rejected_files` joins a message about a rejected file with the finding in that file.
* `answer_from_findings` answers `hadoctor why` if there is no CIB.
* `advice` rewrites the next step of a finding with what is known about the whole cluster, and
  `ssh_failures` names the cause that also keeps ssh from a node.
* `history/` reconstructs past incidents from the logs. `recent_incidents` finds those of a diagnosis, and
  `incident_causes` joins them with the causes. `related_incidents` says which of the others matter, and
  `current_transition` what the cluster is doing now.
* `hints/` adds recent changes to the causes, and `comparison/` differences from healthy nodes or saved
  facts. `correlation` says which changes can lead to which failures, for these two and for `history/`.
* `health` gives the verdict that every format prints, and `coverage` says what it does not cover.
* `planned_states` lists the nodes that are out of service on purpose.
* `stop/` says what the standby, stop or loss of nodes does, by what `examined_nodes` knows of them. It asks
  `reboot` whether the nodes would come back. `verdicts` asks it for each configuration of a check.
  `standby_command` says whether the answer for a stop holds for a mere standby.
* `service_faults` says whether the services work where they run now.
* `wait_conditions` says whether the cluster is ready after planned work, and `survival` whether it would
  survive the loss of a node. Both use the member that `member_view` chooses. `running_verdicts` adds
  the answers of `survival` to the verdicts, and `simulation_fact` passes a verdict to the rules."""
