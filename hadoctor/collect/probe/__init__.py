"""Probes ask the machine and change nothing on it. Each gives a typed fact, or Unknown with the reason.

* `world` is the only way to the machine: typed questions, each with a limit. `Machine` answers for the local
  node, with `command` (programs, the resolver) and `local` (the kernel, by psutil).
  Another source, such as a remote node, is another World.
* `node` runs all probes: `gather` at once, each in its own thread.
* `watched` makes a fact Unknown if one of its questions got no answer.
* `changes/` finds what has changed lately, if the other facts show `trouble`.
* `query`, `reply`, `systemctl`, `processes`, `configuration`, `dropins` and `sample` help the probes.
* All other modules have the probes of one topic, in `PROBES`, and what they read, in `READS`; `declared`
  finds them.
"""
