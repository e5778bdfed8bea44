"""Reads the node in a sos report, which has files at their own paths, and the output of commands in
sos_commands/PLUGIN."""

from __future__ import annotations

from hadoctor.collect.bundle.collected_node import (
    COROSYNC_LOG,
    PACEMAKER_LOG,
    CollectedNode,
    output_names,
)
from hadoctor.collect.bundle.crm_report import read_cluster_report
from hadoctor.collect.bundle.sos_clean import is_cleaned, repair_cleaned_report
from hadoctor.collect.bundle.tree import FileTree
from hadoctor.collect.probe.commands import field_value
from hadoctor.collect.probe.declarations import BundledCommand, declared
from hadoctor.facts.logs.timestamps import infer_zone, stated_zone, wall_time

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
    r"var/log/(?:messages|syslog|audit/audit\.log)",
    r"sos_commands/\w+/ausearch_[^/]*",
    r"var\.log\.[\w.]*(?:messages|syslog|pacemaker\.log|corosync\.log|audit\.log)\.tailed",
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
        name=next(filter(None, names), tree.text("etc/hostname")).strip(),
        tool="sos report",
        collected_at=collected_at,
        zone=zone,
        files=FileTree({**cluster_report.files.files, **moved, **files}),
        outputs={**cluster_report.outputs, **outputs},
        journal=journal,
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
