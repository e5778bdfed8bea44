"""Builds snapshots of the nodes that pasted text describes."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any, NamedTuple, TypeVar

from hadoctor.collect.bundle.tree import (
    CONF_FILE,
    NOT_COLLECTED,
    BundleFile,
    CollectedNode,
    FileTree,
    command_name,
)
from hadoctor.collect.inputs import corosync, foreign
from hadoctor.collect.inputs.archive import UnpackError, decompress
from hadoctor.collect.inputs.language import CONF as LANGUAGE_CONF
from hadoctor.collect.inputs.language import (
    CRM,
    PCS,
    PCS_CONFIG,
    SIZE_MAX,
    notation_by_name,
    os_error_text,
    read_bytes,
    too_large,
    too_many_bytes,
)
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.inputs.snapshot import (
    CIB,
    CONF,
    HOSTS,
    SBD,
    NodeSnapshot,
    NodeText,
    configuration_masks,
    installed_targets,
    node_subjects,
)
from hadoctor.collect.pasted.excerpts import PastedConfig, blanked_readers, extract_configs
from hadoctor.collect.pasted.part import (
    FENCE,
    LocatedPart,
    Part,
    PartData,
    Prompt,
    parse_prompt,
    plain_lines,
    restored_lines,
)
from hadoctor.collect.pasted.readers import READERS
from hadoctor.collect.pasted.readers.log import (
    STRAY_READER,
    condense_log,
    pasted_log,
    pasted_node_log,
    with_logged_lines,
)
from hadoctor.collect.pasted.split import PREFIX_LENGTH, split, typed_command
from hadoctor.collect.probe.configuration import SBD_PATHS
from hadoctor.collect.probe.log import node_names
from hadoctor.collect.snapshots import Member
from hadoctor.diagnosis import bundles
from hadoctor.diagnosis.bundles import NodeCapture, snapshot_of_bundle, undecided_rules
from hadoctor.diagnosis.history.clocks import stated_names
from hadoctor.engine.corosync_2 import as_corosync_2
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import NodeLog
from hadoctor.facts.logs.records import known_host
from hadoctor.facts.node.cluster import ClusterState, NoCluster, without_instance_number
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.services import Daemons
from hadoctor.facts.subject import Input, Subject
from hadoctor.host_name import looks_like_address, short_name
from hadoctor.model.corosync import Corosync
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.transition import ClusterAction
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS, Targets

Key = TypeVar("Key")
NOT_PASTED = Unknown("not in the pasted text")
UNNAMED = "an unnamed node"
MAX_NODES = 32
"""The largest size of a cluster. Further hosts in a log are ignored."""
_CLUSTER_WIDE_FACTS: tuple[type, ...] = (ClusterState, FenceHistory)
_CONFIG_PATHS = {CONF: CONF_FILE, HOSTS: "etc/hosts", SBD: SBD_PATHS[0].lstrip("/")}
_CIB_QUERIES = command_name("cibadmin --query"), command_name("cibadmin -Q")


class ParsedPart(NamedTuple):
    """What one part of a pasted text, such as the output of one command, says about one node."""

    source: LocatedPart
    """The text of the part, with its file and its reader."""
    extracted: PartData
    """The data that the reader has extracted from the text."""
    is_truncated: bool = False
    """Whether lines of its file were cut off or left out."""

    @property
    def node(self) -> str:
        """Returns the short name or the address of the node, or an empty string if the text has neither."""
        # The node that the output itself states wins over the host in the shell prompt, unless it is only
        # an address.
        stated, prompt = self.extracted.node, known_host(self.source.part.node)
        name = prompt if prompt and looks_like_address(stated) else stated or prompt
        return short_name(name)[:64]

    @property
    def offline(self) -> set[str]:
        """Returns the nodes that this part lists as offline, if it is a cluster status. The status cannot
        come from those nodes, and does not apply to them."""
        state = self.extracted.facts.get(ClusterState)
        nodes = state.nodes if state else ()
        return {short_name(node.name) for node in nodes if not node.online}

    @property
    def has_cib(self) -> bool:
        return any(command_name(line) in _CIB_QUERIES for line in self.extracted.outputs)


def parse_parts(parts: Sequence[LocatedPart]) -> list[ParsedPart]:
    """Returns what the parts say, with one result for each part and node. Configuration files are parsed
    later."""
    return [
        ParsedPart(part, answers)
        for part in parts
        # Only the readers of configuration files have a notation.
        for answers in (
            [PartData()] if part.reader.config_notation else part.reader.read(part.part)
        )
    ]


def parts_by_node(parts: Sequence[ParsedPart]) -> dict[str, list[ParsedPart]]:
    """Returns the parts by the name of their node.

    Parts that name no node belong to the only named node, if there is exactly one. Otherwise they are
    listed under the empty name."""
    groups: dict[str, list[ParsedPart]] = {}
    for part in parts:
        if part.node in groups or len(groups) < MAX_NODES:
            groups.setdefault(part.node, []).append(part)
    named = [name for name in groups if name]
    # A status that lists all named nodes as offline must come from another node, which stays unnamed.
    if named and any(part.offline.issuperset(named) for part in groups.get("", ())):
        return groups
    if len(named) == 1:
        return {named[0]: list(parts)}
    # Parts that are valid for all nodes do not need a node of their own.
    if named and all(map(applies_to_all_nodes, groups.get("", ()))):
        groups.pop("", None)
    return groups


def applies_to_all_nodes(part: ParsedPart) -> bool:
    """Returns whether a part is valid for all nodes: a configuration, a CIB or a cluster status."""
    return (
        bool(part.source.reader.config_notation)
        or part.has_cib
        or ClusterState in part.extracted.facts
    )


def pasted_members(
    parts: Sequence[ParsedPart], targets: Callable[[Targets], Targets], current_time: float
) -> Iterator[Member]:
    """Yields the nodes that the parts describe. `targets` maps the releases that the text shows to the
    releases to check against."""
    nodes = parts_by_node(parts)
    shared = [part for part in parts if applies_to_all_nodes(part)]
    latest = max(part.extracted.collected_at for part in parts) or current_time
    for name, node_parts in nodes.items():
        node_part_ids = set(map(id, node_parts))
        shared_parts = [
            _cluster_wide_content(part)
            for part in shared
            if id(part) not in node_part_ids and name not in part.offline
        ]
        configurations = {
            **extract_configs([part.source for part in shared_parts]),
            **extract_configs([part.source for part in node_parts]),
        }
        collected_at = max(part.extracted.collected_at for part in node_parts) or latest
        collected = _as_bundle(name, [*shared_parts, *node_parts], configurations, collected_at)
        # With several nodes, each finding is prefixed with its node. With one node, the message names it.
        prefix = (name or UNNAMED) if len(nodes) > 1 else ""
        node = _build_snapshot(
            collected, [*shared_parts, *node_parts], configurations, "" if prefix else name
        )
        member = _build_member(node, prefix, configurations, targets(installed_targets(node)))
        # The rules from `undecided_rules`, and all rules about name resolution (the layer "names"), may miss
        # defects in pasted text. If they find nothing, they are reported as skipped.
        codes = dict.fromkeys((*undecided_rules(collected), "names"), NOT_PASTED.why)
        yield member._replace(undecided_rules=codes)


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
    from hadoctor.collect.logs.hosts import ScannedLog, sort_by_node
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
    return part._replace(extracted=PartData(outputs=outputs, facts=facts))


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
    return CollectedNode(name, "pasted text", collected_at, 0, FileTree(files), outputs, log)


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
    """Returns the pasted Pacemaker configuration in crm or pcs syntax, if there is one."""
    return next((configurations[n] for n in (CRM, PCS_CONFIG, PCS) if n in configurations), None)


def _mark_not_pasted(known: Mapping[Key, Any]) -> dict[Key, Any]:
    """Returns the mapping with "not pasted" in place of "not collected" as the reason for missing
    values."""
    return {key: NOT_PASTED if value is NOT_COLLECTED else value for key, value in known.items()}


def _build_member(
    node: NodeSnapshot, prefix: str, configurations: Mapping[str, PastedConfig], targets: Targets
) -> Member:
    """Returns a node with the subjects that the rules check. `prefix` precedes the names of its files,
    unless it is empty."""
    conf, pacemaker = configurations.get(CONF), _pacemaker_excerpt(configurations)
    partial = []
    if conf:
        source = Source(f"{prefix}:{conf.path}" if prefix else conf.path, conf.data)
        # If only corosync 2 can run the file, check the node against that release.
        for_corosync_2 = as_corosync_2(corosync.corosync_subject(source, targets.corosync), targets)
        targets = (for_corosync_2 and for_corosync_2.targets) or targets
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
    in_use = pacemaker and node.texts[CIB] == NodeText(pacemaker.path, pacemaker.data)
    readers = {CIB: pacemaker.read} if pacemaker and in_use else {}
    return Member(
        prefix or node.name,
        (*partial, *node_subjects(node, targets, prefix, {**blanked_readers(node), **readers})),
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


STDIN = "<stdin>"
NOTHING_RECOGNISED = (
    "no status output, log lines or configuration of a cluster, and not a support bundle;"
    " paste the output of 'pcs status --full' or 'crm status',"
    " and of 'journalctl -u corosync -u pacemaker -n 200'"
)
ONLY_COMMANDS = (
    "commands, but no output to diagnose; 'hadoctor plan FILE' shows what they would do to a cluster,"
    " and 'hadoctor check FILE' finds mistakes in them"
)
MAX_FILES = 200
_WRAPPED_TAIL = 20_000
"""How many characters at the end of a part are searched for lines that were joined to it."""
_MODIFYING_COMMAND = re.compile(
    r"(?:pcs(?: -f \S+)?|crm) (?:resource|stonith|constraint|property|node|configure)"
    r" (?!status|show|config|list)\w"
)


class DiagnoseInput(NamedTuple):
    """The contents of the files given to `diagnose`: either nodes from bundles, or parts of pasted text."""

    captures: Sequence[NodeCapture]
    parts: Sequence[ParsedPart]
    unreadable: Sequence[Input]


def read_inputs(paths: Sequence[str], stdin: bytes) -> DiagnoseInput:
    """Reads the files at `paths`, where `-` is standard input. If any of them is a bundle, plain text files
    are ignored, because they may be from another time."""
    inputs = [
        entry
        for path in paths
        for entry in (
            [Input(path, "unknown", bundles.NO_BUNDLE)]
            if path == "-"
            else bundles.read_bundle(path)
        )
    ]
    unreadable = [entry for entry in inputs if isinstance(entry, Input)]
    if captures := [entry for entry in inputs if isinstance(entry, NodeCapture)]:
        return DiagnoseInput(captures, (), unreadable)
    results: list[ParsedPart | Input] = []
    for entry in unreadable:
        # NO_BUNDLE only says that the file is not a bundle, so it may be text. Any other error stands.
        if entry.error != bundles.NO_BUNDLE:
            results.append(entry)
        elif entry.path == "-":
            results += _read_file(STDIN, stdin)
        elif os.path.isdir(entry.path):
            results += _read_folder(entry.path)
        else:
            results += _read_file(entry.path, read_bytes(entry.path))
    parts = _mask_logs([entry for entry in results if isinstance(entry, ParsedPart)])
    return DiagnoseInput((), parts, [entry for entry in results if isinstance(entry, Input)])


def _mask_logs(parts: list[ParsedPart]) -> list[ParsedPart]:
    """Returns the parts with the passwords of the pasted configurations masked in the pasted log lines."""
    masks = configuration_masks(
        part.source.part.text.encode(errors="replace")
        for part in parts
        if part.has_cib or part.source.reader.config_notation in (CRM, PCS, PCS_CONFIG)
    )
    if not masks.in_messages:
        return parts
    return [
        part._replace(extracted=part.extracted._replace(log=masks.passwords(part.extracted.log)))
        for part in parts
    ]


def split_into_parts(path: str, lines: Sequence[str]) -> list[LocatedPart]:
    """Returns the parts of a pasted text, each with the reader that recognises it."""
    return [LocatedPart(path, reader, part) for reader, part in split(lines)]


def _with_stray_lines(parts: Sequence[LocatedPart], lines: Sequence[str]) -> list[ParsedPart]:
    """Returns the parsed parts. Each is followed by an extra part with its stray lines: the lines in and
    after it that its reader does not know. Of these, only the lines that look like trouble are kept."""
    parsed: list[ParsedPart] = []
    ends = [located.part.line - 1 for located in parts[1:]] + [len(lines)]
    for located, end in zip(parts, ends, strict=False):
        _, reader, part, _ = located
        own = parse_parts([located])
        after = lines[part.line - 1 + part.text.count("\n") : end]
        before = lines[: part.line - 1] if located is parts[0] else ()
        # Joining wrapped lines has shortened the part, so its last lines come again in `after`.
        tail = part.text[-_WRAPPED_TAIL:]
        stray = [
            line
            for line in (*before, *after)
            if line.strip() not in tail and not typed_command(line)
        ]
        is_read_whole = reader.config_notation or any(
            entry.extracted.log or entry.has_cib for entry in own
        )
        if not is_read_whole and not part.text.lstrip().startswith("<"):
            patterns = re.compile(reader.first_line_pattern), re.compile(reader.later_line_pattern)
            inside = (line[:PREFIX_LENGTH] for line in part.text.split("\n"))
            stray += (
                line
                for line in inside
                if not any(known.match(line) or known.match(line.lstrip()) for known in patterns)
            )
        # The stray lines are assigned to the node of their part, so that they do not add an unnamed node.
        leftover = Part("\n".join(stray), own[-1].node if own else part.node, line=part.line)
        parsed += (*own, *parse_parts([LocatedPart(located.path, STRAY_READER, leftover)]))
    return parsed


def _read_folder(folder: str) -> Sequence[ParsedPart | Input]:
    """Reads the files directly in a folder, and skips those that it does not recognise."""
    try:
        paths = [os.path.join(folder, name) for name in sorted(os.listdir(folder))]
    except OSError as error:
        return [Input(folder, "unknown", os_error_text(error))]
    paths = [path for path in paths if os.path.isfile(path) and not os.path.islink(path)]
    if len(paths) > MAX_FILES or sum(map(os.path.getsize, paths)) > SIZE_MAX:
        return [Input(folder, "unknown", "not a support bundle, and too large; name the files")]
    results = (result for path in paths for result in _read_file(path, read_bytes(path)))
    parts: list[ParsedPart | Input] = [
        result for result in results if isinstance(result, ParsedPart)
    ]
    return parts or [Input(folder, "unknown", NOTHING_RECOGNISED)]


def _read_file(path: str, data: bytes | Input) -> Sequence[ParsedPart | Input]:
    """Returns the parts of a text file, or one `Input` that says why the file cannot be used."""
    if isinstance(data, Input):
        return [data]
    try:
        if len(data) > SIZE_MAX:
            raise UnpackError(too_many_bytes(data))
        data = decompress(data, SIZE_MAX) if foreign.is_packed(data[:8]) else data
    except UnpackError as error:
        return [Input(path, "unknown", str(error))]
    if foreign.describe_binary(data):
        return [Input(path, "unknown", NOTHING_RECOGNISED)]
    # A large log is reduced to its relevant lines.
    data, lost_relevant_lines = condense_log(data)
    if why := too_large("", data):
        return [Input(path, "unknown", why)]
    notation = notation_by_name(os.path.basename(path))
    # A corosync.conf or crm file, recognised by its name, is read as a whole and not split into parts.
    if notation in (LANGUAGE_CONF, CRM):
        reader = next(reader for reader in READERS if reader.config_notation == notation)
        return parse_parts(
            [
                LocatedPart(
                    path, reader, Part(data.decode(errors="surrogateescape")), is_whole_file=True
                )
            ]
        )
    restored = restored_lines(data)
    cut = lost_relevant_lines or Alteration.CUT in restored.alterations
    parsed = _with_stray_lines(split_into_parts(path, restored.lines), restored.lines)
    parts: Sequence[ParsedPart | Input] = [part._replace(is_truncated=cut) for part in parsed]
    return parts or [
        Input(path, "unknown", ONLY_COMMANDS if _has_only_commands(data) else NOTHING_RECOGNISED)
    ]


def _has_only_commands(data: bytes) -> bool:
    """Returns whether a text is just crm or pcs commands, of which one changes something."""
    lines = "\n".join(plain_lines(data)).replace("\\\n", " ").split("\n")
    prompts_or_text = [parse_prompt(line, lambda _: False) or line for line in lines]
    commands = [line.command for line in prompts_or_text if isinstance(line, Prompt)]
    other_lines = (
        line for line in prompts_or_text if isinstance(line, str) and line not in ("", FENCE)
    )
    return any(map(_MODIFYING_COMMAND.match, commands)) and all(
        line.startswith("#") for line in other_lines
    )
