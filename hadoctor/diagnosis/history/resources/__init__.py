"""Explains why resources failed, stopped or moved, and describes that as incidents with advice.

* `operations` reads which operations the nodes ran, and `plans` what the scheduler planned.
* `changes` reads the changes that make the scheduler move healthy resources, and `change_index` finds the
  one behind a plan.
* `chains` links all these with the losses of nodes, and `incidents` turns each chain into an incident.
* `evidence` finds what was logged just before a failure, and `outages` how long services were down.
* `steps` builds the timeline of a chain, `phrases` words its summary, and `advice` says what to do.

The kinds of events, such as "too-active", are defined in facts/logs/messages/pacemaker.txt."""
