"""# RES010 invalid-parameter-value

The agent does not accept the value of this parameter.

## Why

Neither the shell nor Pacemaker checks the values of parameters. Only the agent does, when it starts. Some
agents then report a configuration error, others read an unknown word as "no". A space at the beginning or end
of a value is part of the value. Fence agents accept their choices in upper or lower case.

## When to ignore it

If your version of the agent accepts the value.

## Bad

```crm
primitive fs Filesystem params device=/dev/vg/data directory=srv/data fstype=xfs
```

## Good

```crm
primitive fs Filesystem params device=/dev/vg/data directory=/srv/data fstype=xfs
primitive vg LVM-activate params vgname=data vg_access_mode=system_id
primitive f stonith:fence_ipmilan params ip=10.0.0.1 privlvl=operator lanplus=1 auth=PASSWORD
```

## Sources
* the agents of resource-agents 4.12 (what they refuse) and the choices in the meta-data of fence-agents 4.12
"""

from hadoctor.finding import Finding, FindingKind, Fix, Reach, Severity
from hadoctor.model.mask import MASK
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.agents import Agent
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource, configured_parameters
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import AGENT_ERROR, either, must_be
from hadoctor.rule import Condition, Findings, rule
from hadoctor.spelling import suggest
from hadoctor.thing import resources

ISCSI_IMPLEMENTATIONS = ("iet", "tgt", "lio", "lio-t", "scst")
ALLOWED_VALUES = {
    ("ocf:heartbeat:LVM-activate", "vg_access_mode"): (
        "lvmlockd",
        "clvmd",
        "system_id",
        "tagging",
    ),
    ("ocf:heartbeat:LVM-activate", "activation_mode"): ("exclusive", "shared"),
    ("ocf:heartbeat:pgsql", "rep_mode"): ("none", "sync", "async", "slave"),
    ("ocf:heartbeat:portblock", "protocol"): ("tcp", "udp"),
    ("ocf:heartbeat:portblock", "action"): ("block", "unblock"),
    ("ocf:heartbeat:iSCSITarget", "implementation"): ISCSI_IMPLEMENTATIONS,
    ("ocf:heartbeat:iSCSILogicalUnit", "implementation"): ISCSI_IMPLEMENTATIONS,
}
"""The values that agents of resource-agents 4.12 to 4.18 accept; they reject all others."""
PATH_PARAMETERS = {
    ("ocf:heartbeat:Filesystem", "directory"),
    ("ocf:heartbeat:exportfs", "directory"),
    ("ocf:heartbeat:VirtualDomain", "config"),
}
"""Parameters that need an absolute path."""
YES = {"yes", "true", "1", "YES", "TRUE", "True", "ja", "on", "ON"}
"""The values that `ocf_is_true` of the agents accepts. Everything else means no, even `Yes`."""
NO = {"no", "false", "0", "off", "nein", "n", "f", ""}
CUSTOM_BOOLEAN_AGENTS = ("azure-events", "gcp-", "dummypy", "storage-mon", "ldirectord")
"""Agents that are not shell scripts and read a boolean in their own way."""
FREE_TEXT = "pass key secret token regex sql opt cmd command desc subject".split()
"""Words in the names of parameters whose value may begin or end with a blank."""


@rule("RES010", severity=Severity.ERROR, causes=Condition.RESOURCE_DOWN, depends_only_on=Reach.WORD)
def invalid_parameter_value(pacemaker: Pacemaker) -> Findings:
    for resource, setting in configured_parameters(pacemaker.primitives):
        agent = agent_metadata(resource)
        if agent is not None and setting.value is not None:
            finding = _check_value(agent, resource, setting, setting.value)
            if finding is not None:
                yield finding._replace(about=resources(resource.id))


def _check_value(agent: Agent, resource: Resource, setting: Setting, value: str) -> Finding | None:
    name, parameter = setting.name, agent.parameters.get(setting.name)
    if parameter is None or value == MASK or "$" in value or "{" in value:
        return None
    choices = ALLOWED_VALUES.get((agent.name, name))
    if choices is not None and value not in choices:
        message = f"'{resource.id}': {must_be(name, either(choices), value)}"
        correction = _set_value_fix(setting, _suggest_value(value, choices))
        return Finding(message, setting.at, why=AGENT_ERROR, fix=correction)
    if (
        value != value.strip()
        and value.strip()
        and not any(word in name.lower() for word in FREE_TEXT)
    ):
        return Finding(
            f"'{resource.id}': {name} begins or ends with a space: '{value}'",
            setting.at,
            why="the space is part of the value",
            severity=Severity.WARNING,
            fix=_set_value_fix(setting, value.strip()),
        )
    if (agent.name, name) in PATH_PARAMETERS and value and not value.startswith("/"):
        message = f"'{resource.id}': {must_be(name, 'an absolute path', value)}"
        return Finding(message, setting.at, why="the agent will not find the path")
    if parameter.type == "select" and parameter.words and agent.name.startswith("stonith:"):
        # The library of the fence agents compares all choices without case.
        if value and value.upper() not in map(str.upper, parameter.words):
            choices = tuple(word for word in parameter.words if word)
            return Finding(
                f"'{resource.id}': {must_be(name, either(choices), value)}",
                setting.at,
                why="the fence agent will exit with an error, so the device cannot fence",
            )
    elif (
        parameter.type == "boolean"
        and agent.name.startswith("ocf:heartbeat:")
        and not agent.type.startswith(CUSTOM_BOOLEAN_AGENTS)
        and _looks_like_yes(value)
    ):
        return Finding(
            f"'{resource.id}': {name} '{value}' is treated as no",
            setting.at,
            why="for the agent, everything except yes, true, on and 1 means no",
            severity=Severity.WARNING,
            kind=FindingKind.MISTAKE,
            fix=_set_value_fix(setting, "true"),
        )
    return None


def _looks_like_yes(value: str) -> bool:
    """Returns whether a value that agents read as no is probably meant as yes."""
    lower = value.lower()
    if lower in NO or value in YES:
        return False
    similar = (*YES, "y", "t", "enable", "enabled", "ture", "ok")
    return lower in similar or _suggest_value(lower, ("true", "yes")) is not None


def _suggest_value(value: str, words: tuple[str, ...]) -> str | None:
    """Returns the word that `value` is probably a misspelling of, or None."""
    normalized = value.lower().replace("-", "_")
    same = next((word for word in words if word.replace("-", "_") == normalized), None)
    return same or suggest(value, list(words), distance=1)


def _set_value_fix(setting: Setting, value: str | None) -> Fix | None:
    if value is None:
        return None
    return fix(f"set {setting.name}={value}", set_value(setting.pair, "value", value))
