"""Parses the text of crm_mon, which `pcs status` and `crm status` also print, for Pacemaker 1.1 to 3.0.

`status_entries` joins wrapped lines, and `parse_status` reads the result. Pasted text often loses headings
and indentation, so most lines are recognised by their own words."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.bundle.fence_history import FENCE_EVENT_PATTERN
from hadoctor.collect.probe.crm_mon_xml import seconds_between
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.logs.records import LINE_MAX
from hadoctor.facts.node.action_failures import EXIT_CODE_NAMES
from hadoctor.facts.node.cluster import (
    Attribute,
    Ban,
    ClusterState,
    FailCount,
    Failure,
    NodeState,
    ResourceState,
    is_real_name,
    relevant_attributes,
    without_instance_number,
)
from hadoctor.facts.node.running_corosync import parse_unsigned
from hadoctor.model.pacemaker.values import score

_CAPTURED_TIME = r"(\w{3} \w{3} \d\d? \d\d:\d\d:\d\d \d{4})"
_TROUBLE = (
    r"(?i)\b(?:failed|error|unclean|offline|timed out|invalid|fail-count|exit-?reason"
    r"|not (?:running|installed|configured))\b(?!-)"
)
_NO_DEVICE_ERRORS = r"error: (?:Resource start-up dis|Either configure|NOTE: Clusters|CIB did not)"
_NO_FAILURE = r"\(\d+\) \w+:|Cluster name:|Current DC:|Last change:"
"""The entries in which a word of `_TROUBLE` does not show a current failure: past operations, and lines with
names, which may contain such a word."""


def parse_status(entries: list[StatusEntry]) -> ClusterState:
    """Returns the state of a cluster, as far as the text of its status shows it."""
    node_states: list[NodeState] = []
    resources, failures, counts, attributes, bans = ResourceListParser(), [], [], [], []
    status_text = "\n".join(entry.text for entry in entries)
    updated = _first_group(status_text, f"Last updated: {_CAPTURED_TIME}")
    section = node = ""
    unparsed: list[str] = []
    for number, (text, indent) in enumerate(entries, 1):
        if re.match(HEADING, text):
            section, node = text.lower(), ""
            following = entries[number].text if number < len(entries) else ""
            unparsed += _heading_without_failures(text, following)
        elif listed := parse_nodes(text, remote="remote" in section):
            node = listed[0].name if text.startswith("Node") else ""
            # pcs lists corosync's view of the nodes under a heading of its own. Only Pacemaker's view
            # counts.
            if "corosync" not in section:
                node_states += listed
        elif resources.take(text, indent, node):
            continue
        elif failed := parse_failure(text):
            failures.append(failed)
        elif match := re.match(r"Node:? ([\w.-]+)", text):
            node = match[1]
        elif node and (count := _parse_fail_count(text, node, updated)):
            counts.append(count)
        elif node and (match := re.match(r"(\S+) : (\S*)", text)):
            attributes.append(Attribute(node, match[1], match[2]))
        elif match := re.match(r"(\S+) prevents (\S+) from running on (\S+)", text):
            bans.append(Ban(*match.groups()))
        elif _is_unparsed_failure(text) and not (unparsed and unparsed[-1].endswith(text)):
            unparsed.append(text)
    lacks_device = re.search(f"{NO_FENCING}|since no (?:STONITH|fencing) resources", status_text)
    dc = _parse_dc(status_text)
    instances = tuple(resources.all())
    # A paste may lack any of these sections, so an empty one is unknown.
    shown = {"dc": dc.is_shown, "nodes": node_states, "resources": instances}
    state = ClusterState(
        dc.name,
        quorate=dc.quorate,
        has_mixed_releases=dc.has_mixed_releases,
        maintenance=_in_maintenance(status_text),
        stop_all_resources="will keep all resources stopped" in status_text,
        no_quorum_policy="",
        nodes=tuple(dict.fromkeys(node_states)),
        resources=instances,
        failures=tuple(dict.fromkeys(failures)),
        fail_counts=tuple(count for count in counts if count.failures),
        bans=tuple(bans),
        pending_resources=tuple(
            without_instance_number(instance.id)
            for instance in instances
            if instance.is_in_transition
        ),
        failed_probes=tuple(resources.failed_probes),
        attributes=relevant_attributes(attributes),
        lacks_fence_device=bool(lacks_device),
        inactive_instances=_count_inactive(status_text),
        missing_parts=("configuration", *(name for name, value in shown.items() if not value)),
        # These entries mention a failure but fit no other field, so the report quotes them.
        unparsed_failures=_failures_to_quote(unparsed, lacks_device=bool(lacks_device)),
    )
    # This adds the resources that only the failures name, and marks those with a failed stop as blocked.
    return state.with_failed_resources()


class _DcLine(NamedTuple):
    """What the line `Current DC:` says."""

    is_shown: bool
    name: str = ""
    quorate: bool = True
    has_mixed_releases: bool = False


def _parse_dc(status_text: str) -> _DcLine:
    line = re.search(r"(?m)^Current DC: (\S+)(.*)", status_text)
    if line is None:
        return _DcLine(is_shown=False)
    name, remarks = line.groups()
    has_dc = name != "NONE"
    return _DcLine(
        is_shown=True,
        name=name if has_dc else "",
        quorate=has_dc and "WITHOUT" not in remarks,
        has_mixed_releases="MIXED-VERSION" in remarks,
    )


def _heading_without_failures(heading: str, following: str) -> Iterator[str]:
    """Yields a heading whose failures are missing or unreadable: crm_mon prints no empty list."""
    if heading.lower().startswith("failed") and not re.match(_FAILED_ENTRY, following):
        yield f"{heading} {following}".strip()


def _parse_fail_count(entry: str, node: str, updated: str) -> FailCount | None:
    """Parses an entry of the migration summary. `updated` is the time of the status, if it is shown."""
    match = re.match(rf"{MIGRATION_THRESHOLD} fail-count=(\w+)", entry)
    if match is None:
        return None
    resource, threshold, failures = match.group(1, 2, 3)
    last_failure = _first_group(entry, _CAPTURED_TIME)
    age = seconds_between(last_failure, updated) if last_failure and updated else None
    return FailCount(resource, node, score(failures) or 0, score(threshold) or 0, age)


def _failures_to_quote(entries: list[str], *, lacks_device: bool) -> tuple[str, ...]:
    """Returns each entry once, except those that a missing fence device explains."""
    return tuple(
        shorten_and_mask(text)
        for text in dict.fromkeys(entries)
        if not (lacks_device and re.match(f"{_NO_DEVICE_ERRORS}|Configuration invalid", text))
    )


def _is_unparsed_failure(entry: str) -> bool:
    """Returns whether an entry that `parse_status` has no field for is part of a status, and mentions a
    failure."""
    if re.match(FENCE_EVENT_PATTERN, entry):
        # `read_plain_fence_history` reads all fencing events but the failures with a later success.
        return "a later attempt succeeded" in entry
    if re.match(_NO_FAILURE, entry) or not re.match(f"{FIRST_LINE}|{FURTHER_LINE}", entry):
        return False
    return bool(re.match(FAILURE_START, entry) or re.search(_TROUBLE, entry))


def _count_inactive(text: str) -> int:
    """Returns the number of enabled resources if the status says "No active resources", otherwise 0."""
    match = re.search(
        r"\b(\d{1,6}) resources?(?: instances?)? configured(?: \((\d{1,6}) DISABLED)?", text
    )
    return int(match[1]) - int(match[2] or 0) if match and "No active resources" in text else 0


def _in_maintenance(text: str) -> bool:
    """Returns whether maintenance-mode is on. stop-all-resources prints the same banner, but another line
    after it."""
    return "Resource management is DISABLED" in text and "will keep all" not in text


_ID = r"(?P<id>[\w.:<>*-]{1,200}?)"
_TASK = (
    "(?P<task>start|stop|monitor|probe|promote|demote|notify|migrate_to|migrate_from"
    "|reload-agent|reload|asyncmon|meta-data|validate-all)"
)
_OPERATION_KEY = rf"{_ID}_{_TASK}_(?P<ms>\d{{1,12}})"
_FAILURE_FORMATS = (
    rf"{_OPERATION_KEY} on (?P<node>\S+) '(?P<meaning>[^']*)' \((?P<code>-?\d+)\)",
    rf"{_OPERATION_KEY} \(node=(?P<node>[^,]+), call=-?\d+, rc=(?P<code>-?\d+)",
    rf"{_ID} (?:(?P<every>[\w.]+)-interval )?{_TASK} on (?P<node>\S+)"
    r" (?:returned '(?P<meaning>[^']*)'|could not be executed \((?P<status>[^:)]*))",
)
FAILURE_START = (
    r"[\w.:<>*-]{1,200}(?:_\d{1,12} (?:on \S+(?: '|$)|\(node=)"
    r"| (?:\S{1,30}-interval )?[a-z_-]{4,12} on \S+ (?:returned '|could not be executed))"
)
_FAILED_ENTRY = f"{FAILURE_START}|{FENCE_EVENT_PATTERN}"
_EXIT_CODES = {
    **{words: code for code, words in EXIT_CODE_NAMES.items()},
    "unknown error": 1,
    "error occurred": 1,
    "unimplemented": 3,
    "master": 8,
    "master (failed)": 9,
    "promoted and failed": 9,
}
_EXIT_REASON = " ?".join([*"exit", "-?", *"reason='"]) + "(.*)"
"""The field with the exit reason. A terminal may have wrapped the line anywhere in its name."""
_MILLISECONDS = {"d": 86_400_000, "h": 3_600_000, "m": 60_000, "s": 1000, "ms": 1}
_TIME = r"\w{3} \w{3} \d\d? \d\d:\d\d:\d\d \d{4}"


def parse_failure(entry: str) -> Failure | None:
    """Returns the failed action that an entry describes, or None."""
    match = next(filter(None, (re.match(wording, entry) for wording in _FAILURE_FORMATS)), None)
    if match is None:
        return None
    fields, remainder = match.groupdict(""), entry[match.end() :]
    when = re.search(_TIME, remainder)
    meaning, status = fields.get("meaning", ""), fields.get("status", "")
    if "ms" in fields:
        code, interval = parse_unsigned(fields["code"]), int(fields["ms"])
        status = _first_group(remainder, r"status='?([A-Za-z ]+)")
        reason = _first_group(remainder, _EXIT_REASON).partition("', last-rc-change")[0]
        reason = reason.removesuffix(",").removesuffix("'")
        meaning = meaning or remainder.partition("): ")[2] or EXIT_CODE_NAMES.get(code, "")
    else:
        code = _EXIT_CODES.get((meaning or status).lower(), 1)
        parts = re.findall(r"(\d{1,9}(?:\.\d+)?)(ms|[dhms])", fields["every"][:40])
        interval = round(sum(float(amount) * _MILLISECONDS[unit] for amount, unit in parts))
        before_time = re.split(f" at (?:{_TIME}|[^()']{{0,60}}$)", remainder)[0]
        reason = _exit_reason(before_time, enclosed=bool(status))
    if not reason and not re.search(_EXIT_REASON, remainder):
        reason = _unparsed_words(remainder.removesuffix(meaning))
    return Failure(
        resource=fields["id"],
        task=fields["task"].replace("probe", "monitor"),
        node=fields["node"],
        code=code,
        meaning=meaning,
        reason="" if reason == "none" else reason,
        # The line may be cut off within the word `complete`, so any beginning of that word counts.
        status="complete" if "complete".startswith(status.strip()) else status.strip(),
        interval=interval,
        when=when[0] if when else "",
    )


def _unparsed_words(remainder: str) -> str:
    """Returns the words in the rest of a failed action that belong to no known field. A single word is left
    out, as it is usually the beginning of a field that was cut off."""
    fields = r"\b(?:call|status|last-rc-change|queued|exec)=(?:'[^']{0,60}'?|[^,)]{0,60})"
    rest = re.sub(rf"{fields}|\bat (?:{_TIME}|[^()']{{0,60}}$)|\bafter \S+$", "", remainder)
    rest = " ".join(rest.replace(",", " ").split()).strip(":()' ")
    return f"not understood: {shorten_and_mask(rest)}" if " " in rest else ""


def _first_group(text: str, pattern: str) -> str:
    """Returns the first group that the pattern captures, or an empty string."""
    match = re.search(pattern, text)
    return match[1] if match else ""


def _exit_reason(text: str, *, enclosed: bool) -> str:
    """Returns the exit reason of an action. Pacemaker 2.1.2 writes `because '…'`; later releases use
    parentheses.

    `enclosed` means that the text begins inside the parentheses, as in `could not be executed (Timed Out:
    reason)`."""
    if because := _first_group(text, r"^\)? because '(.*)"):
        return because.removesuffix("'")
    return _first_group(text, "^: (.*)" if enclosed else r"^ \((.*)").removesuffix(")")


NODE_LIST = (
    r"(?P<kind>Remote|Guest)?(?P<state>Online|OFFLINE|Offline|Standby|Maintenance)"
    r"(?: with resource\(s\) running)?:(?P<names> ?\[.*|(?: [\w.@-]+)*$)"
)
SINGLE_NODE = (
    r"(?P<kind>Remote|Guest|Container)?Node:? (?P<names>[\w.@<>*-]+)(?: \((?P<id>[\w<>*-]+)\))?: "
    r"(?P<state>(?:online|OFFLINE|UNCLEAN|standby|pending|maintenance).*)"
)


def parse_nodes(entry: str, *, remote: bool) -> list[NodeState]:
    """Returns the nodes that an entry lists. `remote` means that it is below pcs's heading for remote
    nodes."""
    match = re.match(NODE_LIST, entry) or re.match(SINGLE_NODE, entry)
    if match is None:
        return []
    fields = match.groupdict("")
    state = fields["state"].lower()
    health = re.search(r"health is (\w+)", state)
    node = NodeState(
        "",
        online="offline" not in state and state != "unclean (pending)",
        standby="standby" in state,
        maintenance="maintenance" in state,
        pending="pending" in state,
        unclean="unclean" in state,
        type="remote" if remote or fields["kind"] else "member",
        id=fields.get("id", ""),
        standby_on_fail="on-fail" in state,
        health=health[1] if health else "",
        leaving="shutting down" in state,
    )
    return [node._replace(name=name) for name in parse_names(fields["names"])]


def parse_names(text: str) -> list[str]:
    """Returns the node names in a list such as `[ a b (2) guest@host <blanked> *** ]`."""
    words = text.partition("]")[0].replace("[", " ").split()
    return [word.partition("@")[0] for word in words if re.match(r"[^\W_]|<\w|\*\*", word)]


PRIMITIVE = (
    # The replica of a bundle may have its address after its ID.
    r"(?P<id>[^\W\d][\w.:-]{0,200})(?: \([\w.:<>*-]{1,45}\))?\s{0,80}"
    r"\((?P<agent>(?:ocf|stonith|systemd|lsb|service|upstart|nagios"
    r"|heartbeat):[^()]{1,200})\)(?::|\s{1,80}(?=[A-Z])|$)"
)
CONTAINER = (
    r"(?P<kind>Resource Group|Clone Set|Master/Slave Set|Container bundle(?: set)?"
    r"|(?:[Dd]ocker|[Pp]odman|rkt) container(?: set)?): (?P<id>[\w.-]+(?::\d+)?)(?: \[(?P<child>[^]]*)\])?"
)
CLONE_INSTANCES = (
    r"(Started|Stopped|Masters|Slaves|Promoted|Unpromoted)(?: \(([a-z ]+)\))?: ?\[(.*)"
)
UNKNOWN_NODE = "?"
"""Used as the node of a resource that is only shown as started."""
_ROLES = {
    **{role: role for role in ("Started", "Stopped", "Promoted", "Unpromoted")},
    **{role: role for role in ("Starting", "Stopping", "Promoting", "Demoting", "Migrating")},
    **dict.fromkeys(("Master", "Masters"), "Promoted"),
    **dict.fromkeys(("Slave", "Slaves"), "Unpromoted"),
}
_PROBE_FAILURE_CODES = {"not installed": 5, "invalid parameter": 2}
"""The OCF exit codes of a failed probe, by the flag that crm_mon prints after the resource."""
_MAX_DEPTH = 2
"""How deeply containers can be nested: a group inside a clone."""
_MAX_MEMBERS = 50
"""The most members to which `ResourceListParser.all` expands one instance of a group."""


class _Container(NamedTuple):
    """A group, clone or bundle whose members may follow."""

    id: str
    kind: str
    child: str
    """The ID of the cloned resource, which follows a clone's ID in brackets; otherwise empty."""
    flags: frozenset[str]
    """The words in parentheses on the container's line, such as `unmanaged`."""
    indent: int


class ResourceListParser:
    """Collects the resources from the entries of a status, one entry at a time."""

    def __init__(self) -> None:
        self.failed_probes: list[Failure] = []
        """The probes that have failed in a way that keeps a resource off a node, such as "not installed"."""
        self._found: list[ResourceState] = []
        self._open_containers: list[_Container] = []
        """The containers that the next resource may belong to, the outermost first."""
        self._empty = False
        """Whether the innermost container has no member yet. The next resource is then its first."""

    def take(self, entry: str, indent: int, node: str) -> bool:
        """Reads an entry, and returns whether it is about resources. `node` is the node under which it is
        listed."""
        if match := re.match(CONTAINER, entry):
            self._enter(match, indent)
        elif match := re.match(CLONE_INSTANCES, entry):
            self._add_clone_instances(_ROLES[match[1]], match[2] or "", parse_names(match[3]))
        elif match := re.match(PRIMITIVE, entry):
            self._primitive(match, indent, node)
        return match is not None

    def all(self) -> Iterator[ResourceState]:
        """Yields all resource instances.

        crm_mon lists the healthy instances of a cloned group by the group's name, and the others by their
        members. The former are expanded to their members too."""
        members: dict[str, dict[str, ResourceState]] = {}
        for instance in self._found:
            if len(instance.parents) > 1:
                members.setdefault(without_instance_number(instance.parents[-1]), {})[
                    without_instance_number(instance.id)
                ] = instance
        for instance in self._found:
            inside = [*members.get(instance.id, {}).values()][:_MAX_MEMBERS]
            yield from (
                instance._replace(
                    id=member.id,
                    agent=member.agent,
                    parent_kind=member.parent_kind,
                    parents=member.parents,
                )
                for member in inside or [instance]
            )

    def _enter(self, match: re.Match[str], indent: int) -> None:
        """Opens the group, clone or bundle on a line that matches `CONTAINER`."""
        words = match["kind"]
        kind = "group" if "Group" in words else "clone" if words.endswith("Set") else "bundle"
        # A group with an instance number, such as `g:0`, is inside the clone that is open.
        cloned = kind == "group" and without_instance_number(match["id"]) != match["id"]
        self._open_containers = self._open_containers[: _MAX_DEPTH - 1] if cloned else []
        flags = _flags(match.string[match.end() :])
        self._open_containers.append(
            _Container(match["id"], kind, match["child"] or "", flags, indent)
        )
        self._empty = True

    def _add_clone_instances(self, role: str, flag: str, nodes: list[str]) -> None:
        """Adds the instances of the current clone from a line such as `Started: [ a b ]`."""
        self._open_containers, self._empty = self._open_containers[:1], False
        if not self._open_containers or self._open_containers[0].kind != "clone":
            return
        clone = self._open_containers[0]
        for node in nodes:
            name = clone.child or clone.id
            self._add(name, "", role, () if role == "Stopped" else (node,), frozenset({flag}))
            if flag in _PROBE_FAILURE_CODES:
                self.failed_probes.append(
                    Failure(name, "probe", node, _PROBE_FAILURE_CODES[flag], flag)
                )

    def _primitive(self, match: re.Match[str], indent: int, node: str) -> None:
        """Adds the resource on a line that matches `PRIMITIVE`, and closes the containers that it is not
        in."""
        name, remainder = match["id"], match.string[match.end() :]
        while (
            self._open_containers
            and not self._empty
            and not _is_member(self._open_containers[-1], name, indent)
        ):
            self._open_containers.pop()
        self._empty = False
        words = parse_names(re.sub(r"\([^()]*\)|[][]", " ", remainder))
        marks = {word for word in words if word in ("FAILED", "ORPHANED", "REMOVED")}
        role = next((_ROLES[word] for word in words if word in _ROLES), "")
        if not role and "FAILED" not in marks:
            return  # The end of the line is cut off.
        nodes = [word for word in words if word not in _ROLES and word not in marks]
        nodes = nodes if "[" in remainder else nodes[:1]
        nodes = [] if role == "Stopped" else nodes or [node or UNKNOWN_NODE]
        # The replicas of a bundle are named BUNDLE-0, BUNDLE-1 and so on, and are recorded under the
        # bundle's ID. Their remote connections have the same names, and keep them.
        if self._open_containers and re.fullmatch(
            r"\d+", name.removeprefix(f"{self._open_containers[0].id}-")
        ):
            replica = (
                self._open_containers[0].kind == "bundle"
                and "pacemaker:remote" not in match["agent"]
            )
            name = self._open_containers[0].id if replica else name
        flags = _flags(remainder) | marks
        agent = match["agent"].replace("::", ":").replace(" ", "")
        self._add(name, agent, role or "Started", tuple(nodes), flags)
        self.failed_probes += (
            Failure(name, "probe", "a node", _PROBE_FAILURE_CODES[flag], flag)
            for flag in flags
            if flag in _PROBE_FAILURE_CODES
        )

    def _add(
        self, name: str, agent: str, role: str, nodes: tuple[str, ...], flags: frozenset[str]
    ) -> None:
        outer_flags = frozenset(
            flag for container in self._open_containers for flag in container.flags
        )
        target = next(
            (flag.partition(":")[2] for flag in flags if flag.startswith("target-role:")), ""
        )
        self._found.append(
            ResourceState(
                name,
                agent,
                role,
                nodes,
                "Stopped" if "disabled" in flags else target,
                orphaned=bool(flags & {"ORPHANED", "REMOVED"}),
                blocked="blocked" in flags,
                managed=not (flags | outer_flags) & {"unmanaged", "maintenance", "blocked"},
                failed="FAILED" in flags,
                ignored="failure ignored" in flags,
                parent_kind=self._open_containers[-1].kind if self._open_containers else "",
                parents=tuple(container.id for container in self._open_containers),
                disabled="disabled" in outer_flags,
            )
        )


def _is_member(container: _Container, name: str, indent: int) -> bool:
    """Returns whether a resource belongs to a container. If the indentation is lost, only the names show
    it."""
    replica = container.kind == "bundle" and name.startswith(f"{container.id}-")
    return indent > container.indent or without_instance_number(name) == container.child or replica


def _flags(text: str) -> frozenset[str]:
    return frozenset(
        flag.strip() for group in re.findall(r"\(([^()]*)\)", text) for flag in group.split(",")
    )


BULLET = r"[\s_]{0,40}(?:[*+•-]\s{1,8}|\*{1,2}(?=\w))?"
HEADING = (
    r"(?i:Cluster (?:Summary|Status)|Node List|(?:Full list of|Active|Inactive) resources"
    r"|Node Attributes|Migration summary|Failed (?:Resource |Fencing )?Actions|Fencing History"
    r"|Pending Fencing Actions|(?:Daemon|PCSD) Status|(?:Pacemaker(?: Remote)?|Corosync) Nodes"
    r"|Negative Location Constraints):"
)
NO_FENCING = r"(?:WARNING: )?[Nn]o stonith devices and stonith-enabled is not false"
MIGRATION_THRESHOLD = r"([\w.:-]{1,200}): migration-threshold=(\w+)"
_OPENING_ENTRIES = (
    HEADING,
    NO_FENCING,
    MIGRATION_THRESHOLD,
    FENCE_EVENT_PATTERN,
    r"Cluster name: \S+$|Stack: (?:corosync|cman|openais|classic|[Hh]eartbeat|unknown)",
    r"Current DC: |Last updated: \w{3} \w{3} |\d+ (?i:nodes?)(?: and \d+ resources?)? configured",
    r"(?:Remote|Guest)?(?:Online|OFFLINE): ?\[|\*{0,3} ?Resource management is DISABLED",
    SINGLE_NODE,
    PRIMITIVE,
    CONTAINER,
    FAILURE_START,
)
"""The entries that are distinctive enough to begin a pasted status."""
_LATER_ENTRIES = (
    NODE_LIST,
    CLONE_INSTANCES,
    r"Node:? [\w.@-]+(?: \([\w-]+\))?:|Replica\[\d|Resources:$|WARNINGS?:|Tickets:|Operations:$",
    r"Last change:|Version: \d|\d+ (?i:resources?)(?: instances?)? configured|={6}|No (?:\w+ )?resources",
    f"{_NO_DEVICE_ERRORS}|Configuration invalid",
    r"The cluster will (?:not attempt|keep all)|Status of pacemakerd:|\S{1,200}\sprevents ",
    r"[\w.-]{1,200}: (?:(?:in)?active|failed|unknown|activating)/|[\w.-]{1,200}: O(?:n|ff)line$",
    r"[\w#.:-]{1,200}\s{1,80}: |\(\d+\) \w+:",
)
"""The entries that only count once a status has begun."""
_AGENT = r"\((?:ocf|stonith|systemd|lsb|service):"
_WRAPPED = (
    r".{0,300}\b(?:call|status|exit-?reason|last-rc-change|queued|exec|completed|last-failed|origin"
    r"|fail-count|last-failure)=|.{0,200}(?:\d\d:\d\d:\d\d \d{4}(?:'| after |$)|(?:with|WITHOUT) quorum$)"
    r"|(?:Started|Stopped|FAILED|Master|Slave|Promoted|Unpromoted)\b|[\w. -]{0,300}\]$|[\w().-]{1,64}$"
)
"""The lines that look like the rest of a wrapped entry."""


def _any_of(*patterns: str) -> str:
    """Returns a pattern that matches any of the patterns, without their named groups."""
    return "(?:" + re.sub(r"\(\?P<\w+>", "(?:", "|".join(patterns)) + ")"


FIRST_LINE = BULLET + _any_of(*_OPENING_ENTRIES)
NO_LOG_LINE = (
    r"(?!\s{0,8}(?:\w{3} {1,2}\d\d? |\d{4}-\d\d-\d\d[ T])\d\d:\d\d:\d\d[\d.:+Z-]{0,20}"
    r" (?!after )[\[A-Za-z])"
)
"""Keeps a log line from being taken for the rest of a wrapped line."""
FURTHER_LINE = NO_LOG_LINE + BULLET + _any_of(*_LATER_ENTRIES, _WRAPPED, _AGENT)
_ENTRY = _any_of(*_OPENING_ENTRIES, *_LATER_ENTRIES)


class StatusEntry(NamedTuple):
    """One logical line of a status."""

    text: str
    indent: int


def status_entries(text: str) -> Iterator[StatusEntry]:
    """Yields the entries of a status. A line that does not begin an entry continues the previous one."""
    last = None
    text = re.sub(r"(?i)(Failed (?:Resource |Fencing )?Actions:) (?=\S)", r"\1\n", text)
    for line in re.sub(rf"\n[ \t]{{0,80}}(?={_AGENT})", " ", text).splitlines():
        line = line[:LINE_MAX].expandtabs()
        bullet = re.match(BULLET, line)
        indent = bullet.end() if bullet else 0
        words = " ".join(line[indent:].split())
        begins = line.lstrip().startswith("* ") or re.match(_ENTRY, words)
        if last and words.strip(".…[] ") and not begins and not re.fullmatch(HEADING, last.text):
            last = last._replace(text=f"{last.text} {words}"[:LINE_MAX])
            continue
        if last:
            yield last
        last = StatusEntry(words, indent) if words else None
    if last:
        yield last


_TOP = r"Cluster (?:name|Summary):|Stack:|Current DC:|Last updated:|Node List:"


def separate_statuses(text: str) -> list[list[StatusEntry]]:
    """Returns the entries of each status in a text. A node that is listed again begins a new one, unless its
    ID differs."""
    pieces: list[tuple[list[StatusEntry], dict[tuple[str, str], bool]]] = [([], {})]
    section = ""
    for entry in status_entries(text):
        section = entry.text if re.match(HEADING, entry.text) else section
        nodes = [] if section.startswith("Corosync") else parse_nodes(entry.text, remote=False)
        online = {(node.name, node.id): node.online for node in nodes if is_real_name(node.name)}
        listed = pieces[-1][1]
        if listed and (re.match(_TOP, entry.text) or any(node in listed for node in online)):
            pieces.append(([], {}))
        pieces[-1][0].append(entry)
        pieces[-1][1].update(online)
    statuses = [pieces[0][0]]
    for (_, before), (entries, listed) in pairwise(pieces):
        # Without IDs, the second entry of one node also looks like the beginning of another list.
        is_whole = re.match(_TOP, entries[0].text) or listed.keys() == before.keys()
        if is_whole and any(listed.values()) and any(before.values()):
            statuses.append([])
        statuses[-1] += entries
    return statuses
