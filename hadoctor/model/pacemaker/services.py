"""The catalogue of services: the built-in services.toml, and the entries that a site (the user's
organization) adds for its own services. It gives the units, files and attributes of a resource's
service."""

from __future__ import annotations

import os
import posixpath
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from hadoctor.model.address import IpLiteral
from hadoctor.model.pacemaker.agent_info import is_address
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import did_you_mean, either
from hadoctor.spelling import suggest
from hadoctor.util.package_files import read_text
from hadoctor.util.toml import parse_toml

UNIT_CLASSES = ("systemd", "service", "lsb")
"""The resource classes whose type names a systemd unit or an init script, as in `systemd:nginx`."""
SERVICE_PROVIDERS = ("heartbeat", "percona")
"""An agent that the catalogue lists without a provider matches these providers."""
CATALOGUE_NAME = "services.toml"
REPLICATIONS = ("", "drbd", "hana", "mysql", "paf", "pgsql", "redis")
"""The allowed values of `ServiceEntry.replication`: how a service replicates its data, if it does."""
WEB_SERVERS = ("", "apache", "haproxy", "nginx")
"""The allowed values of `ServiceEntry.web_server`."""
ADDRESS = "{address}"
"""The only placeholder of a request. It becomes a parsed IP address, never any text from the CIB."""
_UNIT_SUFFIXES = (".service", ".socket", ".timer", ".path", ".mount", ".target")
_PLACEHOLDER = re.compile(r"\{(\w+)(?::(\w+))?\}")
"""Matches `{name}`, the value of a parameter, and `{name:modifier}`. The modifier is `lower`, `upper`, or the
name of an option whose value is taken from `option=...` within the parameter."""


class ServiceEntry(NamedTuple):
    """What is known about a service. docs/site-rules.md describes the common fields.

    In the catalogue, values can have placeholders for parameters; `service_of` replaces them. `binary`,
    `config`, `data`, `user`, `socket` and `tester` list alternatives: the first one that exists counts.

    `also_reads`, `repeatable`, `per_node`, `per_replica` and `folders` name settings in lower case, with `_`
    for `-`. All of these except `also_reads` accept `*` as a wildcard."""

    name: str
    agents: tuple[str, ...] = ()
    units: tuple[str, ...] = ()
    processes: tuple[str, ...] = ()
    binary: tuple[str, ...] = ()
    config: tuple[str, ...] = ()
    includes: tuple[str, ...] = ()
    compared: tuple[str, ...] = ()
    """The files that must be equal on all nodes. A folder ends with `/`."""
    data: tuple[str, ...] = ()
    logs: tuple[str, ...] = ()
    log_setting: str = ""
    """The setting in the configuration file that names a further log."""
    refuses: tuple[str, ...] = ()
    """Regular expressions for the log lines that say that it refuses clients. The next two fields have those
    that end a refusal, and those that explain it. A capture group names the affected part, such as a
    backend. Without `recovers`, a refusal counts for 30 seconds."""
    recovers: tuple[str, ...] = ()
    refusal_reasons: tuple[str, ...] = ()
    rejects: tuple[str, ...] = ()
    """Regular expressions for the log lines that say that it has turned one client away. That client may be
    at fault, so such a line only keeps a socket from counting as evidence."""
    user: tuple[str, ...] = ()
    socket: tuple[str, ...] = ()
    ports: tuple[str, ...] = ()
    tester: tuple[str, ...] = ()
    """The program that tests the configuration, if that is not `binary`. `test` is the whole command."""
    test: tuple[str, ...] = ()
    arguments: tuple[str, ...] = ()
    """What `{arguments}` in `test` stands for, unless the resource's unit has the arguments."""
    test_passes: str = ""
    """A text in the output of `test` that means success, whatever the exit code."""
    invalid_line: str = "hadoctor_invalid_setting = 1"
    """What `test` must reject at the end of `config`."""
    test_as_user: bool = False
    """Whether `test` must run as `user`."""
    folders: tuple[str, ...] = ()
    """Patterns for the settings that name a folder which the service does not create."""
    compare_settings: bool = False
    """Whether the settings in `config` and `also_reads` must be equal on all nodes, except those that match
    `per_node`. Only the last line of a setting counts, unless it matches `repeatable`. Each line must begin
    with a name."""
    also_reads: tuple[str, ...] = ()
    """Further files to compare: paths, which can use `{data}`, or the settings that name them."""
    per_node: tuple[str, ...] = ()
    """The settings that may differ between nodes, as `name` or `section/name`."""
    repeatable: tuple[str, ...] = ()
    backends: tuple[str, ...] = ()
    """The settings that name a server. Only site rules read them, as footprints show the servers."""
    replication: str = ""
    attributes: tuple[str, ...] = ()
    """Patterns for the node attributes and cluster properties that the agent writes."""
    from_cib: frozenset[str] = frozenset()
    """The values that were made from parameters. Whoever can write the CIB has chosen them, so root must
    not run or show such a file without checking it."""
    web_server: str = ""
    """The syntax of its configuration, if it is a web server or proxy. It is then sent a GET."""
    request: tuple[str, ...] = ()
    """The site's command that acts as a client. It is never filled in from the CIB: see `site_request`."""
    replica_answers: tuple[str, ...] = ()
    """Regular expressions for further ways in which a sound replica declines the request."""
    resources: tuple[str, ...] = ()
    """The IDs of the resources that the request is for, if not for all with its agents and units."""
    per_replica: tuple[str, ...] = ()
    """Like `per_node`, but only for a service that is cloned. A single instance has no replica."""
    private: tuple[str, ...] = ()
    """The settings whose files it refuses if other users have access to them, and `data` for that folder."""

    @property
    def has_only_request(self) -> bool:
        """Returns whether the entry only adds a request, and so does not replace a built-in one."""
        rest = self._replace(agents=(), units=(), request=(), replica_answers=(), resources=())
        return bool(self.request) and rest == ServiceEntry(self.name)

    def request_command(self, address: IpLiteral) -> tuple[str, ...]:
        """Returns the site's request for an address. In a URL, an IPv6 address gets brackets."""
        in_url = f"[{address}]" if address.family == 6 else str(address)
        return tuple(
            re.sub(r"(?<=[/@])\{address\}", in_url, word).replace(ADDRESS, str(address))
            for word in self.request
        )

    def test_command(self, tester: str, config: str = "", data: str = "") -> tuple[str, ...]:
        """Returns the command that tests the configuration, with the alternatives that exist on a node."""
        values = {"tester": tester, "config": config, "data": data}
        return tuple(
            _PLACEHOLDER.sub(lambda match: values.get(match[1], match[0]), word)
            for template in self.test
            for word in (self.arguments if template == "{arguments}" else (template,))
        )


def read_catalogue(text: str) -> tuple[ServiceEntry, ...]:
    """Reads a catalogue of services. Raises ValueError with the reason."""
    return parse_entries(parse_toml(text))


def parse_entries(tables: Mapping[str, Any]) -> tuple[ServiceEntry, ...]:
    """Validates entries, given by their names. Raises ValueError, which never quotes a request."""
    return tuple(_parse_entry(name, table) for name, table in tables.items())


def _parse_entry(name: str, table: object) -> ServiceEntry:
    if not isinstance(table, dict):
        raise ValueError(f"{name!r} must be a table, such as [{name}]")
    fields: dict[str, Any] = {"name": name}
    for key, value in table.items():
        _check_key_and_type(name, key, value)
        fields[key] = tuple(value) if isinstance(value, list) else value
    entry = ServiceEntry(**fields)
    _check_values(name, entry, has_request="request" in table)
    return entry


def _check_key_and_type(name: str, key: str, value: object) -> None:
    if key not in ServiceEntry._fields or key == "from_cib":
        raise ValueError(
            f"[{name}]: unknown key {key!r}{did_you_mean(suggest(key, ServiceEntry._fields))}"
        )
    default = getattr(ServiceEntry(""), key)
    if isinstance(default, tuple):
        if not isinstance(value, list) or not all(isinstance(word, str) for word in value):
            raise ValueError(f"[{name}]: {key} must be a list of strings")
    elif type(value) is not type(default):
        kind = "true or false" if isinstance(default, bool) else "a string"
        raise ValueError(f"[{name}]: {key} must be {kind}")


def _check_values(name: str, entry: ServiceEntry, *, has_request: bool) -> None:
    if not (entry.agents or entry.units or (entry.resources and entry.has_only_request)):
        or_resources = ", or resources" if entry.has_only_request else ""
        raise ValueError(f"[{name}] needs agents or units{or_resources}")
    if why := _why_request_invalid(entry, is_set=has_request):
        raise ValueError(f"[{name}]: {why}")
    if not re.fullmatch(r"[\w|-]*", entry.log_setting):
        raise ValueError(f"[{name}]: log_setting must be the name of a setting")
    for pattern in (
        *entry.refuses,
        *entry.recovers,
        *entry.refusal_reasons,
        *entry.rejects,
        *entry.replica_answers,
    ):
        try:
            re.compile(pattern)
        except re.error as error:
            raise ValueError(f"[{name}]: {pattern!r} is not a regular expression") from error
    if entry.replication not in REPLICATIONS:
        raise ValueError(f"[{name}]: replication must be {either(REPLICATIONS[1:])}")
    if entry.web_server not in WEB_SERVERS:
        raise ValueError(f"[{name}]: web_server must be {either(WEB_SERVERS[1:])}")


def _why_request_invalid(entry: ServiceEntry, *, is_set: bool) -> str:
    if not is_set:
        unused = entry.resources or entry.replica_answers
        return "resources and replica_answers need a request" if unused else ""
    program, *arguments = entry.request or ("",)
    if not re.fullmatch(r"[\w.+-]+|/[^{\0]+", program):
        return (
            "request must begin with the name or the absolute path of a program, and nothing else"
        )
    if any("\0" in word for word in arguments):
        return "request must not contain a NUL character"
    # Without the address, it would ask the primary when it is meant to try a replica.
    if not any(ADDRESS in word for word in arguments):
        return f"request must contain {ADDRESS}"
    return ""


_BUILT_IN = read_catalogue(read_text(os.path.join(os.path.dirname(__file__), CATALOGUE_NAME)))
_site_entries: list[ServiceEntry] = []


def set_site_services(entries: Iterable[ServiceEntry]) -> None:
    """Replaces the entries of the site. They name programs for root to run, so they must come from a place
    that is trusted with code."""
    _site_entries[:] = entries


def catalogue() -> tuple[ServiceEntry, ...]:
    """Returns the entries that describe services. Those of the site come first, and so take precedence."""
    return (*(entry for entry in _site_entries if not entry.has_only_request), *_BUILT_IN)


def catalogue_entry(agent: str) -> ServiceEntry | None:
    """Returns the entry for an agent such as `ocf:heartbeat:nginx` or `systemd:nginx`, with its
    placeholders."""
    return _first_match(agent, catalogue())


def foreign_owner(path: str, agent: str) -> str:
    """Returns the name of the service in whose folder a configuration is, if the agent is known to run
    another service."""
    own = catalogue_entry(agent)
    owners = [
        entry
        for entry in catalogue()
        for folder in map(posixpath.dirname, entry.config)
        if folder.startswith("/etc/") and path.startswith(f"{folder}/")
    ]
    if not (own and own.config and owners):
        return ""
    # Two entries may describe the same program, or a fork of it.
    is_own = any(entry.name == own.name or {*entry.units} & {*own.units} for entry in owners)
    return "" if is_own else owners[0].name


def _first_match(agent: str, entries: Iterable[ServiceEntry]) -> ServiceEntry | None:
    class_, _, name = agent.replace("::", ":").partition(":")
    if class_ in UNIT_CLASSES:
        # `booth@a.service` becomes `booth`.
        stem = unit_name(name).rpartition(".")[0].partition("@")[0]
        return next((entry for entry in entries if stem in entry.units), None)
    provider, _, type_ = name.partition(":")
    names = {name, type_} if provider in SERVICE_PROVIDERS else {name}
    matching = (entry for entry in entries if not names.isdisjoint(entry.agents))
    return next(matching, None) if class_ == "ocf" else None


def site_request(resource: Resource) -> ServiceEntry | None:
    """Returns the site's entry with the request for a primitive. One that names the resource takes precedence
    over one for its agent. A group or clone stands for its last primitive that is not an address."""
    entries = [entry for entry in _site_entries if entry.request]
    for owner in resource.self_and_ancestors:
        named = next((entry for entry in entries if owner.id in entry.resources), None)
        if named and max(reversed([*owner.primitives()]), key=_is_not_address) is resource:
            return named
    general = [entry for entry in entries if not entry.resources]
    names = (resource.agent.name, resource.agent.original_name) if resource.agent else ()
    return next(filter(None, (_first_match(name, general) for name in names)), None)


def _is_not_address(resource: Resource) -> bool:
    return not is_address(resource)


def unit_name(type_: str) -> str:
    """Returns the unit that a resource of this type stands for: `nginx.service` for `nginx`."""
    return type_ if type_.endswith(_UNIT_SUFFIXES) else f"{type_}.service"


_GENERAL = ServiceEntry(
    "",
    binary=("{binary}", "{binfile}"),
    config=("{config}", "{configfile}", "{conffile}", "{config_file}"),
    logs=("{log}", "{logfile}", "{log_file}", "{errlogfile}"),
    user=("{user}",),
)
"""The entry for a service that is not in the catalogue. It uses the parameter names of most agents."""


def service_of(resource: Resource) -> ServiceEntry:
    """Returns what is known about the service of a primitive, with its parameters filled in. A service that
    is not in the catalogue is described by its parameters with common names, such as `config`."""
    agent = resource.agent
    if agent is None:
        return ServiceEntry(resource.id)

    def parameter(name: str) -> str:
        # Pacemaker passes no parameters to units and init scripts.
        setting = resource.param(name) if agent.class_ == "ocf" else None
        return "" if setting is None or setting.secret else setting.value or ""

    entry = _entry_of(resource) or _GENERAL._replace(name=agent.type)
    return fill_in(entry, resource.id, parameter)


def _entry_of(resource: Resource) -> ServiceEntry | None:
    agent = resource.agent
    return catalogue_entry(agent.name) or catalogue_entry(agent.original_name) if agent else None


def fill_in(entry: ServiceEntry, resource: str, parameter: Callable[[str], str]) -> ServiceEntry:
    """Replaces the placeholders of an entry. A value is dropped if one of its parameters is not set."""
    from_cib: set[str] = set()
    known = {"id": resource}

    def replacement(match: re.Match[str]) -> str:
        value, modifier = known.get(match[1]) or parameter(match[1]), match[2]
        if modifier in ("lower", "upper"):
            return value.lower() if modifier == "lower" else value.upper()
        option = modifier and re.search(rf"(?<!\w){modifier}=[\"']?([^\s\"']+)", value)
        return option[1] if option else "" if modifier else value

    def expand(templates: tuple[str, ...], *, alternatives: bool = True) -> tuple[str, ...]:
        values = []
        for template in templates:
            matches = list(_PLACEHOLDER.finditer(template))
            if not all(map(replacement, matches)):
                continue
            value = _PLACEHOLDER.sub(replacement, template)
            value = posixpath.normpath(value) if value.startswith("/") else value
            if any(match[1] not in known or known[match[1]] in from_cib for match in matches):
                from_cib.add(value)
            # A value from the resource's parameters replaces all alternatives, even if that file does not
            # exist.
            if matches and alternatives:
                return (value,)
            values.append(value)
        return tuple(dict.fromkeys(values))

    data = expand(entry.data)
    known["data"] = data[0] if data else ""
    binary = expand(entry.binary)
    return entry._replace(
        binary=binary,
        config=expand(entry.config),
        data=data,
        logs=tuple(path for path in expand(entry.logs, alternatives=False) if path != "/dev/null"),
        user=expand(entry.user),
        socket=expand(entry.socket),
        ports=tuple(port for port in expand(entry.ports) if re.fullmatch(r"[0-9]{1,5}", port)),
        tester=expand(entry.tester) or binary if entry.test else (),
        attributes=expand(entry.attributes, alternatives=False),
    )._replace(from_cib=frozenset(from_cib))


def site_request_names() -> set[str]:
    return {entry.name for entry in _site_entries if entry.request}


def requests_without_resource(pacemaker: Pacemaker) -> list[str]:
    """Returns the first ID of each of the site's requests that is only for resources that a cluster lacks."""
    named = (entry.resources for entry in _site_entries if entry.resources)
    return [ids[0] for ids in named if pacemaker.resources.keys().isdisjoint(ids)]


def unused_requests(pacemaker: Pacemaker) -> list[str]:
    """Returns the names of the site's entries whose request is for no resource of a cluster."""
    used = set(map(site_request, pacemaker.services))
    return [entry.name for entry in _site_entries if entry.request and entry not in used]


def agent_attributes(pacemaker: Pacemaker) -> list[str]:
    """Returns patterns for the node attributes and cluster properties that agents write by themselves."""
    patterns: list[str] = []
    for resource in pacemaker.services:
        if (entry := _entry_of(resource)) and entry.attributes:
            patterns += service_of(resource).attributes
        if resource.promotable:
            patterns += f"master-{resource.id}", f"master-{resource.id}:*"
    return patterns


def competing_units(resources: Iterable[Resource]) -> Iterator[tuple[Resource, str]]:
    """Yields each active resource that Pacemaker starts without systemd, with each unit that runs the same
    service. If both start, the service runs twice."""
    for resource in resources:
        if (
            not resource.is_left_inactive
            and resource.agent is not None
            and resource.agent.class_ in ("ocf", "lsb")
        ):
            yield from ((resource, unit) for unit in service_units(resource))


def service_units(resource: Resource) -> tuple[str, ...]:
    """Returns the names of the units for a resource's service, with a suffix such as `.service`; empty if
    they are unknown."""
    agent = resource.agent
    if agent is None:
        return ()
    if agent.class_ in UNIT_CLASSES:
        return (unit_name(agent.type),)
    entry = catalogue_entry(agent.name)
    return tuple(map(unit_name, entry.units)) if entry else ()


def service_files(resource: Resource) -> Iterator[str]:
    """Yields the configuration files of a resource that must be equal on all nodes that can run it. A path
    that ends with a slash stands for all files in that folder."""
    if entry := _entry_of(resource):
        yield from entry.compared


# Lookup tables from the built-in entries. The probes read the first two: the units of each agent, and the
# files to compare for each agent or unit, both separated by spaces. The third gives the agent for a unit.
UNITS_BY_AGENT = {
    agent: " ".join(entry.units) for entry in _BUILT_IN for agent in entry.agents if entry.units
}
CONFIG_FILES = {
    name.rpartition(":")[2]: " ".join(entry.compared)
    for entry in _BUILT_IN
    for name in (*entry.agents, *entry.units)
    if entry.compared
}
