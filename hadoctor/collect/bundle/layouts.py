"""Finds the nodes in a bundle, and passes each to the reader for the tool that has collected it.

Bundles are recognised by the files in them, because people rename the archives."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from itertools import chain, groupby, islice
from operator import itemgetter
from posixpath import split

from hadoctor.collect.bundle.tree import (
    CONF_FILE,
    COROSYNC_LOG,
    PACEMAKER_LOG,
    BundleFile,
    CollectedNode,
    FileTree,
    command_name,
    condense_log,
    is_cleaned,
    output_names,
    repair_cleaned_report,
    sections,
)
from hadoctor.collect.inputs.archive import UnpackError
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.probe.file_history import SCHEDULER_INPUTS
from hadoctor.collect.probe.gather import BundledCommand, declared
from hadoctor.collect.probe.query import field_value
from hadoctor.facts.logs.records import infer_zone, stated_zone, wall_time

CLUSTER_REPORT_MARKERS = ("sysstats.txt", "RUNNING", "STOPPED")
"""Files that exist only in the folder of a node."""
CLUSTER_REPORT_FILES = (
    r"RUNNING|STOPPED|\.env|sbd|cib\.xml(?:\.live)?|corosync\.(?:conf|dump|quorum)",
    r"(?:analysis|description|sysstats|sysinfo|crm_mon|sbd|time)\.txt",
    r"(?:corosync_status|quorum_qdevice_qnetd)\.txt",
)
_JOURNALS = ("journal.log", "messages.extract.txt", "syslog.extract.txt", "messages", "ha-log.txt")
CLUSTER_REPORT_LOGS = (
    r"(?:pacemaker|corosync)\.log(?:\.extract\.txt)?",
    *map(re.escape, _JOURNALS),
)
_NODE_PATH_BY_FILE = {
    "cib.xml": "var/lib/pacemaker/cib/cib.xml",
    "sbd": "etc/sysconfig/sbd",
    "pacemaker.log": PACEMAKER_LOG,
    "pacemaker.log.extract.txt": PACEMAKER_LOG,
    "corosync.log": COROSYNC_LOG,
    "corosync.log.extract.txt": COROSYNC_LOG,
}
_COMMAND_BY_FILE = {
    "corosync.dump": "corosync-cmapctl",
    "corosync.quorum": "corosync-quorumtool_-s_-i",
    "cib.xml.live": "cibadmin_-Q",
    "sysinfo.txt": "sysinfo",
    "sbd.txt": "sbd_dump_list",
    "crm_mon.txt": "crm_mon",
}
_COMMAND_HEADINGS = (
    ("sysstats.txt", r'##### [Rr]un "([^"\n]+)".*'),
    ("sysstats.txt", r"\++ (.+)"),
    ("corosync_status.txt", r"# (.+)"),
    ("quorum_qdevice_qnetd.txt", r"##### (\w+ status) #####"),
)
"""The files that hold the output of several commands, each with a pattern for the line that names a
command."""


def read_cluster_report(tree: FileTree, folder: str) -> CollectedNode:
    """Reads the data of one node from a crm report or crm_report. `folder` is the node's folder in
    `tree`."""

    def text(name: str) -> str:
        return tree.text(f"{folder}/{name}")

    outputs = {
        command: output for name, command in _COMMAND_BY_FILE.items() if (output := text(name))
    }
    for name, heading in _COMMAND_HEADINGS:
        outputs.update((command_name(title), body) for title, body in sections(text(name), heading))
    # Only Pacemaker's crm_report writes `.env` and records `uname -n`.
    is_crmsh = not tree.get(".env") and "uname_-n" not in outputs
    # On a running node, a CIB with a status section is the live one.
    if not tree.get(f"{folder}/STOPPED") and "<node_state" in text("cib.xml"):
        outputs.setdefault("cibadmin_-Q", text("cib.xml"))
    copies = ((path, tree.get(f"{folder}/{name}")) for name, path in _NODE_PATH_BY_FILE.items())
    files = {path: BundleFile(file.data) for path, file in copies if file and file.data}
    # The scheduler's inputs get their paths on the node. `[1:]` drops the leading slash.
    inputs = tree.below(f"{folder}/pengine").files
    files.update((f"{SCHEDULER_INPUTS[1:]}/{name}", file) for name, file in inputs.items())
    if (
        conf := _restore_linked_file(tree, folder, "corosync.conf")
        if is_crmsh
        else text("corosync.conf")
    ):
        files[CONF_FILE] = BundleFile(conf.encode())
    if is_crmsh:
        outputs["sysinfo"] = _restore_linked_file(tree, folder, "sysinfo.txt")
        outputs["crm_mon"] = _restore_linked_file(tree, folder, "crm_mon.txt")
    # Takes the first log that has lines of corosync, as `max` returns the first of equal items.
    journal = max(map(text, _JOURNALS), key=lambda log: "corosync[" in log)
    return CollectedNode(
        (outputs.get("uname_-n") or outputs.get("hostname") or folder).strip(),
        "crm report" if is_crmsh else "crm_report",
        *_collection_time_and_zone(tree, folder, journal),
        FileTree(files),
        outputs,
        journal,
    )


def _collection_time_and_zone(tree: FileTree, folder: str, journal: str) -> tuple[float, int]:
    """Returns when the node's data was collected, and the node's time zone in seconds east of UTC.

    The modification times of files are the last resort, because copying changes them."""
    dates = (
        field_value(tree.text(f"{folder}/corosync.quorum"), "Date"),
        field_value(tree.text(f"{folder}/time.txt"), "Time"),
        field_value(tree.text(f"{folder}/crm_mon.txt"), "Last updated"),
        field_value(tree.text("description.txt"), "Date"),
    )
    local_time = next(filter(None, map(wall_time, dates)), None)
    file = tree.get(f"{folder}/sysstats.txt")
    modified = file.stat.modified if file and file.stat else 0
    match = re.search(r"LOG_END=(\d{10})\b", tree.text(".env"))
    # crm_report's `.env` has the end of the reported period, in seconds since the epoch.
    end = int(match[1]) if match else 0
    zone = stated_zone("", journal)
    if zone is None:
        zone = infer_zone(local_time, modified, end) if local_time else _uptime_zone(file, modified)
    return (local_time - zone if local_time else end or modified), zone


def _uptime_zone(sysstats: BundleFile | None, modified: float) -> int:
    """Returns the time zone by comparing the time of day that `uptime` printed in sysstats.txt with
    the modification time of that file. This is for a stopped node, whose other outputs have no
    date."""
    match = sysstats and re.search(rb" (\d\d):(\d\d):\d\d +up ", sysstats.data)
    if not match:
        return 0
    # Without a date, the difference is only known modulo one day (86400 s). It is taken to be between -11 h
    # (39600 s) and +13 h.
    ahead = (int(match[1]) * 3600 + int(match[2]) * 60 - modified + 39600) % 86400 - 39600
    return infer_zone(modified + ahead, modified)


def _restore_linked_file(tree: FileTree, folder: str, name: str) -> str:
    """Returns a node's own version of a file in a crm report, or an empty string if it cannot be restored.

    crmsh replaces files with links to the first node's file even if they differ. The differences are in
    analysis.txt."""
    path = f"{folder}/{name}"
    text = tree.text(path)
    # A report with a single node folder has no other node's file that the link could point to.
    if (
        not tree.files.get(path, BundleFile()).link
        # This counts the folders at the top of the report.
        or sum(map(bool, map(tree.names, tree.names("")))) == 1
    ):
        return text
    analysis = tree.text("analysis.txt")
    if f"Diff {name}" not in analysis:
        return ""
    for title, diff in sections(analysis, r"\+\+\+ (.*)"):
        if title.partition("\t")[0].strip('"').endswith(f"/{path}"):
            return _apply_diff(text, diff)
    # analysis.txt says "PATH does not exist" if the node lacked the file.
    return "" if f"/{path} does" in analysis else text


def _apply_diff(text: str, diff: str) -> str:
    """Applies a unified diff that ignores white space. Returns an empty string if the diff does not fit."""
    old, new, position = text.splitlines(), [], 0
    for line in diff.splitlines():
        if hunk := re.match(r"@@ -(\d{1,9})", line):
            start = max(position, int(hunk[1]) - 1)
            new += old[position:start]
            position = start
        elif line.startswith("--- ") or not line.startswith((" ", "+", "-", "\\")):
            break
        elif line[0] == "+":
            new.append(line[1:])
        elif line[0] != "\\":
            if position >= len(old) or old[position].split() != line[1:].split():
                return ""
            if line[0] == " ":
                new.append(old[position])
            position += 1
    return "\n".join([*new, *old[position:], ""])


_OUTPUT_PREFIXES = (
    "corosync-cmapctl_ date df_ dpkg_-l hostname ip_-[d46s] ip_route ip_rule"
    " ip_addr ip6?tables_ mount_ nft_ pcs_stonith_history ps_auxw ps_axo_flags"
    " sh_-c_rpm systemctl_show_s systemctl_list-unit-files timedatectl uname_"
).split()
"""Patterns for the start of the names of the command outputs that this package reads itself."""
# Each module of probes declares in `READS` what it reads on a node. The paths among these entries, and the
# commands whose output bundles contain (`BundledCommand`), must be kept from a sos report.
_READS = declared("READS")
_RECORDED_OUTPUTS = [
    name for read in _READS if isinstance(read, BundledCommand) for name in output_names(read)
]
SOS_FILES = (
    rf"sos_commands/\w+/(?:{'|'.join(_OUTPUT_PREFIXES + _RECORDED_OUTPUTS)})[^/]*",
    r"lib|version\.txt|proc/(?:self|net|meminfo|(?:\w+/)?net/ip6?_tables_names)",
    *(read[1:] for read in _READS if isinstance(read, str) and read.startswith("/")),
)
SOS_LOGS = (
    r"journalctl_--no-pager(?:_--catalog)?(?:_--boot(?:_-1)?|_--since[^/]*)?(?:\.tailed)?",
    r"var/log/(?:messages|syslog)",
    r"var\.log\.[\w.]*(?:messages|syslog|pacemaker\.log|corosync\.log)\.tailed",
)
SOS_CLUSTER_REPORT = "sos_commands/pacemaker/crm_report"
_ALTERNATIVE_LOG_PATHS = {
    PACEMAKER_LOG: "var/log/pacemaker.log",
    COROSYNC_LOG: "var/log/corosync/corosync.log",
}


def read_sos(tree: FileTree, archive_and_folder: str) -> CollectedNode:
    """Reads the node in a sos report. Its names show whether `sos clean` has processed it."""
    outputs = {
        path.partition("/")[2]: tree.text(f"sos_commands/{path}")
        for path in tree.below("sos_commands").paths
        if path.count("/") == 1
    }
    report = tree.below(SOS_CLUSTER_REPORT)
    # sos runs crm_report, whose first non-empty folder is this node's. It fills in what sos itself lacks.
    cluster_report = read_cluster_report(report, next(filter(report.names, report.names("")), ""))
    version = tree.get("version.txt")
    version_stat = version.stat if version else None
    # Someone who unpacks and repacks a report becomes the owner of all files.
    has_original_owners = version_stat is not None and version_stat.owner == "root"
    files = {
        path: file if has_original_owners else file._replace(stat=None)
        for path, file in tree.files.items()
    }
    moved = {
        usual: file
        for usual, alternative in _ALTERNATIVE_LOG_PATHS.items()
        if (file := tree.get(alternative))
    }
    journal = _best_system_log(tree, outputs) or cluster_report.journal
    status = outputs.get("timedatectl", "")
    utc = wall_time(outputs.get("date_--utc", "")) or wall_time(
        field_value(status, "Universal time")
    )
    collected_at = (
        utc or cluster_report.collected_at or (version_stat.modified if version_stat else 0)
    )
    zone = stated_zone(status, journal)
    if zone is None:
        zone = infer_zone(wall_time(outputs.get("date", "")), collected_at) or cluster_report.zone
    names = (
        tree.text("proc/sys/kernel/hostname"),
        outputs.get("hostname", ""),
        cluster_report.name,
    )
    node = CollectedNode(
        next(filter(None, names), tree.text("etc/hostname")).strip(),
        "sos report",
        collected_at,
        zone,
        FileTree({**cluster_report.files.files, **moved, **files}),
        {**cluster_report.outputs, **outputs},
        journal,
    )
    return repair_cleaned_report(node) if is_cleaned(node, archive_and_folder) else node


def _best_system_log(tree: FileTree, outputs: dict[str, str]) -> str:
    """Returns the journal or system log that has the most lines of corosync."""
    journals = {name: text for name, text in outputs.items() if name.startswith("journalctl")}
    # In reverse order, the previous boot (`--boot_-1`) comes before the current one.
    boots = sorted((name for name in journals if "--boot" in name), reverse=True)
    candidates = (
        *journals.values(),
        "\n".join(journals[name] for name in boots),
        tree.text("var/log/messages"),
        tree.text("var/log/syslog"),
    )
    # The journal is not always the best: if it is not stored on disk, it begins at the last boot, and so
    # lacks the time before the node was fenced.
    return max(candidates, key=lambda text: (text.count("corosync["), len(text)))


SUPPORTCONFIG_MARKER = "basic-environment.txt"
_TOPICS = (
    "basic-environment basic-health-check ha network net ntp systemd rpm sysconfig memory fs-diskio"
    " env drbd"
).split()
SUPPORTCONFIG_FILES = (rf"(?:{'|'.join(_TOPICS)})\.txt",)
SUPPORTCONFIG_LOGS = (r"messages\.txt",)
_SECTION_START = b"#==[ "
_LOG_SECTION = re.compile(rb"#==\[ (?:Log|.*\n# (?:/var/log/|\S*journalctl ))")


def condense_topic_file(content: Iterable[bytes], alterations: set[Alteration]) -> Iterator[bytes]:
    """Yields the content of a supportconfig file with its logs condensed; `supportconfig -l` includes them
    in full. What was undone in them is added to `alterations`."""
    for _, numbered in groupby(_number_sections(content), itemgetter(0)):
        pieces = map(itemgetter(1), numbered)
        # The second line of a section names its file or command, and may be in the second piece.
        start = b"".join(islice(pieces, 2))
        if _LOG_SECTION.match(start) and start.count(b"\n") > 1:
            heading, title, log = start.split(b"\n", 2)
            yield b"\n".join((heading, title, condense_log(chain([log], pieces), alterations)))
        else:
            yield from chain([start], pieces)


def _number_sections(content: Iterable[bytes]) -> Iterator[tuple[int, bytes]]:
    """Yields the content in pieces that end with a whole line, each with the number of its section."""
    number, partial_line = 0, b""
    for chunk in content:
        data = partial_line + chunk
        end = data.rfind(b"\n") + 1 or len(data)
        # The newline in front lets a section start at the first byte of the chunk. It is removed again
        # below, as is the newline that is added to the last piece.
        (continued, *new_sections), partial_line = (
            (b"\n" + data[:end]).split(b"\n" + _SECTION_START),
            data[end:],
        )
        pieces = [
            (continued + b"\n")[1:],
            *(_SECTION_START + section + b"\n" for section in new_sections),
        ]
        pieces[-1] = pieces[-1][:-1]
        yield from enumerate(pieces, number)
        number += len(new_sections)
    yield number, partial_line


def read_supportconfig(tree: FileTree) -> CollectedNode:
    files: dict[str, BundleFile] = {}
    outputs: dict[str, str] = {}
    for topic in _TOPICS:
        for kind, section in sections(tree.text(f"{topic}.txt"), r"#==\[ (\w+) .*"):
            title, _, body = section.removeprefix("# ").partition("\n")
            path, _, remark = title.partition(" - ")
            body = body.rstrip("\n") + "\n"
            if kind == "Command" and not body.startswith("ERROR: Command not found"):
                outputs.setdefault(command_name(title), body)
            elif kind in ("Configuration", "Log") and "not found" not in remark:
                files.setdefault(path.lstrip("/"), BundleFile(body.encode()))
    for name, value in re.findall(r"(?m)^(net\.\S+) = (.*)", outputs.get("sysctl_-a", "")):
        # A sysctl's name has dots where its path has slashes, and the other way round (as in the VLAN
        # `eth0.5`).
        files[f"proc/sys/{name.translate(str.maketrans('./', '/.'))}"] = BundleFile(value.encode())
    journal = tree.text("messages.txt")
    status = outputs.get("timedatectl") or outputs.get("timedatectl_--no-pager_status", "")
    zone = stated_zone(status, journal) or 0
    local_time = wall_time(outputs.get("date", "")) or wall_time(field_value(status, "Local time"))
    name = "".join(outputs.get("uname_-a", "").split()[1:2]) or outputs.get("hostname", "").strip()
    return CollectedNode(
        name,
        "supportconfig",
        local_time - zone if local_time else 0,
        zone,
        FileTree(files),
        outputs,
        journal,
    )


FILE_PATTERNS = (*SOS_FILES, *CLUSTER_REPORT_FILES, *SUPPORTCONFIG_FILES)
LOG_PATTERNS = (*SOS_LOGS, *CLUSTER_REPORT_LOGS, *SUPPORTCONFIG_LOGS)
"""Patterns for the ends of the paths of the files and logs that are read from a bundle."""
NODES_MAX = 128
SAME_STATE_SECONDS = 900
"""Seconds within which two bundles are taken to show the same state."""


def find_nodes(tree: FileTree, path: str) -> Iterator[CollectedNode]:
    """Yields the data of each node in the tree. `path` is where the tree was read from."""
    sos_folders, supportconfig_folders, report_folders = set(), set(), set()
    for name in tree.paths:
        top, within_sos, _ = f"/{name}".partition("/sos_commands/")
        folder, base = split(name)
        if within_sos:
            sos_folders.add(top[1:])
        elif base == SUPPORTCONFIG_MARKER:
            supportconfig_folders.add(folder)
        elif base in CLUSTER_REPORT_MARKERS:
            report_folders.add(folder)
    if len(sos_folders) + len(supportconfig_folders) + len(report_folders) > NODES_MAX:
        raise UnpackError(f"contains more than {NODES_MAX} nodes")
    yield from (read_sos(tree.below(top), f"{split(path)[1]}/{top}") for top in sorted(sos_folders))
    supportconfigs = {
        top: read_supportconfig(tree.below(top)) for top in sorted(supportconfig_folders)
    }
    yield from supportconfigs.values()
    for top, name in map(split, sorted(report_folders)):
        node = read_cluster_report(tree.below(top), name)
        # supportconfig includes any crm report of the last 30 days, so the report is only used if both were
        # collected at about the same time.
        enclosing = supportconfigs.get(split(top)[0])
        if (
            enclosing is None
            or abs(enclosing.collected_at - node.collected_at) <= SAME_STATE_SECONDS
        ):
            yield node
