"""Reads a node from a crm report (formerly hb_report), or from Pacemaker's crm_report, which pcs and sos
run. Both have a folder for each node."""

from __future__ import annotations

import re

from hadoctor.collect.bundle.collected_node import (
    CONF_FILE,
    COROSYNC_LOG,
    PACEMAKER_LOG,
    CollectedNode,
    command_name,
    sections,
)
from hadoctor.collect.bundle.tree import BundleFile, FileTree
from hadoctor.collect.probe.commands import field_value
from hadoctor.collect.probe.tasks.cib_backups import SCHEDULER_INPUTS
from hadoctor.facts.logs.denials import AUDIT_LOG
from hadoctor.facts.logs.timestamps import infer_zone, stated_zone, wall_time

CLUSTER_REPORT_MARKERS = ("sysstats.txt", "RUNNING", "STOPPED")
"""Files that exist only in the folder of a node."""
CLUSTER_REPORT_FILES = (
    r"RUNNING|STOPPED|\.env|sbd|cib\.xml(?:\.live)?|corosync\.(?:conf|dump|quorum)",
    r"(?:analysis|description|sysstats|sysinfo|crm_mon|sbd|time)\.txt",
    r"(?:corosync_status|quorum_qdevice_qnetd)\.txt",
)
_JOURNALS = ("journal.log", "messages.extract.txt", "syslog.extract.txt", "messages", "ha-log.txt")
CLUSTER_REPORT_LOGS = (
    r"(?:pacemaker|corosync|audit)\.log(?:\.extract\.txt)?",
    *map(re.escape, _JOURNALS),
)
_NODE_PATH_BY_FILE = {
    "cib.xml": "var/lib/pacemaker/cib/cib.xml",
    "sbd": "etc/sysconfig/sbd",
    "pacemaker.log": PACEMAKER_LOG,
    "pacemaker.log.extract.txt": PACEMAKER_LOG,
    "audit.log": AUDIT_LOG[1:],
    "audit.log.extract.txt": AUDIT_LOG[1:],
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
