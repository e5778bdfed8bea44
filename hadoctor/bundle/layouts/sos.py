"""sos report: files at their own paths, and the output of commands in sos_commands/PLUGIN."""

from __future__ import annotations

from hadoctor.bundle import cleaned
from hadoctor.bundle.collected import COROSYNC_LOG, PACEMAKER_LOG, Collected, field, output_names
from hadoctor.bundle.layouts import cluster_report
from hadoctor.bundle.tree import Tree
from hadoctor.logs.times import stated_zone, wall_time, zone_between
from hadoctor.probe.declared import Recorded, declared

_CONVERTED = (
    "corosync-cmapctl_ chronyc_ date df_ dpkg_-l hostname ip_-[d46s] ip_route ip_rule"
    " ip_addr ip6?tables_ mount_ nft_ pcs_stonith_history ps_auxw ps_axo_flags"
    " sh_-c_rpm ss_- systemctl_show_s systemctl_list-unit-files timedatectl uname_"
).split()
"""The outputs that this module and `outputs` read."""
_READS = declared("READS")
_RECORDED = [name for one in _READS if isinstance(one, Recorded) for name in output_names(one)]
FILES = (
    rf"sos_commands/\w+/(?:{'|'.join(_CONVERTED + _RECORDED)})[^/]*",
    r"lib|version\.txt|proc/(?:self|net|meminfo|(?:\w+/)?net/ip6?_tables_names)",
    *(one[1:] for one in _READS if isinstance(one, str) and one.startswith("/")),
)
LOGS = (
    r"journalctl_--no-pager(?:_--catalog)?(?:_--boot(?:_-1)?|_--since[^/]*)?(?:\.tailed)?",
    r"var/log/(?:messages|syslog)",
    r"var\.log\.[\w.]*(?:messages|syslog|pacemaker\.log|corosync\.log)\.tailed",
)
REPORT = "sos_commands/pacemaker/crm_report"
_ALSO_AT = {
    PACEMAKER_LOG: "var/log/pacemaker.log",
    COROSYNC_LOG: "var/log/corosync/corosync.log",
}


def read(tree: Tree, label: str) -> Collected:
    """`label`: the names of the archive and its top folder."""
    outputs = {
        path.partition("/")[2]: tree.text(f"sos_commands/{path}")
        for path in tree.below("sos_commands").paths
        if path.count("/") == 1
    }
    report = tree.below(REPORT)
    inner = cluster_report.read(report, next(filter(report.names, report.names("")), ""))
    version = tree.get("version.txt")
    packed = version.stat if version else None
    # Someone who unpacks and repacks a report becomes the owner of all files.
    original = packed is not None and packed.owner == "root"
    files = {path: one if original else one._replace(stat=None) for path, one in tree.files.items()}
    moved = {usual: file for usual, other in _ALSO_AT.items() if (file := tree.get(other))}
    journal = _journal(tree, outputs) or inner.journal
    status = outputs.get("timedatectl", "")
    utc = wall_time(outputs.get("date_--utc", "")) or wall_time(field(status, "Universal time"))
    taken = utc or inner.taken or (packed.modified if packed else 0)
    zone = stated_zone(status, journal)
    if zone is None:
        zone = zone_between(wall_time(outputs.get("date", "")), taken) or inner.zone
    names = (tree.text("proc/sys/kernel/hostname"), outputs.get("hostname", ""), inner.name)
    node = Collected(
        next(filter(None, names), tree.text("etc/hostname")).strip(),
        "sos report",
        taken,
        zone,
        Tree({**inner.files.files, **moved, **files}),
        {**inner.outputs, **outputs},
        journal,
    )
    return cleaned.restored(node) if cleaned.is_cleaned(node, label) else node


def _journal(tree: Tree, outputs: dict[str, str]) -> str:
    journals = {name: text for name, text in outputs.items() if name.startswith("journalctl")}
    boots = sorted((name for name in journals if "--boot" in name), reverse=True)
    candidates = (
        *journals.values(),
        "\n".join(journals[name] for name in boots),
        tree.text("var/log/messages"),
        tree.text("var/log/syslog"),
    )
    # A journal that is not stored on disk begins after the node was fenced.
    return max(candidates, key=lambda text: (text.count("corosync["), len(text)))
