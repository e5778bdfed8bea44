"""Probes query a node and change nothing on it. Each returns a typed fact, or Unknown with the reason.

* `world` defines `World`, the only way to a node. `machine` implements it for the local node, with
  `system` (files and the resolver), `programs` (commands), `process_list`, `psutil_queries` or else
  `procfs` (the kernel), `packets` and `icmp` (test packets), `client` (requests to services), and
  `capture` (counting packets).
* `tasks/` has the functions that run on the node itself, even if it is remote.
* `declarations` finds the probes, `gather` runs them in parallel, and `failed_queries` makes a fact Unknown
  if one of its queries got no answer. `node` runs all probes on a node, and asks further questions if
  `trouble` finds any. `replica_and_controller_state` asks those for planned work, and `conf_test`
  asks corosync about its configuration while it is down.
* `bound_ports`, `commands`, `config_files`, `counters`, `xml_output`, `crm_mon_xml`, `local_cluster`,
  `logins` and `config_tests` help the probes. `footprints` learns what services use, and checks that on the
  other nodes.
* `applications/`, `boot`, `clock/`, `configuration`, `corosync`, `fencing/`, `files/`, `firewall`,
  `host/`, `identity/`, `log/`, `network/`, `outage/`, `pacemaker`, `pings/`, `replicas`, `routes/`,
  `systemd/` and `takeover` each cover one topic. They list their probes in `PROBES`, and the commands and
  files that they need in `READS`.
* `changes/` finds what has changed lately, if the other facts show trouble.
* `inventory` records how a host is set up, and `local_releases` finds the installed releases."""
