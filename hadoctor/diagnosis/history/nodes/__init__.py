"""Explains why nodes left the cluster or were fenced, and turns each such loss into an incident.

* `losses` is the entry point. `event_index` finds events by kind, node and time.
* `splits` finds the changes of the membership, and decides which nodes dropped out.
* `absences` collects the events of each absence of a node, and `fencing` those of its fencing.
* `causes`, `stop_causes` and `fencing_causes` each test for some causes of an absence. `absence_case` has
  their input and their result. `suspects` finds what happened just before a loss.
* `absence_incident` makes the incident for one absence, and `proxmox_guests` adds the guests of its node.
  `common_causes` joins the absences that have one cause.
* `near_misses` finds trouble that did not cost a node.

An absence is the period in which a node is out of the cluster. A split is a change of the membership
in which nodes lose each other.

The kinds of events, such as "sbd", are defined in facts/logs/messages/. Those that begin with "ha-"
come from the HA manager of Proxmox VE."""
