"""Lists the tasks: functions that run on the node itself, through `World.on_node`, because their input
must not leave the node or the network would distort their result. A remote node's result is validated
against the return type of the task. Each task needs an entry in `remote.agent.task_masking`. This package
also runs under Python 3.6.

* `recent_logs` and `old_logs` read logs, `action_logs` those about failed actions, and `refusals` those of
  a service that refuses its clients. `replication_errors` reads that of a replica.
* `gained_lines` reads all logs of a service at any level, for an action that has logged no error.
* `agent_processes` finds the processes and sockets of resources whose programs are not known.
* `failure_traces` finds the processes, connections and unit settings behind a failed or hanging action.
* `changed_files`, `change_times` and `cib_backups` find what has changed. `redaction` hides secrets in any
  line.
* `web_ports` finds where a web server or proxy speaks HTTP, and `request_entries` which requests are set.
* `service_needs` finds what services use, and whether the node has it. `resource_processes` and
  `process_footprint` read /proc, `service_sources` and `script_calls` read units and scripts, `libraries`
  follows programs, and `destinations` tries servers. `local_files` looks up files for them.
* `digests` and `excerpts` reduce files to what may leave the node. `cib_pairs` reads credentials.
* `cib_secrets` reads the CIB so that its secrets can be compared and kept.
* `drbd_config` reduces DRBD's configuration to its addresses.
* `redis`, `mysql`, `sudo`, `resolver`, `units` and `processes` each ask one program, or the kernel.
* `paths`, `config_settings`, `setting_digests`, `tuning`, `unit_arguments`, `tester` and `sandbox` find out
  whether a service could start."""
