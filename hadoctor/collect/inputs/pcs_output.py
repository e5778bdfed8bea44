"""Tells the output of `pcs config` and its parts from other texts."""

from __future__ import annotations

import re

_SEARCHED_SIZE = 262144
_CHANGING_COMMAND = (
    r"(?m)^(?![ \t]*(?:Description|Warning|ACLs)).{0,200}\b(?:crm conf\w* (?!show)"
    r"|pcs .{0,80} (?:create|set|setup|add|update|then|with|prefers|avoids) )"
)
"""A line with a crm or pcs command that changes the configuration."""
_WHOLE_OUTPUT_SIGN = ("Pacemaker Nodes:", r"Cluster Name:.*\n\s{0,999}Corosync Nodes:")
"""The sign of a complete output: a substring that is fast to search for, and a pattern for the beginning of
a line."""
_PARTIAL_OUTPUT_SIGNS = (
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
"""The signs of the parts of the output, in the same form as `_WHOLE_OUTPUT_SIGN`."""


def is_pcs_output(text: str) -> bool:
    """Returns whether a text is the output of `pcs config` or one of its parts. If the text also has
    commands that change the cluster, only a complete output counts."""
    head = text[:_SEARCHED_SIZE].replace("\xc2\xa0", " ")

    def has(hint: str, sign: str) -> bool:
        return hint in head and bool(re.search(rf"(?m)^[ \t]*{sign}", head))

    return has(*_WHOLE_OUTPUT_SIGN) or (
        any(has(*part) for part in _PARTIAL_OUTPUT_SIGNS) and not re.search(_CHANGING_COMMAND, head)
    )
