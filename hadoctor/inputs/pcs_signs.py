"""Tells the output of `pcs config` and its parts from other texts."""

from __future__ import annotations

import re

_HEAD = 262144
_CHANGE = (
    r"(?m)^(?![ \t]*(?:Description|Warning|ACLs)).{0,200}\b(?:crm conf\w* (?!show)"
    r"|pcs .{0,80} (?:create|set|setup|add|update|then|with|prefers|avoids) )"
)
_WHOLE = ("Pacemaker Nodes:", r"Cluster Name:.*\n\s{0,999}Corosync Nodes:")
"""A text that is faster to search for, and the beginning of a line."""
_PARTS = (
    ("(class=", r"Resource: \S{1,999}\s{1,999}\(class="),
    (" Constraints:", r"(?:Location|Order|Ordering|Colocation|Ticket)(?: Set)? Constraints:"),
    ("Cluster Properties:", "Cluster Properties:"),
    (" Defaults:", "(?:Resources|Operations) Defaults:"),
    ("Meta Attrs", r"Meta Attrs: (?:rsc[_-]|op[_-]|build-resource-defaults)"),
    ("Level ", r"(?:Target(?: \(\w+\))?|Node): \S+\s{1,999}Level \d+(?::| -) "),
    ("Alert: ", r"Alert: \S+(?: \(path=|\s{1,999}(?:Description: .*\s{1,999})?Path: )"),
    ("ACLs are ", "ACLs are (?:en|dis)abled"),
    ("Node ", r"Node (?:Attributes|Utilization):\s{1,999}[\w.-]+: \S{1,200}="),
    ("Bundle: ", r"Bundle: \S+\s{1,999}(?:Docker|Podman|Rkt): "),
    ("resource '", r"(?:\w+ )?resource '[^'\s]+' (?:prefers|avoids|then|with|depends on) "),
    (
        " defaults",
        r".{0,99}\bpcs resource (?:op )?defaults(?: config)? ?\r?\n\s{0,99}[\w-]+(?:: |=)\S+\r?\n",
    ),
    ("pcs tag", r".{0,99}\bpcs tag(?: config| list)?\r?\n[ \t]*[\w.-]+\r?\n[ \t]+\w"),
)


def is_pcs_output(text: str) -> bool:
    """Among commands that change the cluster, only a whole output says more than they do."""
    head = text[:_HEAD].replace("\xc2\xa0", " ")

    def has(hint: str, sign: str) -> bool:
        return hint in head and bool(re.search(rf"(?m)^[ \t]*{sign}", head))

    return has(*_WHOLE) or (any(has(*one) for one in _PARTS) and not re.search(_CHANGE, head))
