"""Writes the same configuration as the crm script, as pcs commands."""

from __future__ import annotations

import shlex

from hadoctor.generate.crm_script import crm_script
from hadoctor.generate.description import Description
from hadoctor.model.crm.load import load
from hadoctor.model.pcs.write.configuration import configuration_steps
from hadoctor.model.pcs.write.step import PcsCall, Step, Unwritable, copy_element
from hadoctor.source import Source

_ATOMIC_UPDATE = (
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
"""The start of a script that, if it has no arguments, runs itself with `-f` on a copy of the CIB and then
pushes the difference."""


def pcs_commands(cluster: Description) -> str:
    head = [
        "#!/bin/sh",
        f"# Cluster {cluster.name}, with pcs. Run this once, on one node, when all nodes are online.",
        "# `sh cluster.pcs.sh -f FILE` changes FILE (from `pcs cluster cib FILE`), not the cluster.",
        "set -eu",
        *(_ATOMIC_UPDATE if cluster.workload else ()),
    ]
    return "\n".join([*head, *map(_shell_line, pcs_steps(cluster)), ""])


def pcs_steps(cluster: Description) -> list[Step]:
    """Returns the steps of the pcs script, which are derived from the crm script so that both give the same
    configuration."""
    loaded = load(
        Source("cluster.crm", crm_script(cluster).encode()), cluster.targets
    ).configuration
    for section in loaded.all("constraints"):
        # Removes the ids of the bans, which are the constraints that name a node. The pcs command for a ban
        # with an id differs between releases of pcs, while the command for one without an id does not.
        section.children = [
            copy_element(child, id=None) if child.get("node") else child
            for child in section.children
        ]
    return list(configuration_steps(loaded, cluster.targets))


def _shell_line(step: Step) -> str:
    # Every part of a generated configuration has a command that creates it.
    assert not isinstance(step, Unwritable), "only attributes of nodes get lost"
    # The script's arguments are empty or `-f FILE`. pcs takes them as they are; cibadmin gets FILE, which
    # is `$2`, in the variable CIB_file.
    program = 'pcs "$@"' if isinstance(step, PcsCall) else '${2:+env "CIB_file=$2"} cibadmin'
    return f"{program} {shlex.join(step.words)}"
