"""Probes query a node and change nothing on it. Each returns a typed fact, or Unknown with the reason.

* `world` defines `World`, the only way to a node. `machine` implements it for the local node, with `system`
  (files, programs, the resolver), `local` (the kernel, through psutil), `packets` (test packets) and
  `capture` (counting packets).
* `tasks` and `file_history` have the functions that run on the node itself, even if it is remote.
* `gather` declares probes, runs them in parallel, and makes a fact Unknown if one of its queries got no
  answer. `node` uses it to run all probes on a node.
* `query` has helpers for probes.
* `applications`, `clock`, `configuration`, `corosync`, `fencing`, `files`, `firewall`, `host`, `identity`,
  `log`, `network`, `pacemaker`, `pings`, `replicas`, `routes` and `systemd` each cover one topic. They
  list their probes in `PROBES`, and the commands and files that they need in `READS`.
* `takeover` checks what the resources need in order to start, with the tasks and the sandbox of `isolation`.
* `changes/` finds what has changed lately, if the other facts show trouble.
* `inventory` records how a host is set up, `local_releases` finds the installed releases, and `outage`
  measures how long an address does not answer."""
