"""Diagnoses a cluster from snapshots of its nodes. A single node counts as a cluster of one.

`run.diagnose` is the entry point.

* `bundles`, `pasted_nodes` and `pasted` make snapshots from support bundles and pasted text.
* `graph` says which condition leads to which, and finds the nodes and conditions of each finding.
* `causes` arranges the findings as root causes with their consequences.
* `advice` rewrites the next step of a finding with what is known about the whole cluster.
* `account` joins the causes with the incidents in the logs, and says what the cluster is doing now.
* `changes` adds hints to the causes: recent changes, which `suspects` selects, and differences from healthy
  nodes or saved facts, which `compare` finds. It also lists the nodes that are out of service on purpose.
* `correlation` says which changes can lead to which failures, for `suspects`, `compare` and `history/`.
* `takeover` says whether the remaining nodes can serve the resources of others.
* `stop` says whether nodes may be stopped, and `reboot` whether they would come back.
* `monitoring` says whether the cluster is ready after planned work, and would survive the loss of a node.
* `history/` reconstructs past incidents from the logs."""
