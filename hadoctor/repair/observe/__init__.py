"""Says what the nodes have and do. It changes nothing.

* From a diagnosis: `hosts`, `cluster_context`, `failures` and `down_services`. `conf_checks` reads
  and tests a corosync.conf.
* From the live nodes: `status`, `file_source`, `cib_choice`, `strays`, `dependent_units`, and the
  `run_record` of a rollout. `last_primary` says which replicas have the newest data. `waiting` polls.
  `untracked_processes` finds what runs outside its resource agent's view, and `supervised_processes` what
  systemd runs instead of that agent. Both use `service_processes`. `live_cib` reads the CIB
  without its secrets, and `kept_states` lists what somebody has set in it.
* Between two moments: `health`, `interruptions`, `address_copies`, and what is `unwatched` in maintenance."""
