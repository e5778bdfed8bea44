"""Resource and fence agents: their parameters, actions and recommended times, from their meta-data.

tests/agents.py generates the tables in `metadata/` from the packages in `SOURCE_PACKAGES`. The tables
in `metadata/upstream/` have the same form. They hold the agents of vendors and of newer releases, read
from the source file that each `agent` row names.

A table has tab-separated rows, and the first column is the kind of the row. A `from` row names a
package with its version. Each `agent` row is followed by the agent's `parameter` and `action` rows.

An agent that is missing here may still exist, so no rule may report it as wrong."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping
from functools import cache, reduce
from types import MappingProxyType
from typing import NamedTuple

from hadoctor.spelling import suggest
from hadoctor.util.package_files import list_folder, read_text

SOURCE_PACKAGES = (
    "resource-agents 1:4.12.0-2, pacemaker 2.1.5-1+deb12u1, fence-agents 4.12.1-1 and others"
    " of Debian 12"
)
"""The packages that the data come from. `Agent.package` names the package of a single agent."""

_METADATA_FOLDER = os.path.join(os.path.dirname(__file__), "metadata")
_AGENT_TYPE = re.compile(r"[\w.+@/-]+")
_STANDARD_PACKAGES = ("resource-agents", "pacemaker-resource-agents", "pacemaker")
"""The packages whose OCF agents every cluster node has."""
_UPSTREAM = "upstream"
"""The subfolder of `metadata/` with the agents of vendors and of newer releases."""
_SAP_AGENTS = (
    "SAPHana",
    "SAPHanaController",
    "SAPHanaFilesystem",
    "SAPHanaTopology",
    "SAPStartSrv",
)
ALIASES: Mapping[str, str] = {
    **{f"ocf:heartbeat:{type}": f"ocf:suse:{type}" for type in _SAP_AGENTS},
    "ocf:suse:aws-vpc-move-ip": "ocf:heartbeat:aws-vpc-move-ip",
    "ocf:suse:aws-vpc-route53": "ocf:heartbeat:aws-vpc-route53",
}
"""Agents that a distribution ships under another provider, each with its original."""
_COPIED_PROVIDERS = ("heartbeat", "pacemaker", "suse", "linbit")
"""The providers in which to look for the original of an OCF agent that is not known under its own
provider."""


class Parameter(NamedTuple):
    """A parameter of an agent. Defaults are those of Debian: paths may differ elsewhere."""

    name: str
    type: str
    """string, integer, boolean, second or select, as the agent declares it."""
    required: bool = False
    unique: bool = False
    """Whether each resource of the agent must have a different value."""
    default: str | None = None
    words: tuple[str, ...] = ()
    """The allowed values if the type is select."""
    deprecated: bool = False
    obsoletes: str = ""
    """The deprecated parameter that this one replaces."""
    reloadable: bool = False
    unique_group: str = ""
    """The combination of all parameters with the same group must be unique."""
    since: str = ""
    """The release of the package that added the parameter, if that is newer than the one in
    `SOURCE_PACKAGES`."""


class AgentAction(NamedTuple):
    """An action of the agent, with the recommended times as text: `20s`, `20`."""

    name: str
    timeout: str = ""
    interval: str = ""
    role: str = ""
    depth: str = ""
    """The OCF_CHECK_LEVEL of a monitor."""
    start_delay: str = ""
    automatic: bool = False
    """Whether a fence agent's `on` runs when a node joins (unfencing)."""
    on_target: bool = False
    """Whether the action of a fence agent must run on the node that is fenced."""


class Agent(NamedTuple):
    """The meta-data of a resource or fence agent."""

    name: str
    """The full name, as in a configuration: ocf:heartbeat:IPaddr2, stonith:fence_ipmilan."""
    package: str
    """The package that the data are from, with its version."""
    parameters: Mapping[str, Parameter]
    actions: tuple[AgentAction, ...]
    source: str = ""
    """The repository, revision and file that the data were read from; empty for the agents of
    `SOURCE_PACKAGES`."""
    copied_from: str = ""
    """For a copy under another provider: the agent that the data are from."""

    @property
    def is_presumed_copy(self) -> bool:
        """Returns whether the agent is assumed to be a copy only because of its name. Such a copy may have
        been changed in any way."""
        return bool(self.copied_from) and self.name not in ALIASES

    @property
    def label(self) -> str:
        """Returns the name for messages."""
        return (
            f"{self.name} (checked as {self.copied_from})" if self.is_presumed_copy else self.name
        )

    @property
    def type(self) -> str:
        return self.name.rpartition(":")[2]

    @property
    def promotable(self) -> bool:
        return any(action.name == "promote" for action in self.actions)

    @property
    def migratable(self) -> bool:
        """Returns whether it can migrate a running resource to another node."""
        return {"migrate_to", "migrate_from"} <= {action.name for action in self.actions}

    @property
    def unfencing(self) -> bool:
        """Returns whether the device must turn on a fenced node before the node may do anything."""
        return any(action.name == "on" and action.automatic for action in self.actions)

    def takes_parameter(self, parameter: str) -> bool:
        """Returns whether the agent has this parameter, or the fencer reads it for a fence agent."""
        if parameter in self.parameters:
            return True
        if not self.name.startswith("stonith:"):
            return False
        # Agents built on fencing.py also accept the name of the command-line option, which has dashes where
        # the parameter has underscores. They are recognized by the parameter shell_timeout, which no other
        # agent has. A deprecated name has no option of its own.
        option = self.parameters.get(parameter.replace("-", "_"))
        if option and not option.deprecated and "shell_timeout" in self.parameters:
            return True
        return parameter in _fencer_parameters()

    def declared_action(self, action: str, role: str = "") -> AgentAction | None:
        """Returns the first action with this name, and with `role` if that is given. It holds the
        recommended times."""
        for candidate in self.actions:
            if candidate.name == action and (not role or candidate.role.lower() == role.lower()):
                return candidate
        return None


@cache
def ocf_providers(type: str) -> tuple[str, ...]:
    """Returns the providers that have an OCF agent of this type, with the default of crmsh first.

    Case is ignored, as in `crm_resource --list-ocf-alternatives`, which crmsh uses. Only the agents of
    resource-agents and of Pacemaker itself count, because other installed agents differ between nodes. If
    crmsh does not find an agent, it assumes heartbeat."""
    if not _AGENT_TYPE.fullmatch(type):
        return ()
    return tuple(
        provider
        for provider in ("heartbeat", "pacemaker")
        if any(
            f"\nagent\t{type}\t{package}\n".lower() in _lowercase_table(provider)
            for package in _STANDARD_PACKAGES
        )
    )


@cache
def _lowercase_table(provider: str) -> str:
    return _read_table("ocf", provider).lower()


@cache
def agent(cls: str, provider: str, type: str) -> Agent | None:
    """Returns the meta-data of an agent; None if it is unknown. `provider` is empty except for class ocf.

    A configuration doesn't say which release is installed, so the result accepts what any release
    accepts."""
    versions = releases(cls, provider, type)
    if not versions:
        return None
    return reduce(_merge_releases, versions)


@cache
def releases(cls: str, provider: str, type: str) -> tuple[Agent, ...]:
    """Returns the meta-data of each known release of an agent, with the release of `SOURCE_PACKAGES` first.

    A copy under another provider gets the releases of its original."""
    if not _AGENT_TYPE.fullmatch(type):
        return ()
    entries = tuple(_entries(cls, provider, type))
    if entries or cls != "ocf" or not re.fullmatch(r"[\w.-]+", provider):
        return entries
    name = f"ocf:{provider}:{type}"
    if provider in ("heartbeat", "pacemaker") and name not in ALIASES:
        return ()  # All agents of these providers are known, so the provider is probably wrong.
    # Use the entries of the first provider that has an agent of this type.
    originals = (tuple(_entries(cls, other, type)) for other in _COPIED_PROVIDERS)
    return tuple(
        entry._replace(name=name, copied_from=entry.name)
        for entry in next(filter(None, originals), ())
    )


def packaged_agent(cls: str, provider: str, type: str) -> Agent | None:
    """Returns the meta-data of an agent only if it is in `SOURCE_PACKAGES`. Tests compare those agents with
    the real crm shell."""
    metadata = agent(cls, provider, type)
    return None if metadata is None or metadata.source or metadata.copied_from else metadata


def _merge_releases(first: Agent, other: Agent) -> Agent:
    """Returns the meta-data of `first`, with the parameters and actions that only `other` has. A parameter
    stays required only if `first` requires it and `other` does not make it optional."""
    parameters = dict(first.parameters)
    for name, parameter in other.parameters.items():
        if name not in parameters or not parameter.required:
            parameters[name] = parameters.get(name, parameter)._replace(required=False)
    added = (action for action in other.actions if first.declared_action(action.name) is None)
    return first._replace(parameters=MappingProxyType(parameters), actions=(*first.actions, *added))


def _entries(cls: str, provider: str, type: str) -> Iterator[Agent]:
    """Yields the meta-data of an agent from each table entry with its type."""
    for table in (_read_table(cls, provider), _read_table(cls, provider, _UPSTREAM)):
        start = -1
        while (start := table.find(f"\nagent\t{type}\t", start + 1)) >= 0:
            yield _parse_entry(cls, provider, table, start)


def _parse_entry(cls: str, provider: str, table: str, start: int) -> Agent:
    """Parses the `agent` row that follows the newline at `start`, and the rows of its parameters and
    actions."""
    # The entry ends at the next `agent` row, or else at the end of the table.
    end = min(at for at in (table.find("\nagent\t", start + 1), len(table)) if at > 0)
    head, *rows = table[start + 1 : end].splitlines()
    _, type, package, *source = head.split("\t")
    # The `from` row of the package adds its version.
    origin = re.search(rf"^from\t({re.escape(package)} .*)", table, re.M)
    parameters = [
        _parse_parameter(row.split("\t")) for row in rows if row.startswith("parameter\t")
    ]
    actions = [_parse_action(row.split("\t")) for row in rows if row.startswith("action\t")]
    if cls == "stonith":
        # Pacemaker makes the same changes to the meta-data of a fence agent before it shows them: `action`
        # becomes optional, and stop and start are added.
        parameters = [
            parameter._replace(required=parameter.required and parameter.name != "action")
            for parameter in parameters
        ]
        actions += [AgentAction("stop", "20s"), AgentAction("start", "20s")]
    return Agent(
        ":".join(part for part in (cls, provider, type) if part),
        origin[1] if origin else package,
        MappingProxyType({parameter.name: parameter for parameter in parameters}),
        tuple(actions),
        "".join(source),
    )


def names() -> Iterator[str]:
    """Returns the full names of all known agents, e.g. ocf:heartbeat:IPaddr2 and stonith:fence_ipmilan."""
    return iter(_all_names())


@cache
def _all_names() -> tuple[str, ...]:
    return tuple(dict.fromkeys((*_names_in_folder(""), *_names_in_folder(_UPSTREAM), *ALIASES)))


def _names_in_folder(folder: str) -> Iterator[str]:
    files = list_folder(os.path.join(_METADATA_FOLDER, folder))
    for stem in (name.removesuffix(".tsv") for name in files if name.endswith(".tsv")):
        cls, _, provider = stem.partition("-")
        prefix = f"{cls}:{provider}:" if provider else f"{cls}:"
        for name in re.findall(r"(?m)^agent\t([^\t\n]+)", _read_table(cls, provider, folder)):
            yield prefix + name


def parameter_types() -> Iterator[tuple[str, str]]:
    """Yields the name and the type of each parameter of each known agent."""
    for folder in (_METADATA_FOLDER, os.path.join(_METADATA_FOLDER, _UPSTREAM)):
        for name in sorted(name for name in list_folder(folder) if name.endswith(".tsv")):
            table = read_text(os.path.join(folder, name))
            yield from re.findall(r"\nparameter\t([^\t]+)\t(\w+)", table)


def suggest_agent(cls: str, provider: str, type: str) -> str | None:
    """Returns the full name of the known agent that was probably meant, despite wrong case, a wrong
    provider or a typo."""
    known = [name for name in names() if name.startswith(f"{cls}:")]
    types = {name.rpartition(":")[2] for name in known}
    equivalent = next(
        (known_type for known_type in sorted(types) if known_type.lower() == type.lower()), None
    )
    suggestion = equivalent if equivalent is not None else suggest(type, sorted(types))
    matches = [name for name in known if name.endswith(f":{suggestion}")]
    return next(
        (name for name in matches if name.startswith(f"{cls}:{provider}:")),
        matches[0] if matches else None,
    )


@cache
def _fencer_parameters() -> frozenset[str]:
    """Returns the names of the parameters that the fencer itself reads from every fence device."""
    from hadoctor.model.pacemaker.option import Place
    from hadoctor.model.pacemaker.options import names

    return frozenset(names(Place.FENCE))


@cache
def _read_table(cls: str, provider: str, folder: str = "") -> str:
    """Reads the tab-separated table of a class and provider from `metadata/`; empty if there is none."""
    stem = f"{cls}-{provider}" if provider else cls
    if not re.fullmatch(r"[a-z0-9-]+", stem):
        return ""
    try:
        return read_text(os.path.join(_METADATA_FOLDER, folder, f"{stem}.tsv"))
    except OSError:
        return ""


def _parse_parameter(row: list[str]) -> Parameter:
    """Parses a `parameter` row, which may lack its last columns. A default is stored behind `=`, so that an
    empty default differs from none."""
    _, name, kind, flags, default, words, obsoletes, group, since = row + [""] * (9 - len(row))
    return Parameter(
        name,
        kind,
        required="required" in flags.split(),
        unique="unique" in flags.split(),
        default=_unescape(default[1:]) if default else None,
        words=tuple(map(_unescape, words.split("|"))) if words else (),
        deprecated="deprecated" in flags.split(),
        obsoletes=obsoletes,
        reloadable="reloadable" in flags.split(),
        unique_group=group,
        since=since,
    )


def _parse_action(row: list[str]) -> AgentAction:
    """Parses an `action` row, which may lack its last columns."""
    _, name, timeout, interval, role, depth, delay, flags = row + [""] * (8 - len(row))
    return AgentAction(
        name=name,
        timeout=timeout,
        interval=interval,
        role=role,
        depth=depth,
        start_delay=delay,
        automatic="automatic" in flags,
        on_target="on_target" in flags,
    )


def _unescape(text: str) -> str:
    """Returns a value of a table with its escaped tabs, newlines and backslashes restored."""
    escapes = {"t": "\t", "n": "\n", "\\": "\\"}
    return re.sub(r"\\([tn\\])", lambda match: escapes[match[1]], text) if "\\" in text else text
