"""The text of crm_mon, which `pcs status` and `crm status` also print: Pacemaker 1.1 to 3.0.

* `entries` joins wrapped lines, and `cluster` reads them with the help of `nodes`, `resources` and
  `failures`. Headings and indentation are often lost, so most lines are known by their own words.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.collect.bundle.outputs import EVENT
from hadoctor.collect.probe.pacemaker import between
from hadoctor.facts.logs.records import LINE_MAX
from hadoctor.facts.node.cluster import (
    RESULTS,
    Attribute,
    Ban,
    ClusterState,
    FailCount,
    Failure,
    NodeState,
    ResourceState,
    plain,
    telling,
)
from hadoctor.facts.node.running import number
from hadoctor.model.pacemaker.values import score

# The state of a cluster, as far as the text of its status shows it.

_CLUSTER_TIME = r"(\w{3} \w{3} \d\d? \d\d:\d\d:\d\d \d{4})"


def cluster(entries: list[Entry]) -> ClusterState:
    known: list[NodeState] = []
    resources, failures, counts, attributes, bans = Resources(), [], [], [], []
    whole = "\n".join(entry.text for entry in entries)
    updated = re.search(f"Last updated: {_CLUSTER_TIME}", whole)
    section = node = ""
    for text, indent in entries:
        if re.match(HEADING, text):
            section, node = text.lower(), ""
        elif listed := nodes(text, remote="remote" in section):
            node = listed[0].name if text.startswith("Node") else ""
            known += () if "corosync" in section else listed
        elif resources.take(text, indent, node):
            continue
        elif failed := failure(text):
            failures.append(failed)
        elif found := re.match(r"Node:? ([\w.-]+)", text):
            node = found[1]
        elif node and (found := re.match(rf"{COUNT} fail-count=(\w+)", text)):
            last = re.search(_CLUSTER_TIME, text)
            age = between(last[1], updated[1]) if last and updated else None
            counts.append(
                FailCount(found[1], node, score(found[3]) or 0, score(found[2]) or 0, age)
            )
        elif node and (found := re.match(r"(\S+) : (\S*)", text)):
            attributes.append(Attribute(node, found[1], found[2]))
        elif found := re.match(r"(\S+) prevents (\S+) from running on (\S+)", text):
            bans.append(Ban(*found.groups()))
    dc = re.search(r"(?m)^Current DC: (\S+)(.*)", whole)
    shown = {"dc": dc, "nodes": known, "resources": (instances := tuple(resources.all()))}
    state = ClusterState(
        dc[1] if dc and dc[1] != "NONE" else "",
        quorate=not (dc and ("WITHOUT" in dc[2] or dc[1] == "NONE")),
        mixed=bool(dc and "MIXED-VERSION" in dc[2]),
        maintenance=_in_maintenance(whole),
        stopped="will keep all resources stopped" in whole,
        no_quorum_policy="",
        nodes=tuple(dict.fromkeys(known)),
        resources=instances,
        failures=tuple(dict.fromkeys(failures)),
        fail_counts=tuple(count for count in counts if count.failures),
        bans=tuple(bans),
        pending=tuple(plain(instance.id) for instance in instances if instance.changing),
        unfit=tuple(resources.unfit),
        attributes=telling(attributes),
        lacks_fence_device=bool(re.search(NO_FENCING, whole)),
        inactive=_inactive(whole),
        unshown=("configuration", *(name for name, there in shown.items() if not there)),
    )
    return state.completed()


def _inactive(text: str) -> int:
    found = re.search(
        r"\b(\d{1,6}) resources?(?: instances?)? configured(?: \((\d{1,6}) DISABLED)?", text
    )
    return int(found[1]) - int(found[2] or 0) if found and "No active resources" in text else 0


def _in_maintenance(text: str) -> bool:
    """The line after it tells maintenance-mode from stop-all-resources."""
    return "Resource management is DISABLED" in text and "will keep all" not in text


# Failed actions, in the three wordings of crm_mon.

_ID = r"(?P<id>[\w.:-]{1,200}?)"
_TASK = (
    "(?P<task>start|stop|monitor|probe|promote|demote|notify|migrate_to|migrate_from"
    "|reload-agent|reload|asyncmon|meta-data|validate-all)"
)
_KEY = rf"{_ID}_{_TASK}_(?P<ms>\d{{1,12}})"
_WORDINGS = (
    rf"{_KEY} on (?P<node>\S+) '(?P<meaning>[^']*)' \((?P<code>-?\d+)\)",
    rf"{_KEY} \(node=(?P<node>[^,]+), call=-?\d+, rc=(?P<code>-?\d+)",
    rf"{_ID} (?:(?P<every>[\w.]+)-interval )?{_TASK} on (?P<node>\S+)"
    r" (?:returned '(?P<meaning>[^']*)'|could not be executed \((?P<status>[^:)]*))",
)
BEGINS = (
    r"[\w.:-]{1,200}(?:_\d{1,12} (?:on \S+(?: '|$)|\(node=)"
    r"| (?:\S{1,30}-interval )?[a-z_-]{4,12} on \S+ (?:returned '|could not be executed))"
)
_CODES = {
    **{words: code for code, words in RESULTS.items()},
    "unknown error": 1,
    "error occurred": 1,
    "unimplemented": 3,
    "master": 8,
    "master (failed)": 9,
    "promoted and failed": 9,
}
_MS = {"d": 86_400_000, "h": 3_600_000, "m": 60_000, "s": 1000, "ms": 1}
_FAILURES_TIME = r"\w{3} \w{3} \d\d? \d\d:\d\d:\d\d \d{4}"


def failure(entry: str) -> Failure | None:
    found = next(filter(None, (re.match(wording, entry) for wording in _WORDINGS)), None)
    if found is None:
        return None
    said, rest = found.groupdict(""), entry[found.end() :]
    when = re.search(_FAILURES_TIME, rest)
    meaning, status = said.get("meaning", ""), said.get("status", "")
    if "ms" in said:
        code, interval = number(said["code"]), int(said["ms"])
        status = _value(rest, r"status='?([A-Za-z ]+)")
        reason = _value(rest, r"exit-?reason='(.*)").partition("', last-rc-change")[0]
        reason = reason.removesuffix(",").removesuffix("'")
        meaning = meaning or rest.partition("): ")[2] or RESULTS.get(code, "")
    else:
        code = _CODES.get((meaning or status).lower(), 1)
        parts = re.findall(r"(\d{1,9}(?:\.\d+)?)(ms|[dhms])", said["every"][:40])
        interval = round(sum(float(amount) * _MS[unit] for amount, unit in parts))
        reason = _reason(re.split(f" at {_FAILURES_TIME}", rest)[0], enclosed=bool(status))
    return Failure(
        said["id"],
        said["task"].replace("probe", "monitor"),
        said["node"],
        code,
        meaning,
        "" if reason == "none" else reason,
        # The line may be cut off within this word.
        "complete" if "complete".startswith(status.strip()) else status.strip(),
        interval,
        when[0] if when else "",
    )


def _value(text: str, pattern: str) -> str:
    found = re.search(pattern, text)
    return found[1] if found else ""


def _reason(text: str, *, enclosed: bool) -> str:
    """Pacemaker 2.1.2 writes `because '…'`; later releases use parentheses."""
    if because := _value(text, r"^\)? because '(.*)"):
        return because.removesuffix("'")
    return _value(text, "^: (.*)" if enclosed else r"^ \((.*)").removesuffix(")")


# The nodes, as crm_mon and `pcs status nodes` list them.

LIST = (
    r"(?P<kind>Remote|Guest)?(?P<state>Online|OFFLINE|Offline|Standby|Maintenance)"
    r"(?: with resource\(s\) running)?:(?P<names> ?\[.*|(?: [\w.@-]+)*$)"
)
ONE = (
    r"(?P<kind>Remote|Guest|Container)?Node:? (?P<names>[\w.@-]+)(?: \((?P<id>[\w-]+)\))?: "
    r"(?P<state>(?:online|OFFLINE|UNCLEAN|standby|pending|maintenance).*)"
)


def nodes(entry: str, *, remote: bool) -> list[NodeState]:
    """`remote`: whether it is below pcs's heading for remote nodes."""
    found = re.match(LIST, entry) or re.match(ONE, entry)
    if found is None:
        return []
    said = found.groupdict("")
    state = said["state"].lower()
    health = re.search(r"health is (\w+)", state)
    node = NodeState(
        "",
        online="offline" not in state and state != "unclean (pending)",
        standby="standby" in state,
        maintenance="maintenance" in state,
        pending="pending" in state,
        unclean="unclean" in state,
        type="remote" if remote or said["kind"] else "member",
        id=said.get("id", ""),
        on_fail="on-fail" in state,
        health=health[1] if health else "",
        leaving="shutting down" in state,
    )
    return [node._replace(name=name) for name in names(said["names"])]


def names(text: str) -> list[str]:
    """Those in `[ a b (2) guest@host ]`."""
    words = text.partition("]")[0].replace("[", " ").split()
    return [word.partition("@")[0] for word in words if word[0].isalnum()]


# The list of resources, with its groups, clones and bundles.

PRIMITIVE = (
    r"(?P<id>[^\W\d][\w.:-]{0,200})\s{0,80}\((?P<agent>(?:ocf|stonith|systemd|lsb|service|upstart|nagios"
    r"|heartbeat):[^()]{1,200})\)(?::|\s{1,80}(?=[A-Z])|$)"
)
CONTAINER = (
    r"(?P<kind>Resource Group|Clone Set|Master/Slave Set|Container bundle(?: set)?"
    r"|(?:[Dd]ocker|[Pp]odman|rkt) container(?: set)?): (?P<id>[\w.-]+(?::\d+)?)(?: \[(?P<child>[^]]*)\])?"
)
COPIES = r"(Started|Stopped|Masters|Slaves|Promoted|Unpromoted)(?: \(([a-z ]+)\))?: ?\[(.*)"
SOMEWHERE = "?"
"""Used as the node of a resource that is only shown as started."""
_ROLES = {
    **{one: one for one in ("Started", "Stopped", "Promoted", "Unpromoted")},
    **{one: one for one in ("Starting", "Stopping", "Promoting", "Demoting", "Migrating")},
    **dict.fromkeys(("Master", "Masters"), "Promoted"),
    **dict.fromkeys(("Slave", "Slaves"), "Unpromoted"),
}
_UNFIT = {"not installed": 5, "invalid parameter": 2}
_DEPTH_MAX = 2
_MEMBERS_MAX = 50


class _Container(NamedTuple):
    id: str
    kind: str
    child: str
    flags: frozenset[str]
    indent: int


class Resources:
    """Takes the entries one by one."""

    def __init__(self) -> None:
        self.unfit: list[Failure] = []
        self._found: list[ResourceState] = []
        self._open: list[_Container] = []
        self._empty = False

    def take(self, entry: str, indent: int, node: str) -> bool:
        """Returns whether the entry is about resources. `node`: the one below which it is listed."""
        if found := re.match(CONTAINER, entry):
            self._enter(found, indent)
        elif found := re.match(COPIES, entry):
            self._copies(_ROLES[found[1]], found[2] or "", names(found[3]))
        elif found := re.match(PRIMITIVE, entry):
            self._primitive(found, indent, node)
        return found is not None

    def all(self) -> Iterator[ResourceState]:
        """A cloned group is listed by its own name where all is well, and by its members elsewhere."""
        members: dict[str, dict[str, ResourceState]] = {}
        for one in self._found:
            if len(one.parents) > 1:
                members.setdefault(plain(one.parents[-1]), {})[plain(one.id)] = one
        for one in self._found:
            inside = [*members.get(one.id, {}).values()][:_MEMBERS_MAX]
            yield from (
                one._replace(id=m.id, agent=m.agent, around=m.around, parents=m.parents)
                for m in inside or [one]
            )

    def _enter(self, found: re.Match[str], indent: int) -> None:
        words = found["kind"]
        kind = "group" if "Group" in words else "clone" if words.endswith("Set") else "bundle"
        cloned = kind == "group" and plain(found["id"]) != found["id"]
        self._open = self._open[: _DEPTH_MAX - 1] if cloned else []
        flags = _flags(found.string[found.end() :])
        self._open.append(_Container(found["id"], kind, found["child"] or "", flags, indent))
        self._empty = True

    def _copies(self, role: str, flag: str, nodes: list[str]) -> None:
        self._open, self._empty = self._open[:1], False
        if not self._open or self._open[0].kind != "clone":
            return
        clone = self._open[0]
        for node in nodes:
            name = clone.child or clone.id
            self._add(name, "", role, () if role == "Stopped" else (node,), frozenset({flag}))
            if flag in _UNFIT:
                self.unfit.append(Failure(name, "probe", node, _UNFIT[flag], flag))

    def _primitive(self, found: re.Match[str], indent: int, node: str) -> None:
        name, rest = found["id"], found.string[found.end() :]
        while self._open and not self._empty and not _within(self._open[-1], name, indent):
            self._open.pop()
        self._empty = False
        words = names(re.sub(r"\([^()]*\)|[][]", " ", rest))
        marks = {word for word in words if word in ("FAILED", "ORPHANED", "REMOVED")}
        role = next((_ROLES[word] for word in words if word in _ROLES), "")
        if not role and "FAILED" not in marks:
            return  # The end of the line is cut off.
        nodes = [word for word in words if word not in _ROLES and word not in marks]
        nodes = nodes if "[" in rest else nodes[:1]
        nodes = [] if role == "Stopped" else nodes or [node or SOMEWHERE]
        if self._open and re.fullmatch(r"\d+", name.removeprefix(f"{self._open[0].id}-")):
            replica = self._open[0].kind == "bundle" and "pacemaker:remote" not in found["agent"]
            name = self._open[0].id if replica else name
        flags = _flags(rest) | marks
        agent = found["agent"].replace("::", ":").replace(" ", "")
        self._add(name, agent, role or "Started", tuple(nodes), flags)
        self.unfit += (
            Failure(name, "probe", "a node", _UNFIT[flag], flag) for flag in flags if flag in _UNFIT
        )

    def _add(
        self, name: str, agent: str, role: str, nodes: tuple[str, ...], own: frozenset[str]
    ) -> None:
        outer = frozenset(flag for one in self._open for flag in one.flags)
        target = next((one.partition(":")[2] for one in own if one.startswith("target-role:")), "")
        self._found.append(
            ResourceState(
                name,
                agent,
                role,
                nodes,
                "Stopped" if "disabled" in own else target,
                orphaned=bool(own & {"ORPHANED", "REMOVED"}),
                blocked="blocked" in own,
                managed=not (own | outer) & {"unmanaged", "maintenance", "blocked"},
                failed="FAILED" in own,
                ignored="failure ignored" in own,
                around=self._open[-1].kind if self._open else "",
                parents=tuple(one.id for one in self._open),
                disabled="disabled" in outer,
            )
        )


def _within(container: _Container, name: str, indent: int) -> bool:
    """Where the indentation is lost, only names tell."""
    replica = container.kind == "bundle" and name.startswith(f"{container.id}-")
    return indent > container.indent or plain(name) == container.child or replica


def _flags(text: str) -> frozenset[str]:
    return frozenset(
        flag.strip() for some in re.findall(r"\(([^()]*)\)", text) for flag in some.split(",")
    )


# The lines of a status, each whole again and without its bullet.

BULLET = r"[\s_]{0,40}(?:[*+•-]\s{1,8}|\*{1,2}(?=\w))?"
HEADING = (
    r"(?i:Cluster (?:Summary|Status)|Node List|(?:Full list of|Active|Inactive) resources"
    r"|Node Attributes|Migration summary|Failed (?:Resource |Fencing )?Actions|Fencing History"
    r"|Pending Fencing Actions|(?:Daemon|PCSD) Status|(?:Pacemaker(?: Remote)?|Corosync) Nodes"
    r"|Negative Location Constraints):"
)
NO_FENCING = r"(?:WARNING: )?[Nn]o stonith devices and stonith-enabled is not false"
COUNT = r"([\w.:-]{1,200}): migration-threshold=(\w+)"
_FIRST = (
    HEADING,
    NO_FENCING,
    COUNT,
    EVENT,
    r"Cluster name: \S+$|Stack: (?:corosync|cman|openais|classic|[Hh]eartbeat|unknown)",
    r"Current DC: |Last updated: \w{3} \w{3} |\d+ (?i:nodes?)(?: and \d+ resources?)? configured",
    r"(?:Remote|Guest)?(?:Online|OFFLINE): ?\[|\*{0,3} ?Resource management is DISABLED",
    ONE,
    PRIMITIVE,
    CONTAINER,
    BEGINS,
)
_OTHER = (
    LIST,
    COPIES,
    r"Node:? [\w.@-]+(?: \([\w-]+\))?:|Replica\[\d|Resources:$|WARNINGS?:|Tickets:|Operations:$",
    r"Last change:|Version: \d|\d+ (?i:resources?)(?: instances?)? configured|={6}|No (?:\w+ )?resources",
    r"error: (?:Resource start-up dis|Either configure|NOTE: Clusters|CIB did not)|Configuration invalid",
    r"The cluster will (?:not attempt|keep all)|Status of pacemakerd:|\S{1,200}\sprevents ",
    r"[\w.-]{1,200}: (?:(?:in)?active|failed|unknown|activating)/|[\w.-]{1,200}: O(?:n|ff)line$",
    r"[\w#.:-]{1,200}\s{1,80}: |\(\d+\) \w+:",
)
_AGENT = r"\((?:ocf|stonith|systemd|lsb|service):"
_WRAPPED = (
    r".{0,300}\b(?:call|status|exit-?reason|last-rc-change|queued|exec|completed|last-failed|origin"
    r"|fail-count|last-failure)=|.{0,200}(?:\d\d:\d\d:\d\d \d{4}(?:'| after |$)|(?:with|WITHOUT) quorum$)"
    r"|(?:Started|Stopped|FAILED|Master|Slave|Promoted|Unpromoted)\b|[\w. -]{0,300}\]$|[\w().-]{1,64}$"
)


def _any(*patterns: str) -> str:
    return "(?:" + re.sub(r"\(\?P<\w+>", "(?:", "|".join(patterns)) + ")"


FIRST = BULLET + _any(*_FIRST)
FURTHER = BULLET + _any(*_OTHER, _WRAPPED, _AGENT)
_ENTRY = _any(*_FIRST, *_OTHER)


class Entry(NamedTuple):
    text: str
    indent: int


def entries(text: str) -> Iterator[Entry]:
    """A line that begins no entry continues the one before it."""
    last = None
    for line in re.sub(rf"\n[ \t]{{0,80}}(?={_AGENT})", " ", text).splitlines():
        line = line[:LINE_MAX].expandtabs()
        bullet = re.match(BULLET, line)
        indent = bullet.end() if bullet else 0
        words = " ".join(line[indent:].split())
        if last and words.strip(".…[] ") and not re.match(_ENTRY, words):
            last = last._replace(text=f"{last.text} {words}"[:LINE_MAX])
            continue
        if last:
            yield last
        last = Entry(words, indent) if words else None
    if last:
        yield last
