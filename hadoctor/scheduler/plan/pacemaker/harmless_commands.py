"""Recognises the commands of a script that leave the cluster as it is."""

from __future__ import annotations

import re
from collections.abc import Iterator
from posixpath import normpath

from hadoctor.collect.inputs.embedded.shell_flow import Call

_HARMLESS_PROGRAMS = frozenset(
    ": [ [[ basename cat cd chmod cp crm_diff crm_mon crm_verify cut date df diff dirname echo egrep"
    " exit false getent grep head hostname id journalctl jq logger ls mkdir mktemp ping printf ps"
    " pwd read return rm seq set shift sleep sort stat tail tee test touch tr true umask uname uniq"
    " unset uptime wait wc which whoami".split()
)
_READ_ONLY_ARGUMENTS = {
    "awk": r"(?!.*(?:system|getline|\| *\"|-f)).*",
    "sed": r"(?:-[nEr]+ )*(?:[\d,$]+[pd]|/[^/]*/[pd]|s/[^/]*/[^/]*/[gp]*)(?: [^-\s]\S*)*",
    "systemctl": r"(?:-[\w-]+ )*(?:status|is-\w+|show|cat|list-[\w-]+)(?: .*)?",
    "ip": r"(?:-\w+ )*(?:a|addr|address|l|link|r|route)(?: (?:show|list|s)(?: .*)?)?",
    "cibadmin": r"(?:-l |--local )?(?:-Ql?|--query)(?: (?:-[lnoA]|--(?:local|scope|xpath)\S*|[^-\s]\S*))*",
    "corosync-cfgtool": r"-[sbn]+(?: -[sbn]+)*",
    "corosync-quorumtool": r"(?:-[slpiHa]+ ?)*",
    "crm_node": r"-[lnipq]|--(?:list|name|cluster-id|partition|quorum)",
    "crm_simulate": r"(?:(?:-[LRSsUQV]+|--(?:live-check|run|simulate|show-\w+)) ?)*",
}
"""The programs that can also change something, with the arguments that only read."""
_CLUSTER_PATH = re.compile(
    r"/etc/(?:corosync|pacemaker|pve)(?:/(?:authkey|\*))?|/etc/(?:sysconfig|default)/(?:pacemaker|corosync|sbd)"
    r"|/(?:var/lib/(?:pacemaker|corosync)|usr/lib/ocf|(?:var/)?run/resource-agents|proc|sys)(?:/.*)?"
    r"|/dev/(?!null|std|tty|fd/).*"
)
"""Matches the files that the cluster, an agent or the kernel acts on, other than corosync.conf."""
_COROSYNC_CONF = re.compile(r"(?:/etc/(?:corosync|pve)/)?corosync\.conf")


def is_harmless(call: Call) -> bool:
    """Returns whether the command changes nothing, apart from the files that it writes."""
    name, words = call.program.name, " ".join(argument.text for argument in call.program.arguments)
    return name in _HARMLESS_PROGRAMS or (
        name in _READ_ONLY_ARGUMENTS
        and bool(re.fullmatch(_READ_ONLY_ARGUMENTS[name], words, re.DOTALL))
    )


def changes_files(call: Call, *, corosync_predicted_separately: bool) -> bool:
    """Returns whether the command writes or removes a file that the cluster, an agent or the kernel acts
    on."""
    predicted = corosync_predicted_separately and call.program.name in ("cat", "tee")
    paths = map(normpath, _written_paths(call))
    return any(
        _CLUSTER_PATH.fullmatch(path) or (_COROSYNC_CONF.fullmatch(path) and not predicted)
        for path in paths
    )


def _written_paths(call: Call) -> Iterator[str]:
    yield from (path for path, _ in call.outputs)
    name = call.program.name
    operands = [
        argument.text for argument in call.program.arguments if not argument.text.startswith("-")
    ]
    if name == "cp":
        yield from operands[-1:]
    elif name in ("chmod", "rm", "tee", "touch"):
        yield from operands
