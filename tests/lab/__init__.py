"""The lab: whole clusters with the real daemons on one machine, for tests.

* `fixtures` offers it to pytest; `available` says whether this machine supports it.
* `cluster` starts a cluster from a `plan`; `node` is one of its members, `switch` the network between
  them, `soundness` the lab's own check of a cluster's health, `fingerprint` detects changes behind an
  administrator's back.
* `supervisor` is the process on which a cluster depends: the first in its own namespaces, in which
  every node (`machine`, `boot`, `contents`) has namespaces of its own.
* `services` are real servers and databases for Pacemaker to run, from the packages in `service_layer`.
* `preloaded` saves the start of hadoctor in a node.
* `python -m tests.lab` controls the lab manually.

Nothing in the lab affects the machine: each node writes to an overlay in memory, packets stay in
network namespaces, and all processes in a node lack the capabilities for anything harmful (the
clock, modules, raw devices, realtime priority).
"""
