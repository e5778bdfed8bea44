"""The logs of running nodes."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.history.sources.hosts import Log, Logs, by_node, node_names
from hadoctor.history.sources.period import Period
from hadoctor.inputs.snapshot import NodeSnapshot
from hadoctor.logs.catalogue import signs
from hadoctor.model.distributions import settings_files
from hadoctor.probe.old_logs import OldLogs, old_logs
from hadoctor.probe.texts import CONF_PATH
from hadoctor.probe.world import World


class Answer(NamedTuple):
    logs: OldLogs | Unknown
    names: Mapping[str, str]


def asked(period: Period, world: World) -> NodeSnapshot:
    """A node with one fact, its `Answer`. No probe runs."""
    settings = [CONF_PATH, *settings_files("pacemaker")]
    logs = world.on_node(
        old_logs, signs(history=True), settings, *period.to_read(time.time(), live=True)
    )
    conf, host = world.reads([CONF_PATH, "/proc/sys/kernel/hostname"], 1024 * 1024)
    name = "unnamed" if isinstance(host, Unknown) else host.decode("utf-8", "replace").strip()
    answer = Answer(logs, {} if isinstance(conf, Unknown) else node_names(conf))
    return NodeSnapshot(name.partition(".")[0], world.now(), {}, {Answer: answer})


def of_nodes(nodes: Mapping[str, NodeSnapshot]) -> Logs:
    """`nodes`: from `asked`, by their names."""
    logs: list[Log] = []
    failures: list[str] = []
    notes: list[str] = []
    names: dict[str, str] = {}
    for name, node in nodes.items():
        answer: Answer = node.facts[Answer]
        names.update(answer.names)
        if isinstance(answer.logs, Unknown):
            failures.append(f"{name}: not read: {answer.logs.why}")
            continue
        logs += (Log(one, name, answer.logs.zones, live=True) for one in answer.logs.scans)
        failures += (f"{name}: {one}" for one in answer.logs.gaps)
        if answer.logs.volatile:
            notes.append(f"{name}: the journal is not persistent, so it begins with the last boot")
        if not any(one.text for one in answer.logs.scans):
            failures.append(f"{name}: found no log line in this period")
    found = by_node(logs, names, time.time())
    return found._replace(gaps=[*failures, *notes, *found.gaps], incomplete=bool(failures))
