"""Lists the tasks: functions that run on the node itself, through `World.on_node`, because their input
must not leave the node or the network would distort their result. A remote node's result is validated
against the return type of the task. This package also runs under Python 3.6.

* `recent_logs` and `old_logs` read logs, `action_logs` those about failed actions, and `refusals` those of
  a service that refuses its clients. `replication_errors` reads that of a replica.
* `changed_files`, `change_times` and `cib_backups` find what has changed. `redaction` hides secrets in any
  line.
* `web_ports` finds where a web server or proxy speaks HTTP, and `request_entries` which requests are set.
* `service_needs` finds what services use, and whether the node has it. `resource_processes` and
  `process_footprint` read /proc, `service_sources` and `script_calls` read units and scripts, `libraries`
  follows programs, and `destinations` tries servers. `local_files` looks up files for them.
* `digests` and `excerpts` reduce files to what may leave the node. `cib_pairs` reads credentials.
* `redis`, `mysql`, `sudo`, `resolver`, `units` and `processes` each ask one program, or the kernel.
* `paths`, `config_settings`, `setting_digests`, `tuning`, `unit_arguments`, `tester` and `sandbox` find out
  whether a service could start."""

from __future__ import annotations

from hadoctor.collect.probe.tasks.action_logs import read_failed_actions
from hadoctor.collect.probe.tasks.change_times import changed_since, monotonic_origin
from hadoctor.collect.probe.tasks.changed_files import diff_with_copy, find_changed_files
from hadoctor.collect.probe.tasks.cib_backups import heads_since_split, stored_cibs
from hadoctor.collect.probe.tasks.config_settings import read_settings
from hadoctor.collect.probe.tasks.digests import file_digests, key_summary
from hadoctor.collect.probe.tasks.excerpts import file_excerpts
from hadoctor.collect.probe.tasks.mysql import mysql_replica_status
from hadoctor.collect.probe.tasks.old_logs import read_old_logs
from hadoctor.collect.probe.tasks.paths import account_ids, foreign_users, inspect_paths
from hadoctor.collect.probe.tasks.processes import service_processes
from hadoctor.collect.probe.tasks.recent_logs import read_audit_log, read_journal, read_log_file
from hadoctor.collect.probe.tasks.redis import redis_min_replicas, redis_replication
from hadoctor.collect.probe.tasks.refusals import read_refusal, redis_refusal
from hadoctor.collect.probe.tasks.replication_errors import read_replication_error
from hadoctor.collect.probe.tasks.request_entries import request_entries
from hadoctor.collect.probe.tasks.resolver import timed_resolve
from hadoctor.collect.probe.tasks.service_needs import check_footprints, inspect_services
from hadoctor.collect.probe.tasks.setting_digests import digest_settings
from hadoctor.collect.probe.tasks.sudo import refused_by_sudo
from hadoctor.collect.probe.tasks.tester import run_config_test
from hadoctor.collect.probe.tasks.units import possible_units, read_units
from hadoctor.collect.probe.tasks.web_ports import web_ports

TASKS = (
    key_summary,
    file_digests,
    timed_resolve,
    file_excerpts,
    possible_units,
    refused_by_sudo,
    read_journal,
    read_log_file,
    read_audit_log,
    read_old_logs,
    find_changed_files,
    diff_with_copy,
    changed_since,
    monotonic_origin,
    stored_cibs,
    heads_since_split,
    redis_replication,
    redis_min_replicas,
)
"""The tasks that the agent on a remote node may be asked to run, besides SERVICE_TASKS and
TAKEOVER_TASKS."""


TAKEOVER_TASKS = (
    inspect_paths,
    account_ids,
    foreign_users,
    read_settings,
    digest_settings,
    read_units,
    run_config_test,
    inspect_services,
    check_footprints,
)
"""The tasks that find out whether a service could start on a node, without starting it."""


SERVICE_TASKS = (
    read_failed_actions,
    read_refusal,
    read_replication_error,
    redis_refusal,
    service_processes,
    mysql_replica_status,
    web_ports,
    request_entries,
)
"""The tasks about the services that the cluster runs."""
