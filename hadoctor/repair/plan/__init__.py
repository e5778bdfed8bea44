"""Turns findings and wanted files into steps.

* `activation` reloads or restarts. `cluster` calls it for the nodes that were reached, and `local_rollout`
  for one node whose peers were not. `script` prints the same actions as plain steps for each node,
  with `node_steps`. `first_start` starts Pacemaker on all nodes at once.
* `node_plan` calls the `planners` of one node, with a `context` and its `healthy_peers`. `intents`, `urgency`
  and `failed_before` refine the result. `retry_offer` says whether a resource may be retried.
* `cib_prediction` asks the scheduler about an edit, and `cib_aside` removes a wrong CIB.
* `commit` and `conf_from_file` make a cluster match its files. `separate_titles` names the edits that have a
  prompt of their own.

The same functions correct and activate the files for all nodes, for one node whose peers are unreached, and
for one node that assumes its peers to be like it. The last view gives the printed procedures, whose first
step checks that assumption. Work that rests on a guess is marked with `is_proposed`.
"""
