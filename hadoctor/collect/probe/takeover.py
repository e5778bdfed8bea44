"""Finds what each resource needs in order to start on this node, and whether it is there.

A `Need` is one such requirement: a file, program, unit, account, address, port or passed configuration
test. Every node lists the needs of all resources. `start_obstacles` then compares a standby with the
active node, so that a wrong guess about a need raises no alarm. `footprints` adds what the processes and
scripts of a service show."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Iterable, Iterator
from fnmatch import fnmatchcase
from functools import cached_property
from ipaddress import ip_address
from typing import Any, NamedTuple, TypeVar

from hadoctor.collect.probe.applications.agents import OCF_FOLDER
from hadoctor.collect.probe.applications.config_digests import host_names_and_addresses
from hadoctor.collect.probe.bound_ports import bound_ports
from hadoctor.collect.probe.config_tests import CONFIG_ERROR, service_test
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.footprints import parameter_lines, shares_files, with_services_inspected
from hadoctor.collect.probe.local_cluster import LocalCluster, local_cluster
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.tasks.config_settings import ConfigSetting, read_settings
from hadoctor.collect.probe.tasks.excerpts import file_excerpts
from hadoctor.collect.probe.tasks.paths import (
    FOLDER,
    HIDDEN,
    MISSING,
    PathState,
    account_ids,
    foreign_users,
    inspect_paths,
    is_below,
)
from hadoctor.collect.probe.tasks.service_sources import ServiceQuestion
from hadoctor.collect.probe.tasks.setting_digests import (
    ComparedFiles,
    digest_settings,
    short_digest,
)
from hadoctor.collect.probe.tasks.units import REQUIRED_BY_UNIT, read_units
from hadoctor.collect.probe.tasks.web_ports import PLACEHOLDER_CERTIFICATE
from hadoctor.collect.probe.world import PROCESS_NAME_MAX, PROGRAM_FOLDERS, Mounts, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.readiness import (
    ComparedSetting,
    Need,
    NeedKind,
    Readiness,
    ServiceSettings,
)
from hadoctor.model.pacemaker.agent_info import is_address, is_agent
from hadoctor.model.pacemaker.dependencies import prerequisites
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_paths import ABSOLUTE_PATH, mount_points
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import ServiceEntry, catalogue_entry, service_of, unit_name
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.values import boolean

T = TypeVar("T")
RESOURCES_MAX, TESTS_MAX = 300, 8
_GROUP_PARAMETER = "the parameter group"
_LOG = re.compile(r"log(?!in)")
_CREATED = re.compile(
    r"pid|stat[eus]|sock|(?<!b)lock|te?mp(?!l)|(?<!r)out|err(?!i|orfile)|link|cache|dump|info|run|snap"
    r"|mount_points|lease|chrooted"
)
"""Matches the names of settings for files that a service or its agent creates."""
_WRITTEN = re.compile(r"data|^dir$")
_PROGRAM = re.compile(r"bin(?!d)|^program$|exe|script")
_START_PAGES = ("index.php", "index.html", "index.htm")
_VOLATILE = ("/run", "/var/run", "/var/lock", "/tmp", "/var/tmp", "/proc", "/sys", "/dev/shm")
_CHECKED_PROGRAM = rb"""^(?:\t| {0,4})check_binary "?[a-z][\w.-]{1,40}"?[ \t]*$"""
"""Matches a line with which an agent always insists on a program."""
_STATE_FILE = re.compile(
    r"/var/(?:lib|spool|cache)/.*\.(?!(?:pem|crt|key|c\w*f\w*|sh|py|xml|[jw]ar|d)$)[a-z]+"
)
_HTTPD_INIT = "/usr/libexec/httpd-ssl-gencerts"
_HTTPD_INIT_FILES = (PLACEHOLDER_CERTIFICATE, "/etc/pki/tls/private/localhost.key")


class _Path(NamedTuple):
    """A path that a resource needs. Of several alternatives, one is enough."""

    kind: NeedKind
    alternatives: tuple[str, ...]
    origin: str
    user: str = ""
    access: str = "r"
    certain: bool = False
    is_private: bool = False
    """Whether the service refuses it if other users have access."""


def readiness(world: World) -> Readiness | Unknown:
    local = local_cluster(world, rb"<primitive ")
    if not isinstance(local, LocalCluster):
        return local or Readiness()
    if not world.root:
        return Unknown("only root can check what the services need", Missing.NO_PERMISSION)
    try:
        return _NodeInspector(world, local).readiness()
    except _NoAnswerError as error:
        return error.unknown


def needs_without_test(world: World, local: LocalCluster, resource: Resource) -> list[Need]:
    """Returns what one resource needs on this node. Unlike `readiness`, it runs no program of the service
    and connects nowhere."""
    try:
        return _NodeInspector(world, local, only=resource).named_needs()[0].get(resource, [])
    except _NoAnswerError:
        return []


class _NoAnswerError(Exception):
    def __init__(self, unknown: Unknown) -> None:
        self.unknown = unknown


class _NodeInspector:
    """Checks the needs of all resources together, as each question to a node takes a round trip."""

    def __init__(self, world: World, local: LocalCluster, only: Resource | None = None) -> None:
        self.world, self.pacemaker, self.node = world, local.pacemaker, local.node
        self.node_names = [node.name for node in local.cluster.nodes]
        services = (
            service
            for service in ([only] if only else self.pacemaker.services)
            if service.outermost.kind != "bundle" and service.agent
        )
        self.resources = [service for service in services if not service.is_left_inactive][
            :RESOURCES_MAX
        ]
        self.entries = {resource: _entry(resource) for resource in self.resources}
        """What hadoctor's catalogue of services knows about each resource."""
        self.running = {
            instances.id
            for instances in by_resource(local.cluster)
            if local.node in instances.nodes
        }
        self.provided = sorted(provided_folders(self.pacemaker))
        mounts = world.measure(Mounts)
        self.hidden_folders = [
            *self.provided,
            *(() if isinstance(mounts, Unknown) else mounts.shared_mount_points),
        ]
        """The folders that must not be touched: the cluster mounts them, or any access to them can hang."""
        self.states: dict[tuple[str, str], PathState] = {}
        """The paths that have been inspected, by path and user."""

    def _ask(self, task: Callable[..., T], *arguments: object) -> T:
        answer = self.world.on_node(task, *arguments)
        if isinstance(answer, Unknown):
            raise _NoAnswerError(answer)
        return answer

    def _inspect(self, paths: Iterable[tuple[str, str]]) -> None:
        new = [key for key in dict.fromkeys(paths) if key not in self.states]
        states = self._ask(inspect_paths, new, self.hidden_folders) if new else ()
        self.states |= dict(zip(new, states, strict=True))

    def _first_existing(self, alternatives: Iterable[str], user: str = "") -> str:
        """Returns the first of these inspected paths that is not missing, or an empty string."""
        return next((path for path in alternatives if self.states[path, user].kind != MISSING), "")

    def named_needs(
        self,
    ) -> tuple[
        dict[Resource, list[Need]], dict[Resource, str], dict[Resource, list[ConfigSetting]]
    ]:
        """Returns the needs that the CIB, the units and the configurations name, and for each resource also
        its configuration file and its settings."""
        units = {resource: unit for resource in self.resources if (unit := resource_unit(resource))}
        shown = (
            self._ask(read_units, sorted({*units.values()}), self.hidden_folders) if units else {}
        )
        settings = {
            resource: [*shown.get(units.get(resource, ""), ())] for resource in self.resources
        }
        for resource, entry in self.entries.items():
            self.entries[resource] = _with_unit_settings(entry, settings[resource])
        self._inspect(
            (path, "")
            for entry in self.entries.values()
            for path in (*entry.config, *entry.data, *entry.tester)
        )
        configs = {
            resource: self._first_existing(entry.config) for resource, entry in self.entries.items()
        }
        names = sorted({*configs.values()} - {""})
        read = self._ask(read_settings, names, self.hidden_folders) if names else ()
        by_config = dict(zip(names, read, strict=True))
        for resource, config in configs.items():
            settings[resource] += by_config.get(config, ())
        paths = {resource: [*self._paths(resource, settings[resource])] for resource in settings}
        self._inspect(
            (name, path.user)
            for own in paths.values()
            for path in own
            for name in path.alternatives
        )
        accounts = self._accounts(settings)
        needs = {
            resource: [
                *_unit_needs(resource, settings[resource]),
                *accounts[resource],
                *map(self._judge_path, paths[resource]),
                *self._occupied_path(resource),
                *self._addresses(settings[resource]),
                *(
                    Need(NeedKind.PORT, port, place)
                    for key, port, place in settings[resource]
                    if key == "port"
                ),
            ]
            for resource in self.resources
        }
        return needs, configs, settings

    def readiness(self) -> Readiness:
        needs, configs, settings = self.named_needs()
        tested = [
            resource for resource in needs if self.entries[resource].test and configs[resource]
        ]
        tests = self.world.each(
            lambda resource: self._test(resource, needs[resource], settings[resource]),
            tested[:TESTS_MAX],
        )
        skipped = Need(NeedKind.TEST, "", why_unchecked=f"only {TESTS_MAX} services are tested")
        for number, resource in enumerate(tested):
            needs[resource].append(tests[number] if number < TESTS_MAX else skipped)
        by_id = {resource.id: tuple(dict.fromkeys(own)) for resource, own in needs.items()}
        ports = bound_ports(best_effort(self.world))
        compared = self._compared_settings(configs, settings)
        users = self._mount_users(filter(None, map(resource_unit, self.resources)))
        questions = [self._question(resource, configs[resource]) for resource in self._programs]
        named = Readiness(self.node, by_id, ports, compared, users)._replace(
            hidden_folders=tuple(self.hidden_folders)
        )
        return with_services_inspected(self.world, self.pacemaker, named, questions, _VOLATILE)

    @property
    def _programs(self) -> Iterator[Resource]:
        """Yields the resources that may have processes of their own. Addresses and kernel services have
        only helpers, which come and go."""
        for resource in self.resources:
            if not (is_address(resource) or is_agent(resource, "ocf:heartbeat:nfsserver")):
                yield resource

    def _question(self, resource: Resource, config: str) -> ServiceQuestion:
        entry, unit, agent = self.entries[resource], resource_unit(resource), resource.agent
        is_catalogued = bool(agent and catalogue_entry(agent.name))
        names = entry.processes or map(posixpath.basename, entry.binary)
        return ServiceQuestion(
            id=resource.id,
            is_running=resource.id in self.running,
            # An init script usually hands its work over to systemd.
            unit=unit_name(agent.type) if agent and agent.class_ == "lsb" else unit,
            script="" if resource.agent_metadata or is_catalogued else agent_path(resource),
            config=config,
            parameters=[] if unit else parameter_lines(resource),
            process_names=[name[:PROCESS_NAME_MAX] for name in names],
            is_catalogued=is_catalogued,
            shares_files=shares_files(self.pacemaker, resource),
        )

    def _mount_users(self, units: Iterable[str]) -> dict[str, tuple[str, ...]]:
        """Returns what keeps each mounted file system busy, if its agent may not end other processes."""
        folders = {
            resource.id: posixpath.normpath(setting_text(resource.param("directory")))
            for resource in self.resources
            if resource.id in self.running and is_agent(resource, "ocf:heartbeat:Filesystem")
            if boolean(setting_text(resource.param("force_unmount"))) is False
        }
        if not folders:
            return {}
        users = self._ask(foreign_users, sorted({*folders.values()}), sorted(units))
        return {id_: users[folder] for id_, folder in folders.items() if users[folder]}

    def _compared_settings(
        self, configs: dict[Resource, str], settings: dict[Resource, list[ConfigSetting]]
    ) -> dict[str, ServiceSettings]:
        """Returns the digests of the settings that must be equal on all nodes, by the ID of the resource."""
        services = {}
        for resource, entry in self.entries.items():
            units = tuple(place for key, _, place in settings[resource] if key == "unitfile")
            is_loaded = (
                ConfigSetting("loadstate", "loaded", resource_unit(resource)) in settings[resource]
            )
            config = (configs[resource],) if entry.compare_settings and configs[resource] else ()
            # The lack of the unit or of the main file is reported as an unmet need.
            if config or (is_loaded and not (entry.compare_settings and entry.config)):
                data = self._first_existing(entry.data) or "/dev/null"
                others = tuple(name.replace("{data}", data) for name in entry.also_reads if config)
                per_node = (*entry.per_node, *(entry.per_replica if resource.clone else ()))
                services[resource.id] = ComparedFiles(
                    config, units, others, entry.repeatable, per_node
                )
        if not services:
            return {}
        own = {
            word.decode("utf-8", "replace")
            for word in host_names_and_addresses(best_effort(self.world))
        }
        addresses = {word for word in own if re.fullmatch(r"[\d.]+|.*:.*", word)}
        hosts = sorted({*self.node_names, *(own - addresses)})
        fixed = tuple(sorted(map(short_digest, addresses - self._floating)))
        results = self._ask(
            digest_settings, [*map(tuple, services.values())], hosts, self.hidden_folders
        )
        return {
            name: ServiceSettings(tuple(ComparedSetting(*line) for line in lines), unread, fixed)
            for name, (lines, unread) in zip(services, results, strict=True)
        }

    def _paths(self, resource: Resource, settings: list[ConfigSetting]) -> Iterator[_Path]:
        entry, agent = self.entries[resource], resource.agent
        assert agent is not None
        user = entry.user[0] if entry.user else ""
        if script := agent_path(resource):
            kind = NeedKind.AGENT if agent.class_ == "ocf" else NeedKind.PROGRAM
            yield _Path(kind, (script,), agent.name, "", "x", certain=True)
        if agent.class_ == "ocf":
            yield from (
                _Path(NeedKind.PROGRAM, names, agent.name, "", "x")
                for names in (entry.binary, entry.tester)
                if names
            )
            yield from self._agent_paths(resource, user)
        if entry.config:
            yield _Path(NeedKind.FILE, entry.config, entry.name, user)
        if entry.data and agent.class_ == "ocf" and entry.user:
            # Some sites give an agent the folder of the configuration instead.
            is_private = "data" in entry.private and not is_below(entry.data[0], ["/etc"])
            yield _Path(NeedKind.FILE, entry.data, "its data", user, "rw", is_private=is_private)
        data = self._first_existing(entry.data)
        workers = [setting.value for setting in settings if setting.keyword == "user"]
        for keyword, value, place in settings:
            # A web server starts as root, but reads its documents as the configured user.
            has_documents = keyword in ("root", "documentroot")
            reader = workers[-1] if has_documents and workers else user
            # A database looks for a file with a relative path in its data directory.
            if data and keyword.endswith(("_file", "-file")):
                value = posixpath.join(data, value)
            is_folder = any(fnmatchcase(keyword.replace("-", "_"), name) for name in entry.folders)
            # A unit or an agent may create a folder in /run right before the start.
            if is_folder and not is_below(value, ("/run", "/var/run")):
                yield _Path(NeedKind.FILE, (value,), place, user, "rw")
            elif value in self._created_at_start(resource):
                continue
            elif value.startswith("/") and not value.startswith("/dev/"):
                for path in _named_path(keyword, value, place, reader):
                    yield path._replace(is_private=keyword in entry.private)
                if has_documents and not is_below(value, _VOLATILE):
                    pages = tuple(f"{value}/{name}" for name in _START_PAGES)
                    yield _Path(NeedKind.FILE, pages, place, reader)

    def _created_at_start(self, resource: Resource) -> tuple[str, ...]:
        """Returns the files that RHEL's httpd-init.service will create. Apache's unit starts it; its agent
        does not."""
        if resource_unit(resource) != "httpd.service":
            return ()
        paths = (*_HTTPD_INIT_FILES, _HTTPD_INIT)
        self._inspect((path, "") for path in paths)
        has_only_program = self._first_existing(paths) == _HTTPD_INIT
        return _HTTPD_INIT_FILES if has_only_program else ()

    @cached_property
    def _agent_scripts(self) -> dict[str, bytes]:
        """Returns the lines in which the agents name the programs that they need, by the agent's path."""
        paths = sorted({agent_path(resource) for resource in self.resources} - {""})
        return self._ask(file_excerpts, paths, 1 << 18, _CHECKED_PROGRAM)

    def _agent_paths(self, resource: Resource, user: str) -> Iterator[_Path]:
        """Yields the paths in the parameters of an OCF agent, and the programs that it insists on."""
        agent, metadata = resource.agent, resource.agent_metadata
        assert agent is not None
        script = self._agent_scripts.get(agent_path(resource), b"")
        names = [program.decode() for program in re.findall(rb'check_binary "?([\w.-]+)', script)]
        if fstype := setting_text(resource.param("fstype")):
            names.append(f"mount.{fstype}")
        for name in names:
            alternatives = tuple(f"{folder}/{name}" for folder in PROGRAM_FOLDERS)
            yield _Path(NeedKind.PROGRAM, alternatives, agent.name, "", "x")
        known = metadata.parameters.values() if metadata else ()
        # Only the defaults for programs and configurations count. Most others are files that the service
        # writes.
        inputs = (
            parameter
            for parameter in known
            if _PROGRAM.search(parameter.name) or re.search("conf|cfg", parameter.name)
        )
        values = {parameter.name: parameter.default or "" for parameter in inputs}
        for setting in (
            setting for owner in resource.self_and_ancestors for setting in owner.own_params.all
        ):
            # A rule may give each node its own value.
            uncertain = setting.secret or resource.own_params.depends_on_rule(setting.name)
            values[setting.name] = "" if uncertain else setting_text(resource.param(setting.name))
        # A resource that starts before this one may create its disk or interface, unless that resource is
        # only an address, a file system or a known service.
        others = prerequisites(self.pacemaker, resource)[1:]
        has_provider = any(
            not (
                is_address(other)
                or is_agent(other, "ocf:heartbeat:Filesystem")
                or service_of(other).processes
            )
            for other in others
        )
        for name, value in values.items():
            origin = f"the parameter {name}"
            if named := re.fullmatch(r"(?:(UUID|LABEL)=|-([UL]) *)\"?([\w.-]+)\"?", value):
                by_uuid = (named[1] or named[2]).startswith("U")
                value = f"/dev/disk/by-{'uuid' if by_uuid else 'label'}/{named[3]}"
            if (
                name in ("nic", "interface")
                and re.fullmatch(r"[\w.-]+", value)
                and not has_provider
            ):
                yield _Path(NeedKind.INTERFACE, (f"/sys/class/net/{value}",), origin)
            for path in ABSOLUTE_PATH.findall(value):
                if not (name == "device" or path.startswith("/dev/")):
                    yield from _named_path(name.lower(), posixpath.normpath(path), origin, user)
                elif not has_provider:
                    yield _Path(NeedKind.DEVICE, (path,), origin)

    def _judge_path(self, path: _Path) -> Need:
        name = self._first_existing(path.alternatives, path.user)
        if not name:
            first, *others = path.alternatives
            missing = Need(path.kind, first, path.origin, "is missing", path.certain)
            return missing._replace(alternatives=path.alternatives) if others else missing
        state, need = self.states[name, path.user], Need(path.kind, name, path.origin)
        if state.kind == HIDDEN:
            # The file is on shared storage and cannot be checked, so only that location is recorded.
            return need._replace(value=state.real_path)
        access = path.access.replace("r", "x") if state.kind == FOLDER else path.access
        if lacking := [letter for letter in access if letter not in state.access]:
            verb = "written" if "w" in lacking else "executed" if path.access == "x" else "read"
            problem = f"cannot be {verb} by {path.user or 'root'}"
            return need._replace(
                problem=problem, lines=(state.detail,), prevents_start=path.certain
            )
        if path.is_private and state.is_exposed:
            return need._replace(problem="is open to other users", lines=(state.detail,))
        return need._replace(problem="is empty" if state.is_empty and "w" not in access else "")

    def _occupied_path(self, resource: Resource) -> Iterator[Need]:
        """Yields a need if something else is in the place of an agent's mount point or link."""
        is_mount = is_agent(resource, "ocf:heartbeat:Filesystem") and not resource.param("options")
        is_link = is_agent(resource, "ocf:heartbeat:symlink") and not resource.param(
            "backup_suffix"
        )
        name = "link" if is_link else "directory"
        path = posixpath.normpath(setting_text(resource.param(name)))
        if not (is_mount or is_link) or not path.startswith("/") or resource.id in self.running:
            return
        others = [
            folder
            for folder in self.hidden_folders
            if folder != path or self.hidden_folders.count(path) > 1
        ]
        paths = [(path, ""), (setting_text(resource.param("target")), "")]
        state, target = self._ask(inspect_paths, paths, others)
        need = Need(NeedKind.FILE, path, f"the parameter {name}", prevents_start=True)
        exists = state.kind not in (MISSING, HIDDEN)
        if exists and is_mount and state.kind != FOLDER:
            yield need._replace(problem="is not a directory")
        elif exists and is_link and state.real_path != target.real_path:
            yield need._replace(problem="exists, but is not a link to the target")

    def _accounts(
        self, settings: dict[Resource, list[ConfigSetting]]
    ) -> dict[Resource, list[Need]]:
        wanted: dict[Resource, list[Need]] = {}
        for resource, entry in self.entries.items():
            named = [("user", user, entry.name) for user in entry.user[:1]]
            named += [("group", setting_text(resource.param("group")), _GROUP_PARAMETER)]
            named += (
                setting for setting in settings[resource] if setting.keyword in ("user", "group")
            )
            origins = {(keyword, name): origin for keyword, name, origin in named if name}
            wanted[resource] = [
                Need(NeedKind(key[0]), key[1], origin) for key, origin in origins.items()
            ]
        names = [
            sorted({need.name for needs in wanted.values() for need in needs if need.kind is kind})
            for kind in (NeedKind.USER, NeedKind.GROUP)
        ]
        users, groups = self._ask(account_ids, *names) if any(names) else ({}, {})

        def judged(resource: Resource, need: Need) -> Need:
            id_ = (users if need.kind is NeedKind.USER else groups).get(need.name)
            if id_ is None:
                return need._replace(problem="is missing")
            # The number only matters for files that move between the nodes.
            is_shared = shares_files(self.pacemaker, resource)
            # A user that only a configuration names, as for the workers of a web server, may own no such
            # files.
            is_own = need.name in self.entries[resource].user or need.origin == _GROUP_PARAMETER
            return need._replace(value=str(id_) if is_shared and is_own else "")

        return {
            resource: [judged(resource, need) for need in needs]
            for resource, needs in wanted.items()
        }

    @cached_property
    def _floating(self) -> set[str]:
        """Returns the values of all parameters, which include the addresses that the cluster moves."""
        values = (setting for other in self.pacemaker.services for setting in other.own_params.all)
        return {(setting.value or "").lower() for setting in values}

    def _addresses(self, settings: list[ConfigSetting]) -> Iterator[Need]:
        """Yields the addresses that a service binds, except those that the cluster moves."""
        binds = [setting for setting in settings if setting.keyword == "address"]
        interfaces = own_interfaces(self.world) if binds else Unknown("")
        if isinstance(interfaces, Unknown):
            return
        own = {str(address.literal) for address in interfaces.addresses}
        for _, text, place in binds:
            # HAProxy writes the port after an IPv6 address without brackets, so the last part may be one.
            readings = {text.lower(), text.lower().rpartition(":")[0]} - {""}
            try:
                address = ip_address(text)
            except ValueError:
                continue
            is_special = address.is_loopback or address.is_unspecified or address.is_link_local
            if is_special or not self._floating.isdisjoint({*readings, str(address)}):
                continue
            # The kernel refuses to read a sysctl into a large buffer.
            sysctl = f"/proc/sys/net/ipv{address.version}/ip_nonlocal_bind"
            if best_effort(self.world).read(sysctl, 8) == b"0\n":
                problem = "is missing" if own.isdisjoint({*readings, str(address)}) else ""
                yield Need(NeedKind.ADDRESS, text, place, problem)

    def _test(self, resource: Resource, needs: list[Need], settings: list[ConfigSetting]) -> Need:
        entry = self.entries[resource]
        tester, config, data = map(self._first_existing, (entry.tester, entry.config, entry.data))
        test = service_test(entry, (tester, config, data), resource_unit(resource), settings)
        user = entry.user[0] if entry.test_as_user and entry.user else ""
        if why := self._why_not_tested(resource, tester, config, user):
            return test.need._replace(why_unchecked=why)
        need = test.run(self.world, user, self.hidden_folders, needs)
        if any(path in line for path in self._created_at_start(resource) for line in need.lines):
            why = "it needs the certificate that httpd-init.service creates at the first start"
            return test.need._replace(why_unchecked=why)
        if any(map(CONFIG_ERROR.search, need.lines)) and self._has_accepted(
            resource, tester, settings
        ):
            why = "the service runs with a configuration that its test rejects, so it has other options"
            return need._replace(problem="", prevents_start=False, why_unchecked=why)
        return need

    def _has_accepted(self, resource: Resource, tester: str, settings: list[ConfigSetting]) -> bool:
        """Returns whether a service has started after the last change to its configuration and program."""
        names = [name[:PROCESS_NAME_MAX] for name in self.entries[resource].processes]
        processes = self.world.processes(names) if resource.id in self.running else Unknown("")
        program = self.world.stat(self.states[tester, ""].real_path)
        changes = [int(setting.value) for setting in settings if setting.keyword == "changed"]
        if isinstance(processes, Unknown) or isinstance(program, Unknown) or not changes:
            return False
        started = min((process.started or 0 for process in processes), default=0)
        return started > max(*changes, program.changed) + 1

    def _why_not_tested(self, resource: Resource, tester: str, config: str, user: str) -> str:
        """Returns why a test must not run. Whoever can write the CIB must not choose a program for root, nor
        a configuration, which can load one."""
        entry = self.entries[resource]
        if not tester:
            return "its program is not installed"
        program, file = self.states[tester, ""], self.states[config, ""]
        if HIDDEN in (program.kind, file.kind):
            return f"{config if file.kind == HIDDEN else tester} is on shared storage"
        if tester in entry.from_cib:
            raw = catalogue_entry(resource.agent.name) if resource.agent else None
            known = {posixpath.basename(path) for path in (*raw.tester, *raw.binary)} if raw else ()
            folder, name = posixpath.split(program.real_path)
            if not (program.is_trusted and name in known and folder.endswith(("bin", "libexec"))):
                return f"the CIB names {tester}, which is not the service's own program"
        if config in entry.from_cib and user in ("", "root") and not file.is_trusted:
            return f"the CIB names {config}, which others than root can change"
        return ""


def _named_path(name: str, path: str, origin: str, user: str) -> Iterator[_Path]:
    """Yields what must exist for the path in the setting `name`: the file itself, the folder of a log, or
    nothing if the service creates the file."""
    if is_below(path, _VOLATILE) or _STATE_FILE.fullmatch(path):
        return
    if _LOG.search(name) or path.endswith(".log"):
        yield _Path(NeedKind.FILE, (posixpath.dirname(path),), origin)
    elif name in REQUIRED_BY_UNIT:
        is_program = name == "program"
        kind = NeedKind.PROGRAM if is_program else NeedKind.FILE
        # systemd itself reads an environment file.
        reader = "" if name == "environmentfile" else user
        yield _Path(kind, (path,), origin, reader, "x" if is_program else "r", certain=True)
    elif not (_CREATED.search(name) or path.endswith((".pid", ".sock", ".lock"))):
        access = "rw" if user and _WRITTEN.search(name) else "r"
        yield _Path(
            NeedKind.PROGRAM if _PROGRAM.search(name) else NeedKind.FILE,
            (path,),
            origin,
            user,
            access,
        )


def _entry(resource: Resource) -> ServiceEntry:
    """Returns the service of a resource without relative paths, which a program could read as options."""
    entry = service_of(resource)
    fields = {
        "binary": entry.binary,
        "config": entry.config,
        "data": entry.data,
        "tester": entry.tester,
    }
    absolute: dict[str, Any] = {
        name: tuple(path for path in paths if path.startswith("/"))
        for name, paths in fields.items()
    }
    return entry._replace(**absolute)


def agent_path(resource: Resource) -> str:
    """Returns the path of an OCF agent or an init script, or an empty string."""
    agent = resource.agent
    if agent is None or "/" in agent.name:
        return ""
    folder = {"ocf": f"{OCF_FOLDER}/{agent.provider}", "lsb": "/etc/init.d"}.get(agent.class_)
    return f"{folder}/{agent.type}" if folder else ""


def resource_unit(resource: Resource) -> str:
    agent = resource.agent
    is_unit = agent is not None and agent.class_ in ("systemd", "service")
    return unit_name(agent.type) if agent and is_unit else ""


def _with_unit_settings(entry: ServiceEntry, settings: list[ConfigSetting]) -> ServiceEntry:
    """Returns a service with the user and the configuration that its unit names."""
    if not settings:
        return entry
    users = tuple(setting.value for setting in settings if setting.keyword == "user")
    named = (setting.value for setting in settings if setting.keyword not in REQUIRED_BY_UNIT)
    configs = tuple(path for path in named if path.endswith((".conf", ".cfg", ".cnf", ".ini")))
    # An instance of a template has a configuration of its own.
    default = () if "@" in settings[0].place else entry.config
    return entry._replace(user=users or entry.user, config=configs[:1] or default)


def _unit_needs(resource: Resource, settings: list[ConfigSetting]) -> Iterator[Need]:
    """Yields the unit of a resource, and the units that it requires."""
    problems = {"loaded": "", "not-found": "is missing", "masked": "is masked"}
    unit, agent = resource_unit(resource), resource.agent
    for keyword, state, name in settings:
        if keyword == "loadstate":
            is_agent_itself = (
                agent and agent.class_ == "systemd" and name == unit and "@" not in unit
            )
            kind = NeedKind.AGENT if is_agent_itself and state in problems else NeedKind.UNIT
            problem = problems.get(state, f"cannot be loaded ({state})")
            # The class `service` may also mean an init script.
            yield Need(
                kind,
                name,
                unit,
                problem,
                prevents_start=bool(problem) and (state != "not-found" or name != unit),
            )


def provided_folders(pacemaker: Pacemaker) -> Iterator[str]:
    """Yields the paths that exist only where the cluster has mounted or linked them."""
    yield from mount_points(pacemaker)
    for resource in pacemaker.services:
        if is_agent(resource, "ocf:heartbeat:symlink") and (
            link := setting_text(resource.param("link"))
        ):
            yield posixpath.normpath(link)
        elif is_agent(resource, "ocf:heartbeat:ZFS"):
            yield f"/{setting_text(resource.param('pool')) or 'pool'}"
        elif resource_unit(resource).endswith(".mount"):
            yield "/" + resource_unit(resource).removesuffix(".mount").replace("-", "/").replace(
                "\\x2d", "-"
            )


PROBES = (Probe(Readiness, "needs of the services", readiness, is_intrusive=True),)
READS = (r"systemctl show --no-pager --property=[\w,]+ -- .+",)
"""The commands and files that these probes may read: see `declarations`."""
