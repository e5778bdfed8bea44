"""Reads the pasted output of `systemctl status`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.bundle.world import ip_addr_to_json
from hadoctor.collect.pasted.crm_mon import NO_LOG_LINE
from hadoctor.collect.pasted.part import Part, PartData, Reader
from hadoctor.collect.pasted.readers.corosync import has_omissions, read_tool_errors
from hadoctor.collect.probe.applications import read_proc_drbd
from hadoctor.collect.probe.fencing import WHY_BLANK, WHY_UNREADABLE, read_sbd_dump, read_sbd_slots
from hadoctor.collect.probe.files import read_ha_status
from hadoctor.collect.probe.systemd import UNMET_SETTING, lines_to_quote, read_service
from hadoctor.command import sh
from hadoctor.facts import interfaces
from hadoctor.facts.node.applications import DRBD_CLIENT, Drbd, DrbdPeer, DrbdResource
from hadoctor.facts.node.cluster import Attribute, ClusterState
from hadoctor.facts.node.fencing import SbdDisk, SbdDisks, SbdSlots
from hadoctor.facts.node.files import HaStatus
from hadoctor.facts.node.membership import Quorate
from hadoctor.facts.node.network import SomeInterfaces
from hadoctor.facts.node.services import Daemons, Service
from hadoctor.source import Source

_DRBD_NAME = r"\s{0,40}[\w.-]{1,128} (?:node-id:\d{1,3} )?"
_LOCAL_AND_PEER = r"\s{1,40}(\w{1,20})/(\w{1,20})"
_OVERVIEW = r"\s{0,40}\d{1,5}:([\w.-]{1,128})(?:/\d{1,5})?\s{1,40}(\w{1,20})" + 2 * _LOCAL_AND_PEER
"""A line of `drbd-overview`. Its groups are the resource, the connection state, the local and the peer's
role, and the local and the peer's disk state."""


def _read_drbd(part: Part) -> Iterator[PartData]:
    overview = (
        DrbdResource(
            match[1], match[3], (match[5],), (DrbdPeer("", match[2], match[4], (match[6],)),)
        )
        for line in part.text.splitlines()
        if (match := re.match(_OVERVIEW, line))
    )
    # Before DRBD 8.3, /proc/drbd labels the roles `st:` (state) instead of `ro:`.
    minors = read_proc_drbd(part.text.replace(" st:", " ro:")).resources
    if resources := (*minors, *overview, *_parse_drbdadm_status(part.text)):
        yield PartData(facts={Drbd: Drbd(resources)})


def _parse_drbdadm_status(text: str) -> Iterator[DrbdResource]:
    """Yields the resources in the output of `drbdadm status`.

    The indentation may be lost, so a resource is told from a peer by its `disk:` field."""
    blocks: list[tuple[str, list[str]]] = []
    for line in text.splitlines():
        if re.match(f"{_DRBD_NAME}(?:role|connection):", line):
            blocks.append((line.split()[0], []))
        if blocks:
            blocks[-1][1].extend(line.split())
    resources: list[tuple[DrbdResource, list[DrbdPeer], list[str]]] = []
    for name, words in blocks:
        role = "".join(_values(words, "role")[:1])
        if disks := _values(words, "disk"):
            resources.append((DrbdResource(name, role, disks), [], words))
        elif resources:
            syncing = [value for value in _values(words, "replication") if value.startswith("Sync")]
            state = (*syncing, *_values(words, "connection"), "Connected")[0]
            peer = "" if name == "peer" else name
            resources[-1][1].append(DrbdPeer(peer, state, role, _values(words, "peer-disk")))
    for resource, peers, words in resources:
        # On a terminal, drbdadm omits `client:`, and only its colour shows that a node is diskless on
        # purpose. A diskless node with at least two peers is then taken for such a client.
        client = "client:yes" in words or (len(peers) > 1 and "client:no" not in words)
        disks = tuple(
            DRBD_CLIENT if client and disk == "Diskless" else disk for disk in resource.disks
        )
        yield resource._replace(disks=disks, peers=tuple(peers))


def _values(words: list[str], key: str) -> tuple[str, ...]:
    return tuple(word.partition(":")[2] for word in words if word.startswith(f"{key}:"))


DRBD_READERS = (
    Reader(
        "the state of DRBD",
        rf"{_DRBD_NAME}role:(?:Primary|Secondary)"
        rf"|\s{{0,40}}(?:\d{{1,5}}: cs:\w|version: [89]\.\S{{1,20}} \(api:)"
        rf"|(?=.{{0,200}}(?:Primary|Secondary)/){_OVERVIEW}",
        rf"{_DRBD_NAME}connection:|\s{{0,40}}(?:(?:volume|disk|peer-disk|replication|ns|open|blocked"
        r"|write-ordering|congested|size|received|srcversion|GIT-hash|finish):|\[[=>.]{5})",
        _read_drbd,
        r"drbd(?:adm|setup) status|cat /proc/drbd|drbd-overview",
    ),
)


_HANA_ROLES = r"(?<!\S)\d:[A-Z]:\S*"
"""The value of the `roles` attribute, such as `4:P:master1:master:worker:master`."""
_HANA_ROW = r"\s{0,40}([\w.-]{1,64})\s{1,80}(?:PROMOTED|DEMOTED|UNDEFINED|WAITING\w{0,8})\b"
"""The beginning of a node's row: its name and the state of its clone instance."""
_HANA_HEADER = r"(?:[\w-]{1,30} +){0,20}(?:clone_state|sync_state|srHook)(?: +[\w-]{1,30}){1,20}$"
"""The header of a table, or a piece of it if the terminal has wrapped it."""


def _read_hana_attributes(part: Part) -> Iterator[PartData]:
    """Reads the roles of the nodes, and a failed replication. Empty cells shift the columns once blanks are
    lost, and rows may be wrapped, so a value is found by its form."""
    found, with_roles, node = [], set(), ""
    for line in part.text.splitlines():
        if row := re.match(_HANA_ROW, line):
            node = row[1]
        elif not line.strip("- ") or (node in with_roles and re.search(_HANA_ROLES, line)):
            # The table has ended, or this is the row of a node without a clone state.
            node = ""
        if (roles := re.search(_HANA_ROLES, line)) and (node or line[: roles.start()].strip()):
            found.append(Attribute(node or line.split()[0], "hana_roles", roles[0]))
            with_roles.add(node)
        if "SFAIL" in line:
            found.append(Attribute(node, "hana_sync_state", "SFAIL"))
    # The table of the sites repeats SFAIL without naming a node. That entry is dropped if a node has SFAIL
    # too.
    on_node = any(attribute.node and attribute.value == "SFAIL" for attribute in found)
    attributes = tuple(dict.fromkeys(entry for entry in found if entry.node or not on_node))
    if attributes:
        unshown = ("configuration", "dc", "nodes", "resources")
        yield PartData(
            facts={ClusterState: ClusterState("", attributes=attributes, missing_parts=unshown)}
        )


HANA_READERS = (
    Reader(
        "SAPHanaSR-showAttr",
        rf"Global +cib-(?:time|update)|Hosts? +clone_state\b|{_HANA_HEADER}|{_HANA_ROW}",
        rf"-{{8}}|global |(?:Resource|Sites?) +[a-z]|(?:msl|mst|cln|rsc)_"
        rf"|{NO_LOG_LINE}.{{0,300}}(?:{_HANA_ROLES}"
        r"|\b(?:PRIM|SOK|SFAIL|PROMOTED|DEMOTED|UNDEFINED|offline)\b)",
        _read_hana_attributes,
        r"(?:\S*/)?SAPHanaSR-showAttr",
    ),
)


_IP_COMMAND = r"(?:\S{0,40}/)?ip (?:-\w+ ){0,4}a(?:d|dd|ddr|ddress)?\b"
_UNFILTERED_IP_COMMAND = re.compile(
    r"(?:(?:\S{0,40}/)?ip (?:-[cd] )?a\w*(?: (?:s|sh|show|l|ls|list))? *)?"
)


def _read_ip_addr(part: Part) -> Iterator[PartData]:
    text = "\n".join(line.strip() for line in part.text.splitlines())
    parsed = interfaces.read_interfaces(Source("ip addr", (ip_addr_to_json(text) or "").encode()))
    if not isinstance(parsed, interfaces.Interfaces):
        return
    # Unlike `Interfaces`, this fact may be incomplete, so it does not prove that the host lacks an address.
    yield PartData(facts={SomeInterfaces: SomeInterfaces(parsed.interfaces)})
    # The rules treat an address that is on no interface as one that the host lacks, so only complete output
    # is passed on.
    numbers = [interface.number for interface in parsed.interfaces]
    # Complete output begins with the interfaces 1 and 2, and its last interface is not cut off.
    has_start = numbers[:2] == [1, 2] and any(
        not address.literal.loopback for address in parsed.addresses
    )
    has_end = re.findall(r"(?m)^(?:\d+:|inet|link/|valid_lft)", text)[-1] in ("valid_lft", "link/")
    # People replace addresses that they do not want to show. Fewer addresses than `inet` lines are then
    # parsed.
    readable = len(parsed.addresses) == len(re.findall(r"(?m)^inet6? ", text))
    filtered = not _UNFILTERED_IP_COMMAND.fullmatch(part.command) or "link/" not in text
    if has_start and has_end and readable and not filtered and not has_omissions(part):
        yield PartData(outputs={"ip addr": text})


IP_READERS = (
    Reader(
        "ip addr",
        r"\s{0,40}\d{1,10}: [^\s:]{1,40}: <[A-Z_,-]{0,200}> mtu ",
        r"\s{0,40}(?:link/\w|inet6? |valid_lft |altname |(?:group|qlen|default) \w+)",
        _read_ip_addr,
        _IP_COMMAND,
    ),
)


def _read_ha_manager(part: Part) -> Iterator[PartData]:
    yield from read_tool_errors(part)
    if any(status := read_ha_status(part.text)):
        yield PartData(facts={HaStatus: status})
    if match := re.search(r"quorum No quorum on node '([\w.-]{1,64})'", part.text):
        yield PartData(match[1], facts={Quorate: Quorate(False, "ha-manager status", match[0])})


PROXMOX_READERS = (
    Reader(
        "ha-manager status",
        r"\s{0,40}(?:quorum (?:OK\s*$|No quorum on node)|service (?:vm|ct):\d{1,10} \("
        r"|(?:lrm|master) [\w.-]{1,64} \((?:active|idle|old timestamp|wait_for|lost_|maintenance|unable))",
        r"\s{0,40}(?:lrm |master |fencing )",
        _read_ha_manager,
        r"ha-manager status",
    ),
)


_NODE = r"\s{1,40}[\w.-]{1,63}"
_SLOT = rf"\d{{1,3}}{_NODE}\s{{1,40}}(?:clear|reset|off|exit|test|crashdump)(?:{_NODE})?\s*$"
_SBD_COMMAND = r"(?:\S{0,40}/)?sbd .{0,600}\b"


def _sbd_device(part: Part) -> str:
    """Returns the device in an sbd command, or a placeholder."""
    match = re.search(r"-d ?['\"]?(/[^\s'\";]+)", part.command)
    return match[1] if match else "DISK"


def _read_sbd_dump(part: Part) -> Iterator[PartData]:
    text = "\n".join(" ".join(line.split()) for line in part.text.splitlines())
    # The split gives the text before the first heading, and then each device followed by its header.
    before, *sections = re.split(r"(?m)^==Dumping header on disk (\S+)", text)
    disks = {}
    for path, header in zip(
        (_sbd_device(part), *sections[::2]), (before, *sections[1::2]), strict=True
    ):
        disk = read_sbd_dump(path, header)
        if all(disk.timeouts.values()):
            disks[path] = disk
    for path in re.findall(r"(?m)^==Header on disk (\S+) NOT dumped", text):
        disks[path] = SbdDisk(path, WHY_BLANK, blank=True)
    for path in re.findall(r"(?m)^== disk (\S+) unreadable", text):
        disks[path] = SbdDisk(path, WHY_UNREADABLE)
    if disks:
        yield PartData(facts={SbdDisks: SbdDisks(tuple(disks.values()))})


def _read_sbd_list(part: Part) -> Iterator[PartData]:
    yield from _read_sbd_dump(part)
    rows = (line.split() for line in part.text.splitlines() if re.match(_SLOT, line.strip()))
    # `read_sbd_slots` needs four fields with tabs between them. The last one, the sender, may be missing.
    if slots := read_sbd_slots("\n".join("\t".join([*row, ""][:4]) for row in rows)):
        yield PartData(facts={SbdSlots: SbdSlots((SbdDisk(_sbd_device(part), slots=slots),))})


SBD_READERS = (
    Reader(
        "sbd dump",
        r"\s{0,40}(?:==Dumping header on disk |==Header on disk |== disk \S{1,300} unreadable"
        r"|Header version\s{1,40}:|Timeout \((?:watchdog|allocate|loop|msgwait)\))",
        r"\s{0,40}(?:(?:UUID|Number of slots|Sector size)\s{1,40}:|sbd failed; )",
        _read_sbd_dump,
        f"{_SBD_COMMAND}dump",
    ),
    Reader(
        "sbd list",
        rf"\s{{0,40}}{_SLOT}",
        r"\s{0,40}sbd failed; ",
        _read_sbd_list,
        f"{_SBD_COMMAND}list",
    ),
)


_UNIT_HEADING = r"[ \t]{0,40}(?:[^\w\s]{1,3} |x )?([\w@:.-]{1,200})\.service(?: - .*| *$)"
_JOURNAL_LINE = (
    r" {0,40}(?:\w{2,5}\.? {1,2}\d\d?|\d{4}-\d\d-\d\d)[ T]\d\d:\d\d:\d\d\S{0,20} (\S+) \S+: "
)
_PROPERTIES = {
    "LoadState": r"Loaded: ([\w-]+)",
    "UnitFileState": r"Loaded: (?:loaded \([^;\n]{1,300}; |(?=masked))([\w-]+)",
    "ActiveState": r"Active: (\w+)",
    "SubState": r"Active: \w+ \(([\w-]+)\)",
    "Result": r"Active: .{0,60}\(Result: ([\w-]+)\)",
    "ExecMainStatus": r"(?:Main PID: \S+|Process: \S+ ExecStart=.{0,300}) \(code=exited, status=(\d{1,3})",
}
_UNMET_CONDITION = r"(?m)^ ?(?:Condition|Assert): start (?:condition|assertion) (?:failed|unmet)"
_KILLED = r"(?m)^Main PID: \S+ \(code=(?:killed|dumped), signal=(\w{1,10})"


def _read_systemctl_status(part: Part) -> Iterator[PartData]:
    in_command = re.search(r"status (?:-\S+ )*(\w[\w@:-]*)|service (\S+) status", part.command)
    # The split gives the text before the first heading, and then each unit's name followed by its text.
    before, *sections = re.split(f"(?m)^{_UNIT_HEADING}", part.text)
    # If the first heading is cut off, the `Loaded:` line or the command names the unit.
    loaded = re.search(r"/([\w@:.-]{1,200})\.service;", before)
    first_unit = loaded[1] if loaded else (in_command[1] or in_command[2]) if in_command else ""
    for name, text in zip((first_unit, *sections[::2]), (before, *sections[1::2]), strict=True):
        logged = [match for line in text.splitlines() if (match := re.match(_JOURNAL_LINE, line))]
        for match in logged:
            yield PartData(match[1], log=f"{match.string.strip()}\n")
        unit = _parse_service(name, text, [match.string.strip() for match in logged])
        if name and unit.active_state:
            node = logged[0][1] if logged and not part.node else ""
            yield PartData(node, facts={Daemons: Daemons(units=(unit,))})


def _parse_service(name: str, text: str, logged: list[str]) -> Service:
    """Parses the status of one unit. `logged` has the journal lines that are printed below it."""
    text = "\n".join(" ".join(line.split()) for line in text.splitlines())
    matches = {key: re.search(f"(?m)^{pattern}", text) for key, pattern in _PROPERTIES.items()}
    unit = read_service(name, {key: match[1] for key, match in matches.items() if match})
    service_lines = [line for line in logged if " systemd[" not in line]
    return unit._replace(
        origin=sh("systemctl status -- {}", name),
        unmet_condition=re.search(_UNMET_CONDITION, text) is not None,
        unmet_setting=unmet[1] if (unmet := UNMET_SETTING.search(text)) else "",
        signal=killed[1] if unit.result and (killed := re.search(_KILLED, text)) else "",
        # Pacemaker exits with 100 after a fatal error, which systemd takes for a success.
        last_lines=lines_to_quote(service_lines) if unit.result or unit.exited_fatally else (),
    )


SYSTEMD_READERS = (
    Reader(
        "systemctl status",
        rf"{_UNIT_HEADING}|\s{{0,40}}Loaded: (?:loaded|masked|bad-setting) \(",
        r"\s{0,40}(?:(?:Loaded|Active|Docs|Process|Main PID|Tasks|Memory|Mem peak|CPU|CGroup|Drop-In"
        r"|Condition|Status|Invocation|Duration|TriggeredBy|Cntrl PID|Control|IO|IP): |man:|https?://\S+$"
        rf"|[├└│]|[|`]-|Condition\w+=|Hint: Some lines|Warning: )|{_JOURNAL_LINE}",
        _read_systemctl_status,
        r"systemctl (?:-\S+ ){0,4}status\b|service \S+ status",
    ),
)
