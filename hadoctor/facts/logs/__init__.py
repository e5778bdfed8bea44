"""Reads logs, whether they come from this node, from other nodes or from support bundles.

These modules parse and search, on the node that has the log:

* `timestamps` and `records` parse log lines of any format, and `service_logs` those of a service's own
  log.
* `scan` finds the lines for `hadoctor history` in logs of any size.
* `trouble` tells whether a line looks like trouble.
* `denials` parses the denials of SELinux, which `denial_advice` later puts into words.
* `failures` picks the lines that say why an action failed (`failed_actions`). It finds the action with
  `executions`, and the lines with `agent_output`, `unit_runs` and `service_errors`.

These interpret the lines:

* `catalogue` loads the known messages from `messages/`, and matches lines against them. `explanations`
  says what a message means, and `remedies` what to do about any line.
* `bystanders` finds the errors that other programs have logged during an action.
* `headline` chooses the one line that says why an action failed, for all commands.
* `events` turns records into events, which the fact `Log` keeps.
* `complaints` finds what went wrong according to pasted lines, and `actions_in_text` why their actions
  failed.
* `quoting` picks the line of a daemon that a finding quotes, and `incidents` defines the results of `hadoctor
  history`."""
