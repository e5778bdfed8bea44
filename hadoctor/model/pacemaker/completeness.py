"""Tells whether something that a text lacks is also missing from the cluster."""

from __future__ import annotations

import re
from pathlib import PurePosixPath

from hadoctor.model.pacemaker.constraints import Constraint
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.syntax.element import Element


def is_complete_configuration(pacemaker: Pacemaker) -> bool:
    """Returns whether a constraint or property that the text lacks is also missing from the cluster.

    That is true for a whole configuration. It is also assumed for a partial one that has both properties
    and resources, as such commands usually set up a new cluster."""
    if pacemaker.is_complete:
        return True
    # That assumption is not made for pcs. Pasted output of pcs that is partial really omits parts of the
    # configuration. For a script of pcs commands, `is_partial` already says whether it sets up a new cluster.
    if HiddenParts.STATEMENTS in pacemaker.hidden_parts or pacemaker.notation == "pcs":
        return False
    nonempty = {part.tag for part in pacemaker.configuration.children if part.children}
    return (
        pacemaker.is_fully_parsed
        and "resources" in nonempty
        and has_properties(pacemaker.configuration)
    )


_LOADS_MORE = rb"\bload (?:update|replace|push)\b"
"""The command with which a script lets the crm shell read further statements from a file."""


def has_all_constraints(pacemaker: Pacemaker) -> bool:
    """Returns whether a colocation or order that the text lacks is also missing from the cluster.

    For a part of a configuration, that is assumed if it sets properties, has such constraints, and defines
    all resources that they name. It then sets up a service from beginning to end."""
    return pacemaker.is_complete or (
        has_properties(pacemaker.configuration) and is_self_contained(pacemaker)
    )


def is_self_contained(pacemaker: Pacemaker) -> bool:
    """Returns whether a text has colocations or orders, defines all resources that they name, and shows no
    sign of being one of several."""
    constraints: tuple[Constraint, ...] = (*pacemaker.colocations, *pacemaker.orders)
    return (
        pacemaker.is_fully_parsed
        and HiddenParts.STATEMENTS not in pacemaker.hidden_parts
        and bool(constraints)
        and not is_numbered_step(pacemaker.source.file.name)
        and not re.search(_LOADS_MORE, pacemaker.source.data)
        and all(
            pacemaker.resources_named(member.name)
            for constraint in constraints
            for member in constraint.members()
        )
    )


def leaves_fencing_open(pacemaker: Pacemaker) -> bool:
    """Returns whether pcs commands have neither a fence device nor cluster properties. Fencing is then
    usually set up by hand."""
    return pacemaker.notation == "pcs" and not (
        pacemaker.fence_devices or has_properties(pacemaker.configuration)
    )


def is_numbered_step(path: str) -> bool:
    """Returns whether the name of a file shows that it is one of several, as in 02-resources.sh."""
    return re.match(r"[0-9]|(?i:step|part)[-_]?[0-9]", PurePosixPath(path).name) is not None


def has_properties(configuration: Element) -> bool:
    """Returns whether the configuration sets cluster properties. A set with only maintenance-mode does not
    count: people set that before they change an existing cluster, so it is no sign of a new one."""
    sets = (child for section in configuration.all("crm_config") for child in section.children)
    return any(
        {pair.get("name") for pair in nvset.children} != {"maintenance-mode"} for nvset in sets
    )
