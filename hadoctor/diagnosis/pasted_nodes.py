"""Builds snapshots of the nodes that pasted text describes."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any, TypeVar

from hadoctor.collect.bundle.collected_node import (
    CONF_FILE,
    CollectedNode,
    command_name,
)
from hadoctor.collect.bundle.tree import BundleFile, FileTree
from hadoctor.collect.inputs import corosync, notations
from hadoctor.collect.inputs.node_subjects import node_subjects
from hadoctor.collect.inputs.notations import CRM, PCS, PCS_CONFIG
from hadoctor.collect.inputs.snapshot import (
    CIB,
    CONF,
    HOSTS,
    SBD,
    NodeSnapshot,
    NodeText,
    installed_targets,
)
from hadoctor.collect.pasted.config import PastedConfig
from hadoctor.collect.pasted.log_facts import pasted_log, pasted_node_log, with_logged_lines
from hadoctor.collect.pasted.logged_state import facts_in_log
from hadoctor.collect.pasted.part import PastedNodeData
from hadoctor.collect.pasted.paste import configs_by_notation
from hadoctor.collect.probe.configuration import SBD_PATHS
from hadoctor.collect.probe.log.daemon_events import node_names
from hadoctor.collect.snapshots import Member
from hadoctor.diagnosis.bundle_facts import snapshot_of_bundle, undecided_rules
from hadoctor.diagnosis.history.node_names import stated_names
from hadoctor.diagnosis.pasted_comparison import with_partitions
from hadoctor.diagnosis.pasted_parts import ParsedPart, applies_to_all_nodes, parts_by_node
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import NodeLog
from hadoctor.facts.node.cluster import ClusterState, NoCluster, without_instance_number
from hadoctor.facts.node.daemon_status import Daemons
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.gaps import NOT_COLLECTED
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.subject import Input, Subject
from hadoctor.model.corosync import Corosync
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.transition import ClusterAction
from hadoctor.source import Source
from hadoctor.target import COROSYNC_2, DEFAULT_TARGETS, Target, Targets

Key = TypeVar("Key")
NOT_PASTED = Unknown("not in the pasted text")
UNNAMED = "an unnamed node"
_CLUSTER_WIDE_FACTS: tuple[type, ...] = (ClusterState, FenceHistory)
_CONFIG_PATHS = {CONF: CONF_FILE, HOSTS: "etc/hosts", SBD: SBD_PATHS[0].lstrip("/")}
_OUTPUT_OF_COROSYNC_2 = (
    r"(?m)^(?:RING ID \d|runtime\.totem\.pg\.|[ *]{0,8}Current DC: \S+ \(version 1\.)"
)
"""Lines of its corosync-cfgtool and its cmap, and the status of Pacemaker 1, which was shipped with it."""
_REFUSAL_OF_PCS = r"(?m)^ {0,8}(?:Usage: pcs |Error: )"
_STATED_RELEASE = r"Corosync Cluster Engine(?:, version)? \(?'?(\d\.\d{1,2}\.\d{1,3})"
"""What corosync logs at its start, and prints for `-v`."""


def pasted_members(
    parts: Sequence[ParsedPart], targets: Callable[[Targets], Targets], current_time: float
) -> Iterator[Member]:
    """Yields the nodes that the parts describe. `targets` maps the releases that the text shows to the
    releases to check against."""
    parts = with_partitions(parts)
    nodes = parts_by_node(parts)
    shared = [part for part in parts if applies_to_all_nodes(part)]
    latest = max(part.extracted.collected_at for part in parts) or current_time
    common_release = _shown_corosync(parts)
    pcs_has_refused = any(map(_shows_refusal_of_pcs, parts))
    for name, node_parts in nodes.items():
        node_part_ids = set(map(id, node_parts))
        shared_parts = [
            _cluster_wide_content(part)
            for part in shared
            if id(part) not in node_part_ids and name not in part.offline
        ]
        configurations = {
            **configs_by_notation([part.source for part in shared_parts]),
            **configs_by_notation([part.source for part in node_parts]),
        }
        collected_at = max(part.extracted.collected_at for part in node_parts) or latest
        collected = _as_bundle(name, [*shared_parts, *node_parts], configurations, collected_at)
        # With several nodes, each finding is prefixed with its node. With one node, the message names it.
        prefix = (name or UNNAMED) if len(nodes) > 1 else ""
        node = _build_snapshot(
            collected, [*shared_parts, *node_parts], configurations, "" if prefix else name
        )
        shown = installed_targets(node)
        if shown.corosync.assumed and (release := _shown_corosync(node_parts) or common_release):
            shown = shown._replace(corosync=release)
        member = _build_member(
            node,
            prefix,
            configurations,
            _with_settled_pcs(targets(shown)) if pcs_has_refused else targets(shown),
        )
        # The rules from `undecided_rules`, and all rules about name resolution (the layer "names"), may miss
        # defects in pasted text. If they find nothing, they are reported as skipped.
        codes = dict.fromkeys((*undecided_rules(collected), "names"), NOT_PASTED.why)
        yield member._replace(undecided_rules=codes)


def _shows_refusal_of_pcs(part: ParsedPart) -> bool:
    return any(re.search(_REFUSAL_OF_PCS, text) for text in (part.source.part.text, *part.unread))


def _with_settled_pcs(targets: Targets) -> Targets:
    """Returns targets whose pcs is not guessed from the commands, as an old form may be the very fault.
    Other known releases still decide which pcs belongs to them."""
    if targets.pcs.assumed and targets.pacemaker.assumed and targets.corosync.since("3.0"):
        return targets._replace(pcs=targets.pcs._replace(origin="node"))
    return targets


def _shown_corosync(parts: Sequence[ParsedPart]) -> Target | None:
    """Returns the release of corosync that output states, or else suggests. The style of a corosync.conf is
    not evidence: it may be the reason why corosync 3 does not start."""
    said = "\n".join(text for part in parts for text in (part.extracted.log, *part.unread))
    if stated := re.findall(_STATED_RELEASE, said):
        # The last one counts, as a log may go back to before an upgrade.
        return DEFAULT_TARGETS.with_found({"corosync": stated[-1]}, "node").corosync
    outputs = {part.source.part.text for part in parts if not part.source.config}
    runs_corosync_2 = any(re.search(_OUTPUT_OF_COROSYNC_2, text) for text in outputs)
    return COROSYNC_2._replace(origin="node") if runs_corosync_2 else None


def pasted_logs(parts: Sequence[ParsedPart], current_time: float) -> Iterator[NodeLog]:
    """Yields the pasted log lines of each node."""
    for name, node_parts in parts_by_node(parts).items():
        if text := "".join(part.extracted.log for part in node_parts):
            now = max(part.extracted.collected_at for part in parts) or current_time
            yield _with_covered_periods(pasted_node_log(name or UNNAMED, text, now), text, now)


def _with_covered_periods(log: NodeLog, text: str, now: float) -> NodeLog:
    """Returns a pasted log with the periods that it covers, as `hadoctor history` finds them, if it contains
    a boot. It is then a whole system log rather than selected lines, so a gap in it shows that the node
    logged nothing."""
    if not any(event.kind == "boot" for event in log.events):
        return log
    from hadoctor.collect.logs.by_node import ScannedLog, sort_by_node
    from hadoctor.facts.logs.catalogue import search_keys
    from hadoctor.facts.logs.scan import Scanner

    # (0, 0) is a period without limits.
    scanner = Scanner(search_keys(), (0, 0), now)
    scanner.add(log.events[0].origin, [text.encode("utf-8", "replace")], now)
    scanned = sort_by_node([ScannedLog(scan, log.node) for scan in scanner.scans()], {}, now)
    return log._replace(
        covered_periods=tuple(period for node in scanned.nodes for period in node.covered_periods)
    )


def _cluster_wide_content(part: ParsedPart) -> ParsedPart:
    """Returns a part reduced to what is also valid for the other nodes."""
    facts = {
        kind: part.extracted.facts[kind]
        for kind in _CLUSTER_WIDE_FACTS
        if kind in part.extracted.facts
    }
    outputs = part.extracted.outputs if part.has_cib else {}
    return part._replace(extracted=PastedNodeData(outputs=outputs, facts=facts))


def _as_bundle(
    name: str,
    parts: Sequence[ParsedPart],
    configurations: Mapping[str, PastedConfig],
    collected_at: float,
) -> CollectedNode:
    """Returns the parts of a node in the form of a bundle, so that the probes for bundles can read them."""
    answers = [part.extracted for part in parts]
    files = {
        path.lstrip("/"): BundleFile(text.encode())
        for answer in answers
        for path, text in answer.files.items()
    }
    for notation, excerpt in configurations.items():
        if notation in _CONFIG_PATHS and excerpt.is_complete:
            files[_CONFIG_PATHS[notation]] = BundleFile(excerpt.data)
    outputs = {
        command_name(line): text for answer in answers for line, text in answer.outputs.items()
    }
    log = "".join(answer.log for answer in answers)
    return CollectedNode(
        name=name,
        tool="pasted text",
        collected_at=collected_at,
        zone=0,
        files=FileTree(files),
        outputs=outputs,
        journal=log,
    )


def _build_snapshot(
    node: CollectedNode,
    parts: Sequence[ParsedPart],
    configurations: Mapping[str, PastedConfig],
    log_name: str,
) -> NodeSnapshot:
    """Returns the snapshot of a node. Its configurations keep the name and the line numbers of the pasted
    file."""
    log = pasted_log(node.journal, node.collected_at, log_name) if node.journal else None
    base = snapshot_of_bundle(node, log.events if log else ())
    facts: dict[type, Any] = {}
    for kind, fact in (pair for parsed in parts for pair in parsed.extracted.facts.items()):
        # Some tools are run once for each unit or disk, so their outputs add up.
        mergeable = kind in facts and hasattr(kind, "merged")
        facts[kind] = facts[kind].merged(fact) if mergeable else fact
    if log:
        facts = {**facts_in_log(node.journal), **facts}
        running = facts.get(RunningMap, base.facts.get(RunningMap))
        facts[Log] = log._replace(names=_node_names_by_id(node, configurations.get(CONF), running))
        if isinstance(pasted_state := facts.get(ClusterState), ClusterState):
            facts[ClusterState] = with_logged_lines(
                pasted_state, node.name, node.journal, node.collected_at
            )
    if log and any(complaint.kind == "shared-memory-full" for complaint in log.complaints):
        # With full shared memory, the tools cannot connect even to a running daemon. So their errors must
        # not count as signs that the daemons are down.
        facts.pop(NoCluster, None)
        if Daemons in facts:
            facts[Daemons] = facts[Daemons]._replace(unreachable=())
    texts = dict(base.texts)
    for name, excerpt in configurations.items():
        if name in _CONFIG_PATHS and excerpt.is_complete:
            texts[name] = NodeText(excerpt.path, excerpt.data)
    cib = texts[CIB]
    if isinstance(cib, NodeText):
        if isinstance(state := base.facts.get(ClusterState), ClusterState):
            facts.setdefault(ClusterState, simulated_state(cib.data, state))
        for path, _, part, _ in (parsed.source for parsed in parts if parsed.has_cib):
            # Pad with blank lines, so that the line numbers are those of the pasted file. An XML
            # declaration must stay at the very start.
            lines_above = 0 if cib.data.startswith(b"<?") else part.line - 1
            texts[CIB] = NodeText(path, b"\n" * lines_above + cib.data)
        if whole := configurations.get(notations.CIB):
            texts[CIB] = NodeText(whole.path, whole.data)
    elif crm_or_pcs := _pacemaker_excerpt(configurations):
        texts[CIB] = NodeText(crm_or_pcs.path, crm_or_pcs.data)
    return base._replace(
        texts=_mark_not_pasted(texts), facts=_mark_not_pasted({**base.facts, **facts})
    )


def _node_names_by_id(
    node: CollectedNode, conf: PastedConfig | None, running: object
) -> dict[str, str]:
    """Returns the node names by ID, from Pacemaker's log lines, corosync.conf or the running daemon."""
    nodes = running.nodes if isinstance(running, RunningMap) else ()
    file = conf and corosync.corosync_subject(
        Source(conf.path, conf.data), DEFAULT_TARGETS.corosync
    )
    return {
        **stated_names([pasted_node_log(node.name, node.journal, node.collected_at)]),
        **(node_names(file.facts.get(Corosync)) if isinstance(file, Subject) else {}),
        **{str(node.nodeid): node.name for node in nodes if node.nodeid},
    }


def _pacemaker_excerpt(configurations: Mapping[str, PastedConfig]) -> PastedConfig | None:
    """Returns the pasted Pacemaker configuration that has its own reader, if there is one."""
    return next(
        (configurations[n] for n in (notations.CIB, CRM, PCS_CONFIG, PCS) if n in configurations),
        None,
    )


def _mark_not_pasted(known: Mapping[Key, Any]) -> dict[Key, Any]:
    """Returns the mapping with "not pasted" in place of "not collected" as the reason for missing
    values."""
    return {key: NOT_PASTED if value is NOT_COLLECTED else value for key, value in known.items()}


def _build_member(
    node: NodeSnapshot,
    prefix: str,
    configurations: Mapping[str, PastedConfig],
    targets: Targets,
) -> Member:
    """Returns a node with the subjects that the rules check. `prefix` precedes the names of its files,
    unless it is empty."""
    conf, pacemaker = configurations.get(CONF), _pacemaker_excerpt(configurations)
    partial = []
    readers: dict[str, Callable[[Source, Targets], Subject | Input]] = (
        {CONF: conf.read} if conf else {}
    )
    if conf:
        source = Source(f"{prefix}:{conf.path}" if prefix else conf.path, conf.data)
        # The rules about the node would treat an excerpt as the whole file, so it is checked separately.
        if not conf.is_complete:
            excerpt = conf.read(source, targets)
            partial.append(
                excerpt._replace(saved_facts_path=prefix)
                if isinstance(excerpt, Subject)
                else excerpt
            )
    # If the node has no CIB in XML, `_build_snapshot` has put the crm or pcs text in its place, and that
    # needs its own reader.
    if pacemaker and node.texts[CIB] == NodeText(pacemaker.path, pacemaker.data):
        readers[CIB] = pacemaker.read
    # The rules about the node get one Pacemaker configuration. Any other is checked on its own.
    for config in (configurations.get(notation) for notation in (CRM, PCS_CONFIG, PCS)):
        if config and node.texts[CIB] != NodeText(config.path, config.data):
            other = config.read(Source(config.path, config.data), targets)
            partial.append(
                other._replace(example_key=config.path) if isinstance(other, Subject) else other
            )
    return Member(
        prefix or node.name,
        (*partial, *node_subjects(node, targets, prefix, readers)),
        targets,
    )


SIMULATION_TIMEOUT = 10.0
"""The timeout for crm_simulate, in seconds."""


def simulated_state(cib: bytes, parsed: ClusterState) -> ClusterState:
    """Returns the cluster state in a CIB, with the nodes and resources as crm_simulate sees them.

    `parsed` is hadoctor's own reading of the same CIB. It provides the failures and options, and is
    returned unchanged if crm_simulate is missing or rejects the CIB."""
    if (simulation := _run_scheduler(cib)) is None:
        return parsed
    state, actions = simulation
    # The CIB may be an input that the scheduler saved before it acted. So the resources that it is about to
    # start count as pending, and not as stuck. They are named without the instance numbers of clones.
    starting = (
        without_instance_number(action.resource)
        for action in actions
        if action.task in ("start", "promote")
    )
    pending = tuple(dict.fromkeys((*parsed.pending_resources, *starting)))
    return parsed._replace(nodes=state.nodes, resources=state.resources, pending_resources=pending)


@lru_cache(maxsize=1)
def _run_scheduler(cib: bytes) -> tuple[ClusterState, tuple[ClusterAction, ...]] | None:
    """Returns the state and the planned actions according to crm_simulate, or None if it fails. The result
    is cached, as all nodes of a text usually share one CIB."""
    try:
        with Scheduler(SIMULATION_TIMEOUT) as scheduler:
            return scheduler.current_state(cib)
    except SchedulerError:
        return None
