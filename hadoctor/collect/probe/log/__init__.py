"""Declares the probes that read logs, and what else shows earlier failures.

* `daemon_events` finds the events in the logs of the cluster's daemons, and `journald` where the journal
  is stored.
* `failed_actions` adds to the state of the cluster what the logs say about the actions that failed here.
  `look_ups` adds what the node shows about them now, with `awaited_connections`, `gained_logs`,
  `missing_paths`, `unmet_needs` and `port_holders`.
* `discarded` looks for configurations that Pacemaker has discarded."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.log.daemon_events import read_log
from hadoctor.collect.probe.log.discarded import discarded_cibs
from hadoctor.collect.probe.log.failed_actions import cluster_state
from hadoctor.collect.probe.log.journald import log_storage
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.discarded_cibs import DiscardedCibs
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.log_storage import LogStorage

PROBES = (
    Probe(Log, "log", read_log),
    Probe(LogStorage, "journal", log_storage),
    Probe(ClusterState, "state of the cluster", cluster_state),
    Probe(DiscardedCibs, "discarded configurations", discarded_cibs),
)


READS = (
    r"journalctl -o json --output-fields=\S+ --no-pager -q -r -n \d+( --(since|until)=@\d+)+( \w+=\S+| \+)+",
)
"""The commands and files that these probes may read: see `declarations`."""
