"""Resource and fence agents: their parameters, actions and recommended times, from their meta-data.

tests/agents.py generates the tables in `metadata/` from the packages in MADE_FROM. The tables in
`metadata/upstream/` have the same form. They hold the agents of vendors and of newer releases, read from
the source file that each `agent` row names. What meta-data doesn't say is in `agent_traits.py`.

An agent that is missing here may exist nevertheless: no rule may call it wrong.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping
from functools import cache, reduce
from types import MappingProxyType
from typing import Literal, NamedTuple

from hadoctor.source import suggest
from hadoctor.util.package_data import list_folder, read_text

MADE_FROM = (
    "resource-agents 1:4.12.0-2, pacemaker 2.1.5-1+deb12u1, fence-agents 4.12.1-1 and others"
    " of Debian 12"
)
"""The packages that the data are from; `Agent.package` names that of an agent."""

_FOLDER = os.path.join(os.path.dirname(__file__), "metadata")
_WORD = re.compile(r"[\w.+@/-]+")
_USUAL = ("resource-agents", "pacemaker-resource-agents", "pacemaker")
"""The packages whose OCF agents every cluster node has."""
_UPSTREAM = "upstream"
_SAP = ("SAPHana", "SAPHanaController", "SAPHanaFilesystem", "SAPHanaTopology", "SAPStartSrv")
ALIASES: Mapping[str, str] = {
    **{f"ocf:heartbeat:{type}": f"ocf:suse:{type}" for type in _SAP},
    "ocf:suse:aws-vpc-move-ip": "ocf:heartbeat:aws-vpc-move-ip",
    "ocf:suse:aws-vpc-route53": "ocf:heartbeat:aws-vpc-route53",
}
"""Agents that a distribution ships under another provider, each with its original."""
_COPIED_PROVIDERS = ("heartbeat", "pacemaker", "suse", "linbit")


class Parameter(NamedTuple):
    """A parameter of an agent. Defaults are those of Debian: paths may differ elsewhere."""

    name: str
    type: str
    """string, integer, boolean, second or select, as the agent declares it."""
    required: bool = False
    unique: bool = False
    """Two resources of the agent must not have the same value."""
    default: str | None = None
    words: tuple[str, ...] = ()
    """The values of a select."""
    deprecated: bool = False
    obsoletes: str = ""
    """The deprecated parameter that this one replaces."""
    reloadable: bool = False
    unique_group: str = ""
    """The combination of all parameters with the same group must be unique."""
    since: str = ""
    """The release of the package that added it, if that is newer than the one in MADE_FROM."""


class Action(NamedTuple):
    """An action of the agent, with the recommended times as text: `20s`, `20`."""

    name: str
    timeout: str = ""
    interval: str = ""
    role: str = ""
    depth: str = ""
    start_delay: str = ""
    automatic: bool = False
    """Whether a fence agent's `on` runs when a node joins (unfencing)."""
    on_target: bool = False


class Agent(NamedTuple):
    name: str
    """As in a configuration: ocf:heartbeat:IPaddr2, stonith:fence_ipmilan."""
    package: str
    """The package that the data are from, with its version."""
    parameters: Mapping[str, Parameter]
    actions: tuple[Action, ...]
    source: str = ""
    """Repository, revision and file that the data were read from; empty for those of MADE_FROM."""
    original: str = ""
    """For a copy under another provider: the agent that the data are from."""

    @property
    def presumed(self) -> bool:
        """Returns whether only its name says that it is a copy. It may have been changed in any way."""
        return bool(self.original) and self.name not in ALIASES

    @property
    def label(self) -> str:
        """The name for messages."""
        return f"{self.name} (checked as {self.original})" if self.presumed else self.name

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

    def takes(self, parameter: str) -> bool:
        """Returns whether the agent has this parameter, or the fencer reads it for a fence agent."""
        if parameter in self.parameters:
            return True
        if not self.name.startswith("stonith:"):
            return False
        # Agents built on fencing.py also accept the name of the command-line option, which has dashes.
        # Only they have shell_timeout. A deprecated name has no option of its own.
        option = self.parameters.get(parameter.replace("-", "_"))
        if option and not option.deprecated and "shell_timeout" in self.parameters:
            return True
        return parameter in _of_the_fencer()

    def advice(self, action: str, role: str = "") -> Action | None:
        """The first action with this name, and with this role if there is one."""
        for found in self.actions:
            if found.name == action and (not role or found.role.lower() == role.lower()):
                return found
        return None


@cache
def ocf_providers(type: str) -> tuple[str, ...]:
    """The providers of an OCF agent with this name, the default of crmsh first. It ignores case
    (crm_resource --list-ocf-alternatives, which crmsh uses).

    Only the usual agents count: those of resource-agents and of Pacemaker itself. Other installed agents
    differ between nodes. If crmsh does not find an agent, it assumes heartbeat.
    """
    if not _WORD.fullmatch(type):
        return ()
    return tuple(
        provider
        for provider in ("heartbeat", "pacemaker")
        if any(
            f"\nagent\t{type}\t{package}\n".lower() in _lower_table(provider) for package in _USUAL
        )
    )


@cache
def _lower_table(provider: str) -> str:
    return _table("ocf", provider).lower()


@cache
def agent(cls: str, provider: str, type: str) -> Agent | None:
    """The data of an agent; None if it is unknown. `provider` is empty except for class ocf.

    A configuration doesn't say which release is installed, so the result accepts what any release accepts.
    """
    found = releases(cls, provider, type)
    if not found:
        return None
    return reduce(_merge, found)


@cache
def releases(cls: str, provider: str, type: str) -> tuple[Agent, ...]:
    """The data of each known release of an agent, that of MADE_FROM first. A copy has those of its
    original."""
    if not _WORD.fullmatch(type):
        return ()
    found = tuple(_entries(cls, provider, type))
    if found or cls != "ocf" or not re.fullmatch(r"[\w.-]+", provider):
        return found
    name = f"ocf:{provider}:{type}"
    if provider in ("heartbeat", "pacemaker") and name not in ALIASES:
        return ()  # Their contents are known, so this is more likely the wrong provider.
    originals = (tuple(_entries(cls, other, type)) for other in _COPIED_PROVIDERS)
    return tuple(
        one._replace(name=name, original=one.name) for one in next(filter(None, originals), ())
    )


def packaged(cls: str, provider: str, type: str) -> Agent | None:
    """Like `agent`, but only for the agents of MADE_FROM, which tests compare with the real crm shell."""
    found = agent(cls, provider, type)
    return None if found is None or found.source or found.original else found


def _merge(first: Agent, other: Agent) -> Agent:
    parameters = dict(first.parameters)
    for name, parameter in other.parameters.items():
        if name not in parameters or not parameter.required:
            parameters[name] = parameters.get(name, parameter)._replace(required=False)
    more = (action for action in other.actions if first.advice(action.name) is None)
    return first._replace(parameters=MappingProxyType(parameters), actions=(*first.actions, *more))


def _entries(cls: str, provider: str, type: str) -> Iterator[Agent]:
    for table in (_table(cls, provider), _table(cls, provider, _UPSTREAM)):
        start = -1
        while (start := table.find(f"\nagent\t{type}\t", start + 1)) >= 0:
            yield _entry(cls, provider, table, start)


def _entry(cls: str, provider: str, table: str, start: int) -> Agent:
    end = min(at for at in (table.find("\nagent\t", start + 1), len(table)) if at > 0)
    head, *rows = table[start + 1 : end].splitlines()
    _, type, package, *source = head.split("\t")
    found = re.search(rf"^from\t({re.escape(package)} .*)", table, re.M)
    parameters = [_parameter(row.split("\t")) for row in rows if row.startswith("parameter\t")]
    actions = [_action(row.split("\t")) for row in rows if row.startswith("action\t")]
    if cls == "stonith":
        # So does Pacemaker change what a fence agent says before it shows it to anybody.
        parameters = [
            parameter._replace(required=parameter.required and parameter.name != "action")
            for parameter in parameters
        ]
        actions += [Action("stop", "20s"), Action("start", "20s")]
    return Agent(
        ":".join(part for part in (cls, provider, type) if part),
        found[1] if found else package,
        MappingProxyType({parameter.name: parameter for parameter in parameters}),
        tuple(actions),
        "".join(source),
    )


def names() -> Iterator[str]:
    """The names of all known agents, e.g. ocf:heartbeat:IPaddr2 and stonith:fence_ipmilan."""
    return iter(dict.fromkeys((*_names(""), *_names(_UPSTREAM), *ALIASES)))


def _names(folder: str) -> Iterator[str]:
    files = list_folder(os.path.join(_FOLDER, folder))
    for stem in (name.removesuffix(".tsv") for name in files if name.endswith(".tsv")):
        cls, _, provider = stem.partition("-")
        start = f"{cls}:{provider}:" if provider else f"{cls}:"
        for name in re.findall(r"(?m)^agent\t([^\t\n]+)", _table(cls, provider, folder)):
            yield start + name


def near(cls: str, provider: str, type: str) -> str | None:
    """The full name of the known agent that is probably meant: with other case, another provider, or a
    typo."""
    known = [name for name in names() if name.startswith(f"{cls}:")]
    types = {name.rpartition(":")[2] for name in known}
    same = next((t for t in sorted(types) if t.lower() == type.lower()), None)
    meant = same if same is not None else suggest(type, sorted(types))
    found = [name for name in known if name.endswith(f":{meant}")]
    return next(
        (n for n in found if n.startswith(f"{cls}:{provider}:")), found[0] if found else None
    )


@cache
def _of_the_fencer() -> frozenset[str]:
    from hadoctor.model.pacemaker.option import Place
    from hadoctor.model.pacemaker.options import names

    return frozenset(names(Place.FENCE))


@cache
def _table(cls: str, provider: str, folder: str = "") -> str:
    """A table of `metadata/`, with a row per fact; empty if there is none for the class or provider."""
    stem = f"{cls}-{provider}" if provider else cls
    if not re.fullmatch(r"[a-z0-9-]+", stem):
        return ""
    try:
        return read_text(os.path.join(_FOLDER, folder, f"{stem}.tsv"))
    except OSError:
        return ""


def _parameter(row: list[str]) -> Parameter:
    _, name, kind, flags, default, words, obsoletes, group, since = row + [""] * (9 - len(row))
    return Parameter(
        name,
        kind,
        required="required" in flags.split(),
        unique="unique" in flags.split(),
        default=_plain(default[1:]) if default else None,
        words=tuple(map(_plain, words.split("|"))) if words else (),
        deprecated="deprecated" in flags.split(),
        obsoletes=obsoletes,
        reloadable="reloadable" in flags.split(),
        unique_group=group,
        since=since,
    )


def _action(row: list[str]) -> Action:
    _, name, timeout, interval, role, depth, delay, flags = row + [""] * (8 - len(row))
    return Action(
        name, timeout, interval, role, depth, delay, "automatic" in flags, "on_target" in flags
    )


def _plain(text: str) -> str:
    """The original text of a value that was stored on one line."""
    escapes = {"t": "\t", "n": "\n", "\\": "\\"}
    return re.sub(r"\\([tn\\])", lambda m: escapes[m[1]], text) if "\\" in text else text


# What the meta-data of an agent doesn't say: from its source code, and from its vendor's guides.


class Need(NamedTuple):
    """The agent refuses to run unless a meta attribute of its clone has one of these values."""

    name: str
    values: tuple[str, ...]
    waived_by: str = ""
    """A parameter that turns the check off."""


class Traits(NamedTuple):
    runs_as: Literal["", "clone", "promotable clone"] = ""
    """What the agent has to be part of; empty if it also works on its own."""
    needs: tuple[Need, ...] = ()
    monitor: Literal["needed", "optional", "forbidden"] = "needed"
    failure_timeout: int | None = None
    """The shortest failure-timeout in the vendor's guides, in milliseconds."""
    timeouts: tuple[tuple[str, int], ...] = ()
    """Actions for which the vendor's guides set a shorter timeout than the meta-data, in milliseconds."""
    unordered: bool = False
    """Whether the vendor's guides colocate resources with its promoted instance without an order."""
    generated: bool = False
    """Whether a tool of the vendor writes the constraints and defaults of the whole cluster."""
    sets: tuple[str, ...] = ()
    """Patterns for the node attributes that it sets, except those that a parameter names in full. `{name}`
    is the value of a parameter, `{id}` the id of the resource."""


_NOTIFY = Need("notify", ("true",))
_ONE_PER_NODE = (Need("clone-node-max", ("1",)), Need("promoted-node-max", ("1",)))
_ONE_PROMOTED = Need("promoted-max", ("1",))

_WITH_MANY_ATTRIBUTES = """
    heartbeat:SysInfo heartbeat:azure-events heartbeat:db2 heartbeat:galera heartbeat:lxd-info
    heartbeat:machine-info heartbeat:mariadb heartbeat:mpathpersist heartbeat:openstack-info
    heartbeat:podman-etcd heartbeat:rabbitmq-cluster heartbeat:rabbitmq-server-ha heartbeat:sg_persist
    linbit:drbd-attr pacemaker:SysInfo seapath:ntpstatus seapath:ptpstatus
""".split()

_ORDINARY = Traits()
TRAITS: Mapping[str, Traits] = {
    **{f"ocf:{name}": Traits(sets=("*",)) for name in _WITH_MANY_ATTRIBUTES},
    **{
        f"ocf:heartbeat:{name}": Traits(failure_timeout=10_000, generated=True)
        for name in ("db2ethmon", "db2hadr", "db2inst")
    },
    "ocf:heartbeat:MailTo": Traits(monitor="optional"),
    "ocf:heartbeat:SAPInstance": Traits(
        failure_timeout=60_000, sets=("runs_ers_{InstanceName:.3}",)
    ),
    "ocf:heartbeat:azure-events-az": Traits(
        "clone", failure_timeout=120_000, sets=("azure-events*",)
    ),
    "ocf:heartbeat:ethmonitor": Traits(sets=("ethmonitor-{interface}",)),
    "ocf:heartbeat:ovsmonitor": Traits(sets=("ovsmonitor-*",)),
    "ocf:heartbeat:pgsql": Traits(sets=("{id}-*",)),
    "ocf:heartbeat:pgsqlms": Traits("promotable clone", (_NOTIFY, _ONE_PROMOTED)),
    "ocf:linbit:drbd": Traits(
        "promotable clone",
        (
            _NOTIFY._replace(waived_by="ignore_missing_notifications"),
            *_ONE_PER_NODE,
            Need("promoted-max", ("1", "2", "0")),
        ),
    ),
    "ocf:mssql:ag": Traits(
        "promotable clone", (_NOTIFY,), failure_timeout=30_000, sets=("{id}-*",)
    ),
    "ocf:mssql:agv2": Traits("promotable clone", failure_timeout=30_000),
    "ocf:ovn:ovndb-servers": Traits("promotable clone"),
    "ocf:pacemaker:attribute": Traits(sets=("opa-{id}*",)),
    "ocf:pacemaker:remote": Traits(monitor="optional"),
    "ocf:rabbitmq:rabbitmq-server-ha": Traits("promotable clone", sets=("rabbit-*",)),
    "ocf:suse:SAPHana": Traits(
        "promotable clone",
        (Need("clone-max", ("2",)), *_ONE_PER_NODE, _ONE_PROMOTED),
        timeouts=(("stop", 600_000), ("promote", 900_000)),
        unordered=True,
    ),
    "ocf:suse:SAPHanaController": Traits(
        "promotable clone", (*_ONE_PER_NODE, _ONE_PROMOTED), unordered=True
    ),
    "ocf:suse:SAPHanaFilesystem": Traits("clone"),
    "ocf:suse:SAPHanaTopology": Traits(
        "clone", _ONE_PER_NODE[:1], sets=("hana_{SID}_*", "lpa_{SID}_*")
    ),
    "ocf:suse:SAPStartSrv": Traits(monitor="forbidden"),
    "stonith:fence_azure_arm": Traits(failure_timeout=120_000),
}


def traits(name: str) -> Traits:
    """The traits of an agent. For a copy, pass the name of the original."""
    return TRAITS.get(name, _ORDINARY)
