"""Tells what an unknown word can change, from the statement that it is in."""

from __future__ import annotations

import re

from hadoctor.collect.inputs.notations import CRM, PCS
from hadoctor.collect.inputs.templates.placeholders import CONTROL_MARK, PLACEHOLDER_MARK
from hadoctor.facts.templates import Doubt, Topic

ANYTHING = Doubt(Topic.ANYTHING)
_RESOURCES = Topic.RELATIONS | Topic.SETTINGS
_NAME = r"(?P<resource>[\w.-]+)"
_UNKNOWN = rf"\S*{PLACEHOLDER_MARK}"
_UNKNOWN_ATTRIBUTE = rf"(?=.* rule\b)(?=.*(?:defined|rule|and|or|score=\S+|:) {_UNKNOWN})"
"""A rule that may use any node attribute, such as the one that a ping resource sets."""
_TOPICS = {
    PCS: (
        (rf"constraint location {_UNKNOWN_ATTRIBUTE}", Topic.RELATIONS),
        (rf"constraint location (?:add \S+ )?{_NAME} (?<! add )", Topic.LOCATIONS),
        (r"constraint |tag |resource (?:group|ungroup|clone|promotable|master) ", Topic.RELATIONS),
        (r"\S+ (?:op )?defaults ", _RESOURCES | Topic.FENCE_DEVICES),
        (r"alert ", Topic(0)),
        (r"stonith (?!sbd )", Topic.FENCE_DEVICES),
        (r"resource (?:enable|disable|manage|unmanage) ", Topic.SWITCHES),
        (rf"resource create (?:\S+ {_UNKNOWN}|.* --(?:after|before) {_UNKNOWN})", _RESOURCES),
        (rf"resource (?:create|update|meta|utilization|op \w+) {_NAME} ", _RESOURCES),
        (r"resource (?:create|update|meta|utilization|op|delete|remove|bundle) ", _RESOURCES),
    ),
    CRM: (
        (rf"location {_UNKNOWN_ATTRIBUTE}", Topic.RELATIONS),
        (rf"location \S+ {_NAME} ", Topic.LOCATIONS),
        (
            r"(?:(?:col?)?location|order|(?:mod)?group|clone|ms|master|tag|rsc_ticket) ",
            Topic.RELATIONS,
        ),
        (r"alert ", Topic(0)),
        (r"primitive \S+ stonith:|fencing_topology ", Topic.FENCE_DEVICES),
        (rf"primitive \S+ (?:ocf|systemd|lsb|service):{_UNKNOWN}", _RESOURCES),
        (rf"primitive \S+ {_UNKNOWN}|(?:rsc|op)_defaults ", _RESOURCES | Topic.FENCE_DEVICES),
        (rf"primitive {_NAME} ", _RESOURCES),
        (r"primitive ", _RESOURCES),
    ),
}
"""For each notation, the beginnings of statements and what they can change. The first match counts. With the
group `resource`, the change is limited to that resource. Any other statement can change anything."""
_OPERATES_WITH_CRM = (
    r"(?:sudo )?crm(?: -\S+)* (?:node|resource|status|cluster|corosync|cib|ra|history|maintenance)\b"
    r"|crm\(\S*\)(?:node|resource)#|node (?:standby|online|maintenance|ready|fence|clearstate) "
    r"|resource (?:cleanup|refresh|start|stop|restart|status|move|migrate|ban|clear) "
)


def doubt_about(statement: str, kind: str) -> Doubt | None:
    """Returns what an unknown word in a statement can change; None if the statement is not part of the
    configuration. Its placeholders must be covered."""
    if kind not in _TOPICS:
        return ANYTHING
    if only_operates(statement, kind):
        return None
    text = _without_program(statement, kind)
    for pattern, topics in _TOPICS[kind]:
        if match := re.match(pattern, text):
            resource = match.groupdict().get("resource")
            return Doubt(topics, frozenset([resource] if resource else []))
    return ANYTHING


def is_loss_limited(statement: str, kind: str) -> bool:
    """Returns whether `doubt_about` covers all that is missing if a statement with a placeholder cannot be
    read. That is not so if it defines a resource, which other statements depend on."""
    only_changes = r"alert |constraint location |(?:resource|stonith) (?:update|meta|op add) "
    return (
        kind == PCS
        and PLACEHOLDER_MARK in statement
        and re.match(only_changes, _without_program(statement, kind)) is not None
    )


def only_operates(statement: str, kind: str) -> bool:
    """Returns whether a command only shows something or operates the cluster, whatever its arguments are."""
    if kind not in _TOPICS:
        return False
    text = _without_program(statement, kind)
    if kind == PCS:
        from hadoctor.model.pcs.catalogue import is_ignored

        return statement.lstrip().startswith("pcs ") and is_ignored(text.split())
    from hadoctor.model.crm.session import COMMANDS

    is_command = text.partition(" ")[0] in COMMANDS - {"load", "modgroup", "set"}
    return is_command or re.match(_OPERATES_WITH_CRM, text) is not None


def _without_program(statement: str, kind: str) -> str:
    """Returns the words of a statement from its keyword on, without quotes and with single blanks."""
    text = " ".join(re.sub(rf"""\\\r?\n|["'{CONTROL_MARK}]""", "", statement).split())
    if kind == PCS:
        return re.sub(r"^pcs (?:-f \S+ |-\S+ )*", "", text)
    from hadoctor.model.crm.session import statement_of

    return statement_of(text) or re.sub(r"^crm\(\S*\)(?:configure)?# ?|^configure ", "", text)
