"""Compares a cluster with its files: the CIB, each node's corosync.conf, and each running corosync."""

from __future__ import annotations

import re
from collections.abc import Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.collect.inputs.notations import PCS_CONFIG
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.command import in_order, sh
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.config_drift import running_configuration
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.peers import cib_version
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Subject
from hadoctor.host_name import comparable_name
from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.crm.implied_levels import with_cluster_levels
from hadoctor.model.mask import MASK
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import boolean
from hadoctor.model.reload import CorosyncChange, find_changes
from hadoctor.model.versions.drift import CibComparison, compare_cib, may_be_equal
from hadoctor.model.versions.wanted import with_listed_nodes
from hadoctor.model.versions.wanted_conf import INLINE_KEY, with_cluster_key
from hadoctor.model.versions.wanted_masks import fill_masked_values
from hadoctor.phrase import listed
from hadoctor.scheduler.plan import CurrentConfiguration, PlanOutcome, Rejection
from hadoctor.scheduler.plan.pacemaker import LoadMode, PredictionNote
from hadoctor.scheduler.plan.pacemaker.proposed_change import (
    ConfigurationText,
    ProposedChange,
    choose_mode,
    configuration_text,
)
from hadoctor.scheduler.plan.runs import Run
from hadoctor.scheduler.situation import has_status
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse


class Layer(Enum):
    """Where a cluster keeps settings. The values are those in JSON."""

    CIB = "cib"
    CONF = "corosync.conf"
    DAEMON = "running-corosync"


class Compared(NamedTuple):
    layer: Layer
    node: str
    """Empty for a plain file."""


class DriftDifference(NamedTuple):
    """An edit that would make a node match the files."""

    layer: Layer
    node: str
    edit: CorosyncChange | PredictionNote

    @property
    def program(self) -> str:
        return PACEMAKER if self.layer is Layer.CIB else COROSYNC


class NotCompared(NamedTuple):
    text: str
    node: str = ""
    is_required: bool = True
    """Whether the answer is unknown without it."""


class ClusterFiles(NamedTuple):
    """The configuration of one cluster, and the files beside it that are not used."""

    conf: Subject | None
    cib: Subject | None
    unused: tuple[NotCompared, ...] = ()
    is_directory: bool = False
    run: Run | None = None
    """The run that builds `cib`. Only `plan` asks for one."""

    @property
    def corosync(self) -> Corosync | None:
        conf = self.conf.facts.get(Corosync) if self.conf else None
        return conf if isinstance(conf, Corosync) else None


class Drift(NamedTuple):
    """How a cluster differs from its files, and the evidence for that."""

    differences: tuple[DriftDifference, ...]
    compared: tuple[Compared, ...]
    not_compared: tuple[NotCompared, ...]

    @property
    def outcome(self) -> PlanOutcome:
        has_gap = not self.compared or any(gap.is_required for gap in self.not_compared)
        return PlanOutcome.INCOMPLETE if has_gap else PlanOutcome.HARMLESS


_Results = Iterator[Compared | DriftDifference | NotCompared]


def find_drift(
    files: ClusterFiles, current: CurrentConfiguration, mode: LoadMode | None, rejection: Rejection
) -> Drift:
    """Returns how the cluster differs from the files. `mode` says whether the Pacemaker file is the whole
    configuration; by default its content decides."""
    snapshots = current.snapshots if current.snapshots and not current.snapshots.pasted else None
    # With --all and --on, each node masks its secrets before it answers, even the local one.
    is_unmasked = bool(snapshots and snapshots.live and not snapshots.ssh_results)
    if snapshots:
        confs = cibs = [(member.name, member.facts) for member in snapshots.members]
    else:
        confs, cibs = (
            [("", subject.facts) for subject in current.subjects if subject.scope == scope]
            for scope in (COROSYNC, PACEMAKER)
        )
    results: list[Compared | DriftDifference | NotCompared] = [*files.unused]
    for title, file, model, nodes in (
        ("corosync.conf", files.conf, Corosync, confs),
        ("Pacemaker configuration", files.cib, Pacemaker, cibs),
    ):
        if file and not nodes:
            results.append(NotCompared(f"{current.name} has no {title}"))
        elif not (file or files.run) and any(
            isinstance(facts.get(model), model) for _, facts in nodes
        ):
            results.append(NotCompared(f"the files have no {title}", "", files.is_directory))
    if files.conf and files.conf.source:
        for node, facts in confs:
            results += _compare_corosync(files.conf.source, node, facts, is_unmasked, rejection)
    text = configuration_text(files.cib) if files.cib else None
    if text and files.run and (text.file.undefined_names or not text.file.accepted):
        results.append(
            NotCompared(f"{text.file.source.name}: the run would fail; see 'hadoctor check'")
        )
    elif text:
        results += _compare_cibs(
            text, files.corosync, cibs, mode, is_unmasked or current.has_compared_secrets
        )
    if snapshots:
        unread = {node.name: node.why for node in snapshots.unreachable}
        # All nodes of a partition with quorum have the same CIB, so one of them is enough for it.
        if files.conf or not any(_has_quorum(facts) for _, facts in cibs):
            why = "add --all" if snapshots.is_local_only else "its facts are missing"
            asked = set(map(comparable_name, unread))
            unread |= {name: why for name in snapshots.absent if comparable_name(name) not in asked}
        results += (
            NotCompared(f"the node was not read: {why}", name) for name, why in unread.items()
        )
        results += (NotCompared(f"{entry.path}: {entry.error}") for entry in snapshots.unreadable)
    return Drift(
        tuple(result for result in results if isinstance(result, DriftDifference)),
        tuple(result for result in results if isinstance(result, Compared)),
        tuple(dict.fromkeys(result for result in results if isinstance(result, NotCompared))),
    )


def _compare_corosync(
    source: Source, node: str, facts: Facts, is_unmasked: bool, rejection: Rejection
) -> _Results:
    actual, unparsed = facts.get(Corosync), facts.get(CorosyncFile)
    if isinstance(actual, Unknown):
        if actual.kind is Missing.NO_FILE:
            yield DriftDifference(Layer.CONF, node, PredictionNote("the file is missing"))
        elif isinstance(unparsed, CorosyncFile) and unparsed.source.data != source.data:
            yield DriftDifference(
                Layer.CONF, node, PredictionNote(f"the current file is damaged: {actual.why}")
            )
        else:
            yield NotCompared(f"corosync.conf: {actual.why}", node)
        return
    # Corosync stores nothing for an invalid line, so the keys alone would not show it.
    wanted_fault, actual_fault = (
        rejection(text.data, actual.target) for text in (source, actual.source)
    )
    if wanted_fault and source.data != actual.source.data:
        yield NotCompared(f"corosync would not start with {source.name}: {wanted_fault}")
        return
    if actual_fault and not wanted_fault:
        note = PredictionNote(f"corosync would not start with the current file: {actual_fault}")
        yield DriftDifference(Layer.CONF, node, note)
    stated = Corosync(parse(source, actual.target), actual.target)
    # The mask is left in place, to be listed as not compared.
    wanted = stated if stated.text(INLINE_KEY) == MASK else with_cluster_key(source, actual)
    yield Compared(Layer.CONF, node)
    for edit in find_changes(actual, wanted):
        if (
            edit.old
            and edit.new
            and may_be_equal(edit.key, edit.old.text, edit.new.text, is_unmasked=is_unmasked)
        ):
            yield NotCompared(f"{edit.key} is masked", is_required=False)
        else:
            yield DriftDifference(Layer.CONF, node, edit)
    running = facts.get(RunningMap)
    if isinstance(running, RunningMap):
        yield Compared(Layer.DAEMON, node)
        in_use = running_configuration(wanted, running, facts.get(Sockets), facts.get(QuorumState))
        for edit in find_changes(in_use, wanted):
            if edit.required_action:
                yield DriftDifference(Layer.DAEMON, node, edit)
    elif node:
        yield NotCompared(f"the running corosync: {running.why}", node)


def _has_quorum(facts: Facts) -> bool:
    file = facts.get(PacemakerFile)
    if isinstance(file, Unknown) or file.cib is None or not has_status(file):
        return False
    return file.cib.get("have-quorum") in ("1", "true")


def _compare_cibs(
    wanted: ConfigurationText,
    conf: Corosync | None,
    nodes: list[tuple[str, Facts]],
    mode: LoadMode | None,
    is_unmasked: bool,
) -> _Results:
    if why := _why_unusable(wanted):
        yield NotCompared(f"{wanted.file.source.name}: {why}")
        return
    texts: list[tuple[str, ConfigurationText]] = []
    for node, facts in nodes:
        pacemaker, file = facts.get(Pacemaker), facts.get(PacemakerFile)
        if isinstance(pacemaker, Unknown):
            yield NotCompared(f"the CIB: {pacemaker.why}", node)
        elif isinstance(file, Unknown) or not pacemaker.is_fully_parsed:
            yield NotCompared("the current configuration cannot be read as a whole", node)
        else:
            texts.append((node, ConfigurationText(pacemaker, file)))
    newest = max((cib_version(text.file) for _, text in texts), default=())
    # The nodes usually share one model, which is then compared only once.
    comparisons = {
        model: _compare(model, with_listed_nodes(wanted.pacemaker, model, conf), is_unmasked)
        for model in dict.fromkeys(text.pacemaker for _, text in texts)
    }
    for node, actual in texts:
        # A stopped node gets the newest CIB when it joins.
        if node and not has_status(actual.file) and cib_version(actual.file) < newest:
            continue
        yield Compared(Layer.CIB, node)
        differences, masked, hidden = comparisons[actual.pacemaker]
        if _is_whole(wanted, actual, mode):
            for note in _temporary_modes(actual.file):
                yield DriftDifference(Layer.CIB, node, note)
        else:
            differences = tuple(change for change in differences if not change.is_removal)
            if differences != comparisons[actual.pacemaker].differences:
                why = "is only a part of a configuration, and the cluster has more"
                yield NotCompared(f"{wanted.file.source.name} {why}", is_required=mode is None)
        for difference in differences:
            yield DriftDifference(Layer.CIB, node, PredictionNote(difference.text, difference.at))
        for name in masked:
            yield NotCompared(f"{name} is masked", is_required=False)
        if hidden:
            yield NotCompared(
                f"'pcs config' does not show {listed(hidden, len(hidden))}", is_required=False
            )


def _compare(cluster: Pacemaker, wanted: Pacemaker, is_unmasked: bool) -> CibComparison:
    """Takes each value that the file masks for the cluster's own, as `apply` does."""
    if MASK not in wanted.source.text:
        return compare_cib(cluster, wanted, is_unmasked=is_unmasked)
    filled = deep_copy(with_cluster_levels(wanted, cluster).configuration)
    masked = [
        value.name for value in fill_masked_values(filled, cluster.configuration) if value.is_filled
    ]
    comparison = compare_cib(cluster, wanted.with_configuration(filled), is_unmasked=is_unmasked)
    return comparison._replace(masked=tuple(dict.fromkeys((*masked, *comparison.masked))))


def _temporary_modes(file: PacemakerFile) -> Iterator[PredictionNote]:
    """Yields an edit for each standby or maintenance that lasts until a reboot. These are in the status of
    the CIB, so loading a file does not end them."""
    if not has_status(file) or not re.search(rb"name=.(?:standby|maintenance)\b", file.source.data):
        return
    cib = parse_xml_output("", file.source.data.decode("utf-8-sig", "replace"))
    status = cib.first("status") if cib else None
    if status is None:
        return
    for state in status.all("node_state"):
        for pair in (pair for owner in state.all("transient_attributes") for pair in owner.walk()):
            node, name = state.get("uname") or "", pair.get("name")
            if name in ("standby", "maintenance") and boolean(pair.get("value") or ""):
                # The plain command would skip the repair's prediction and safety checks.
                command = sh("hadoctor diagnose --all --fix --select RUN014")
                text = f"'{node}' is in temporary {name}. Once no configured {name} applies to it,"
                yield PredictionNote(in_order(f"{text} run this on a node", command))


def _is_whole(wanted: ConfigurationText, actual: ConfigurationText, mode: LoadMode | None) -> bool:
    if mode is None and wanted.pacemaker.is_complete and wanted.pacemaker.nodes:
        return True
    return (mode or choose_mode(ProposedChange(wanted, None), actual)) is LoadMode.REPLACE


def _why_unusable(text: ConfigurationText) -> str:
    """Returns why a text does not say what the cluster should have; empty if it does."""
    if text.is_template:
        return "it has placeholders: pass the rendered file"
    skips_lines = text.file.not_understood and text.file.notation != PCS_CONFIG
    if not text.pacemaker.is_fully_parsed or skips_lines or text.file.unchecked:
        return "some of it cannot be read; see 'hadoctor check'"
    return ""
