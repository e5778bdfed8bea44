"""The same configuration as the crm script, as pcs commands."""

from __future__ import annotations

import shlex

from hadoctor.generate.crm_script import crm_script
from hadoctor.generate.description import Description
from hadoctor.model.crm.load import load
from hadoctor.model.pcs.write.step import Call, Lost, Step, copy
from hadoctor.model.pcs.write.steps import steps
from hadoctor.source import Source

_AT_ONCE = (
    "# The cluster gets all changes at once, so that no resource starts before its constraints exist.",
    "if [ $# -eq 0 ]; then",
    "    work=$(mktemp -d)",
    "    trap 'rm -r \"$work\"' EXIT",
    '    pcs cluster cib "$work/old.xml"',
    '    cp "$work/old.xml" "$work/new.xml"',
    '    sh "$0" -f "$work/new.xml"',
    '    pcs cluster cib-push "$work/new.xml" diff-against="$work/old.xml"',
    "    exit",
    "fi",
)


def pcs_commands(cluster: Description) -> str:
    head = [
        "#!/bin/sh",
        f"# Cluster {cluster.name}, with pcs. Run this once, on one node, when all nodes are online.",
        "# `sh cluster.pcs.sh -f FILE` changes FILE (from `pcs cluster cib FILE`), not the cluster.",
        "set -eu",
        *(_AT_ONCE if cluster.workload else ()),
    ]
    return "\n".join([*head, *map(_line, commands(cluster)), ""])


def commands(cluster: Description) -> list[Step]:
    loaded = load(
        Source("cluster.crm", crm_script(cluster).encode()), cluster.targets
    ).configuration
    for section in loaded.all("constraints"):
        # Only without an id is the command for a ban the same in all releases of pcs.
        section.children = [copy(e, id=None) if e.get("node") else e for e in section.children]
    return list(steps(loaded, cluster.targets))


def _line(step: Step) -> str:
    assert not isinstance(step, Lost), "only attributes of nodes get lost"
    program = 'pcs "$@"' if isinstance(step, Call) else '${2:+env "CIB_file=$2"} cibadmin'
    return f"{program} {shlex.join(step.words)}"
