"""Runs a service's test of its configuration in a sandbox on the node. Such tests are not read-only:
`nginx -t` creates files and binds ports, and a configuration can load modules. This module also runs under
Python 3.6.

The sandbox has its own mounts, network, processes and IPC. Its files are overlays whose changes stay in
memory. Overlays also cut off the node's unix sockets. Root has no capability there to undo any of this."""

from __future__ import annotations

import glob
import grp
import os
import pwd
import re
import signal
import stat
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from fnmatch import fnmatchcase
from functools import partial
from hashlib import sha256
from typing import Any, NamedTuple

from hadoctor.collect.probe.file_history import redact_line
from hadoctor.collect.probe.system import run_program
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.util.processes import GRACE_SECONDS
from hadoctor.util.secrets import mask_secrets

MISSING, HIDDEN, FILE, FOLDER, OTHER = "missing", "hidden", "file", "folder", "other"
LINKS_MAX = 40


class PathState(NamedTuple):
    """What is at a path, after following all links."""

    kind: str
    access: str = ""
    """The letters of "rwx" that the given user has."""
    detail: str = ""
    """The owner and mode of the file, or of the folder that keeps the user out."""
    is_empty: bool = False
    is_trusted: bool = False
    """Whether nobody but root can change it and the folders that lead to it."""
    real_path: str = ""
    """The path after following the links."""


def is_below(path: str, folders: Iterable[str]) -> bool:
    return any(f"{path}/".startswith(folder.rstrip("/") + "/") for folder in folders)


def inspect_paths(
    world: World, paths: list[Any], hidden_folders: list[str]
) -> tuple[PathState, ...]:
    """Returns the state of each path, which is given together with a user, or an empty string for root."""
    return tuple(inspect_path(path, user, hidden_folders) for path, user in paths)


def inspect_path(path: str, user: str, hidden_folders: Sequence[str]) -> PathState:
    """Follows a path one name at a time, as a link may lead into a hidden folder."""
    ids = user_and_group_ids(user)
    todo, current, links = path.split("/")[::-1], "/", 0
    info, barrier, is_trusted = os.stat("/"), "", True
    while todo:
        name = todo.pop()
        following = os.path.normpath(os.path.join(current, name))
        if following == current:
            continue
        if is_below(following, hidden_folders):
            return PathState(HIDDEN, real_path=following)
        if not barrier and "x" not in _access(current, info, ids):
            barrier = _describe(current, info)
        try:
            entry = os.lstat(following)
            target = os.readlink(following) if stat.S_ISLNK(entry.st_mode) else ""
        except PermissionError:
            return PathState(HIDDEN, real_path=following)
        except (OSError, ValueError):
            return PathState(MISSING)
        links += bool(target)
        if links > LINKS_MAX:
            return PathState(MISSING)
        if target:
            todo += target.split("/")[::-1]
            current, info = ("/", os.stat("/")) if target.startswith("/") else (current, info)
        else:
            current, info = following, entry
            is_trusted = is_trusted and info.st_uid == 0 and not info.st_mode & 0o002
            is_trusted = is_trusted and (info.st_gid == 0 or not info.st_mode & 0o020)
    kind = FILE if stat.S_ISREG(info.st_mode) else FOLDER if stat.S_ISDIR(info.st_mode) else OTHER
    return PathState(
        kind,
        "" if barrier else _access(current, info, ids),
        barrier or _describe(current, info),
        kind == FILE and not info.st_size,
        is_trusted,
        current,
    )


def user_and_group_ids(user: str) -> tuple[int, list[int]]:
    """Returns the ID of a user with those of its groups, the main one first. An unknown user counts as
    root."""
    try:
        entry = pwd.getpwnam(user or "root")
    except (KeyError, ValueError):
        return 0, [0]
    return entry.pw_uid, [entry.pw_gid, *os.getgrouplist(entry.pw_name, entry.pw_gid)]


def _access(path: str, info: os.stat_result, ids: tuple[int, list[int]]) -> str:
    uid, groups = ids
    if uid == 0:
        return "rwx" if info.st_mode & 0o111 or stat.S_ISDIR(info.st_mode) else "rw"
    with suppress(OSError):
        # An access control list may allow more than the mode shows.
        os.getxattr(path, "system.posix_acl_access")
        return "rwx"
    bits = info.st_mode >> (6 if info.st_uid == uid else 3 if info.st_gid in groups else 0)
    return "".join(letter for letter, bit in (("r", 4), ("w", 2), ("x", 1)) if bits & bit)


def _describe(path: str, info: os.stat_result) -> str:
    owner, group = str(info.st_uid), str(info.st_gid)
    with suppress(KeyError):
        owner = pwd.getpwuid(info.st_uid).pw_name
    with suppress(KeyError):
        group = grp.getgrgid(info.st_gid).gr_name
    return f"{path} has the owner {owner}:{group} and the mode {stat.S_IMODE(info.st_mode):o}"


def account_ids(world: World, users: list[str], groups: list[str]) -> tuple[dict[str, int], ...]:
    """Returns two dicts: the IDs of the `users` that exist, and the IDs of the `groups` that exist, by
    name."""
    ids: tuple[dict[str, int], ...] = ({}, {})
    for name in users:
        with suppress(KeyError, ValueError):
            ids[0][name] = pwd.getpwnam(name).pw_uid
    for name in groups:
        with suppress(KeyError, ValueError):
            ids[1][name] = grp.getgrnam(name).gr_gid
    return ids


def foreign_users(world: World, folders: list[str], units: list[str]) -> dict[str, tuple[str, ...]]:
    """Returns for each folder what uses it and would not stop with the cluster's resources: programs on a
    terminal, and systemd services other than `units`. It only reads the links in /proc."""
    own = {re.split(r"[@.]", unit)[0] for unit in ("pacemaker", "pacemaker_remote", *units)}
    users: dict[str, set[str]] = {folder: set() for folder in folders}
    for process in glob.glob("/proc/[0-9]*"):
        status, groups = (world.read(f"{process}/{name}", 4096) for name in ("stat", "cgroup"))
        if isinstance(status, Unknown) or isinstance(groups, Unknown) or b")" not in status:
            continue
        name, _, fields = status.decode("latin-1").partition("(")[2].rpartition(")")
        service = re.search(r"(?m)/(([^/@.\n]+)[^/\n]*\.service)$", groups.decode("latin-1"))
        # The fifth field after the name is the terminal.
        user = f"{name} on a terminal" if fields.split()[4] != "0" else ""
        if service:
            user = "" if service.group(2) in own else user or service.group(1)
        if not user:
            continue
        for link in (f"{process}/cwd", f"{process}/exe", *glob.glob(f"{process}/fd/*")):
            with suppress(OSError):
                target = os.readlink(link)
                for folder in (folder for folder in folders if is_below(target, [folder])):
                    users[folder].add(user)
    return {folder: tuple(sorted(names)) for folder, names in users.items()}


CONFIG_BYTES, CONFIG_FILES_MAX, SETTINGS_MAX = 1024 * 1024, 200, 400
INCLUDE_KEYWORD = re.compile(r"!?include(?:optional|_?dir|_if_exists)?")
_WITHOUT_FILE = re.compile(
    r"(?!.*file).*(?:pass|secret|auth|token)|<|acl|http-|option|use_|redirect|rewrite|re(?:turn|q|sp)"
    r"|.*(?:location|proxy|uri|url|header|format|command|icon|_page|try_files)"
)
"""Matches the keywords of lines whose values are secrets, or only look like paths."""
PATH_VALUE = re.compile(
    r"""(?:([\w-]+)[\s=]+)?(?<![^\s="'])["']?((?:/[\w.@+-]+){2,20})/?(?=$|[\s"';,])"""
)
_KEYWORD = re.compile(r"[a-z][\w.-]{0,60}")
ACCOUNT_NAME = re.compile(r"[a-z_][\w.-]{0,31}")
_BIND_KEYWORD = re.compile(r"(?:bind|listen)(?:[_-]address(?:es)?)?")
IP_ADDRESS = re.compile(
    r"(?<![\w.:-])(?:\d{1,3}(?:\.\d{1,3}){3}|[\da-fA-F]{1,4}(?::[\da-fA-F]{0,4}){2,7})(?![\w.-])"
)
"""Matches an IP address, but not one after a hyphen, with which Redis marks an address as optional."""


class ConfigSetting(NamedTuple):
    """A path, an account, an address or a port in the configuration or the unit of a service."""

    keyword: str
    """The word before the value, in lower case."""
    value: str
    place: str
    """The file and the number of the line."""


def read_settings(
    world: World, configs: list[str], hidden_folders: list[str]
) -> tuple[tuple[ConfigSetting, ...], ...]:
    """Returns the settings in each configuration and in the files that it includes. No other part of a line
    leaves the node. The last setting, `changed`, is the time of the latest change to these files."""
    return tuple(
        tuple(_settings(world, config, hidden_folders))[:SETTINGS_MAX] for config in configs
    )


def config_lines(
    world: World, config: str, hidden_folders: Sequence[str], files: dict[str, bool]
) -> Iterator[tuple[str, str]]:
    """Yields each line of a configuration without its comment, and its place. The lines of an included file
    follow the line that includes it. `files` collects the files that exist, each with whether it was read."""
    root = os.path.dirname(config)

    def read(path: str) -> Iterator[tuple[str, str]]:
        nonlocal root
        kind = inspect_path(path, "", hidden_folders).kind
        if path in files or kind not in (FILE, HIDDEN):
            return
        is_readable = kind == FILE and len(files) < CONFIG_FILES_MAX
        data = world.read(path, CONFIG_BYTES) if is_readable else b"\0"
        files[path] = not isinstance(data, Unknown) and b"\0" not in data
        if isinstance(data, Unknown) or not files[path]:
            return
        for number, text in enumerate(data.decode("utf-8", "replace").split("\n"), 1):
            line = text[:1000].partition("#")[0].strip()
            if line:
                yield line, f"{path}:{number}"
                keyword, value = _first_words(line)
                if keyword == "serverroot":
                    root = value
                elif INCLUDE_KEYWORD.fullmatch(keyword):
                    for name in _included(os.path.join(root, value), hidden_folders):
                        yield from read(name)

    return read(config)


def _first_words(line: str) -> tuple[str, str]:
    """Returns the keyword of a line in lower case, and the word after it."""
    first, value, *_ = (word.strip("\"';") for word in [*re.split(r"[\s=]+", line), ""])
    return first.lower(), value


def _settings(world: World, config: str, hidden_folders: Sequence[str]) -> Iterator[ConfigSetting]:
    files: dict[str, bool] = {}
    section = ("", "")
    for line, place in config_lines(world, config, hidden_folders, files):
        path, (keyword, value) = place.rpartition(":")[0], _first_words(line)
        if keyword in ("user", "group") and value.startswith("${"):
            value = _apache_variable(world, config, value.strip("${}"), hidden_folders)
        if INCLUDE_KEYWORD.fullmatch(keyword):
            target = os.path.join(os.path.dirname(config), value)
            if keyword == "include" and PATH_VALUE.fullmatch(target):
                yield ConfigSetting(keyword, target, place)
        elif keyword in ("user", "group") and ACCOUNT_NAME.fullmatch(value):
            # The user of a client, or of a list of users, is not an account on the node.
            is_client = section == (path, "[client]")
            if not (is_client or re.search(r"password|^user \S+ (?:on|off)\b", line)):
                yield ConfigSetting(keyword, value, place)
        elif keyword.startswith("["):
            section = (path, keyword)
        # A line of a key in Base64 can look like a path. It is skipped because it has only one word.
        elif value and _KEYWORD.fullmatch(keyword) and not _WITHOUT_FILE.match(keyword):
            # HAProxy's option `transparent` binds an address that the host need not have.
            if _BIND_KEYWORD.fullmatch(keyword) and "transp" not in line:
                yield from (ConfigSetting("address", ip, place) for ip in IP_ADDRESS.findall(line))
            port = re.fullmatch(r"(?:.*:)?(\d{1,5})", value)
            if port and keyword in ("bind", "listen"):
                yield ConfigSetting("port", port.group(1), place)
            # Elsewhere, a path with a single name is more likely to be that of a URL.
            if keyword.endswith(("dir", "root")) and re.fullmatch(r"/[\w.@+-]+/?", value):
                yield ConfigSetting(keyword, value.rstrip("/"), place)
            yield from path_settings(keyword, line, place)
    existing = [path for path in files if inspect_path(path, "", hidden_folders).kind == FILE]
    # A folder changes when a file is removed from it.
    places = (*existing, *map(os.path.dirname, existing))
    changed = max((os.stat(path).st_ctime for path in places), default=0)
    yield ConfigSetting("changed", str(int(changed)), config)


def _apache_variable(world: World, config: str, name: str, hidden_folders: Sequence[str]) -> str:
    """Returns the value of a variable in the file `envvars`, where Debian names Apache's account."""
    lines = config_lines(
        world, os.path.join(os.path.dirname(config), "envvars"), hidden_folders, {}
    )
    words = (_first_words(re.sub(r"^export\s+", "", line)) for line, _ in lines)
    return dict(words).get(name.lower(), "")


def path_settings(keyword: str, line: str, place: str) -> Iterator[ConfigSetting]:
    for before, path in PATH_VALUE.findall(line):
        if not _WITHOUT_FILE.match(before.lower()):
            yield ConfigSetting(before.lower() or keyword, path, place)


def _included(pattern: str, hidden_folders: Sequence[str]) -> list[str]:
    """Returns the files that an include means: those that match a pattern, or those in a folder."""
    folder, name = os.path.split(pattern)
    if inspect_path(folder, "", hidden_folders).kind != FOLDER:
        return []
    if name and inspect_path(pattern, "", hidden_folders).kind != FOLDER:
        return sorted(glob.glob(f"{glob.escape(folder)}/{name}")) if "*" in name else [pattern]
    return sorted(glob.glob(f"{glob.escape(pattern)}/*.c*nf"))


COMPARED_MAX = 3000
_PER_NODE = ("*node_id", "*nodeid", "*server_id", "*node_name", "*nodename", "*hostname")
_UNIT_TEXTS = ("description", "documentation")
_ASSIGNMENT = re.compile(
    r"""(?:export |Environment=["']?)?<?([A-Za-z][\w.-]{0,60})(?:[\s=]+(.*)|[;>]?)"""
)
_SWITCH = re.compile(r"[A-Za-z]+(?:[_-][A-Za-z]+)+")
"""Matches the name of a setting without a value. Any other single word may be a part of a secret."""
_NOT_SECRET = re.compile(r"(?:proxy|fastcgi|uwsgi|grpc)_?pass\w*|\w+_(?:size|connections|timeout)")
"""Matches the names of settings that only look like those of secrets."""
_SYNONYMS = {"": "1", "on": "1", "true": "1", "yes": "1", "off": "0", "false": "0", "no": "0"}


class ComparedFiles(NamedTuple):
    """The files with the settings of a service. The last three fields are those of its `ServiceEntry`."""

    configs: tuple[str, ...]
    units: tuple[str, ...]
    """The files of its unit: the unit itself, its drop-ins and its environment files."""
    also_reads: tuple[str, ...]
    repeatable: tuple[str, ...]
    per_node: tuple[str, ...]


class SettingDigest(NamedTuple):
    """A line of a configuration. `ComparedSetting` describes the fields."""

    name: str
    place: str
    exact_digest: str
    neutral_digest: str
    addresses: tuple[str, ...]
    nodes: tuple[str, ...]


def short_digest(text: str) -> str:
    """Returns a hash of 16 bits, which is too short to identify a secret that the masking has missed."""
    return sha256(text.encode("utf-8", "replace")).hexdigest()[:4]


def digest_settings(
    world: World, services: list[Any], hosts: list[str], hidden_folders: list[str]
) -> tuple[tuple[tuple[SettingDigest, ...], tuple[str, ...]], ...]:
    """Returns the settings in effect for each service, given as `ComparedFiles`, and the files that could
    not be read. `hosts` has the names of the cluster's nodes."""
    names = "|".join(map(re.escape, sorted(hosts, key=len, reverse=True))) or "(?!)"
    host = re.compile(rf"(?i)(?<![a-z\d])(?:{names})(?![a-z\d])")
    # A name without a scheme or a port may only be a label, as in HAProxy's `server n1 10.0.0.1`.
    endpoint = re.compile(rf"(?i)://({names})(?![\w-])|(?<!\S)({names})(?:\.[\w.-]+)?:\d")
    results = []
    for service in services:
        files: dict[str, bool] = {}
        lines = _effective_lines(world, ComparedFiles(*service), hidden_folders, files)
        digests = []
        for name, value, place in lines[:COMPARED_MAX]:
            key = name.lower().replace("-", "_")
            keyword = "" if _NOT_SECRET.fullmatch(key) else key
            plain = redact_line(f"{keyword} {value}")
            general = redact_line(f"{keyword} " + host.sub("<node>", IP_ADDRESS.sub("<ip>", value)))
            addresses = tuple(
                short_digest(address.lower()) for address in IP_ADDRESS.findall(plain)
            )
            nodes = tuple("".join(groups).lower() for groups in endpoint.findall(plain))
            digests.append(
                SettingDigest(
                    name, place, short_digest(plain), short_digest(general), addresses, nodes
                )
            )
        unread = {path for path, is_read in files.items() if not is_read}
        unread.update(place.rpartition(":")[0] for _, _, place in lines[COMPARED_MAX:])
        results.append((tuple(digests), tuple(sorted(unread))))
    return tuple(results)


def _effective_lines(
    world: World, service: ComparedFiles, hidden_folders: Sequence[str], files: dict[str, bool]
) -> list[tuple[str, str, str]]:
    """Returns the name, the normalized value and the place of each setting that no later one overrides."""
    effective: dict[tuple[bool, str], tuple[str, str, str]] = {}
    paths = [
        *service.units,
        *service.configs,
        *(name for name in service.also_reads if name[:1] == "/"),
    ]
    for path in paths:
        is_unit, sections = path in service.units, {"": ""}
        ignored = (*_PER_NODE, *(_UNIT_TEXTS if is_unit else service.per_node))
        for line, place in config_lines(world, path, hidden_folders, files):
            file, match = place.rpartition(":")[0], _ASSIGNMENT.fullmatch(line)
            if line.startswith("["):
                sections[file] = line.strip("[]").lower()
            if not match or not (match.group(2) or _SWITCH.fullmatch(match.group(1))):
                continue
            name, key = match.group(1), match.group(1).lower().replace("-", "_")
            value = " ".join(re.sub(r"""["']|[;{>]$""", "", match.group(2) or "").split())
            if key in service.also_reads and value.startswith("/") and value not in paths:
                paths.append(value)
            forms = (key, f"{sections.get(file, '')}/{key}")
            if INCLUDE_KEYWORD.fullmatch(key) or any(
                fnmatchcase(form, pattern) for form in forms for pattern in ignored
            ):
                continue
            repeats = any(
                fnmatchcase(key, pattern)
                for pattern in (("exec*",) if is_unit else service.repeatable)
            )
            # Switches and sizes are the same in upper and lower case.
            if re.fullmatch(r"\d+[A-Za-z]{1,3}", value) or value.lower() in _SYNONYMS:
                value = _SYNONYMS.get(value.lower(), value.lower())
            # nginx uses `server` both for a block and for a backend.
            if match.group(2) == "{":
                name += " {"
            effective[is_unit, place if repeats else key] = (name, value, place)
    return list(effective.values())


UNIT_PROPERTIES = (
    "LoadState,MainPID,User,Group,DynamicUser,RootDirectory,RootImage,StateDirectory,WorkingDirectory"
    ",ExecStartPre,ExecStart,EnvironmentFiles,Requires,Requisite,BindsTo,FragmentPath,DropInPaths"
)
REQUIRED_BY_UNIT = ("program", "environmentfile", "workingdirectory")
"""The keywords of the paths without which systemd does not start a unit."""
_EXEC_COMMAND = re.compile(r"\{ path=(\S+) ; argv\[\]=\S+(.*?) ; ignore_errors=no")
_CONDITION = re.compile(r"(?m)^(?:Condition|Assert)(?:PathExists|PathIsDirectory|File\w+)=(/\S+)$")


def read_units(world: World, units: list[str]) -> dict[str, tuple[ConfigSetting, ...]]:
    """Returns the settings of each unit. They begin with its `loadstate`, and end with those of the
    services that it requires. The `place` of each `unitfile` is a file with settings of the unit. Without
    systemd, the result is empty."""
    shown = _show_units(world, units)
    required = {
        unit: [
            name
            for key, names in properties
            if key in ("Requires", "Requisite", "BindsTo")
            for name in names.split()
            if name.endswith((".service", ".socket"))
        ]
        for unit, properties in shown.items()
    }
    others = _show_units(world, sorted({name for names in required.values() for name in names}))
    return {
        unit: (
            *_unit_settings(world, unit, properties),
            *(
                ConfigSetting("loadstate", dict(others[name]).get("LoadState", ""), name)
                for name in required[unit]
                if name in others
            ),
        )
        for unit, properties in shown.items()
    }


def _show_units(world: World, units: list[str]) -> dict[str, list[tuple[str, str]]]:
    """Returns the properties of units as pairs, as a unit can have several commands."""
    names = [unit for unit in units if re.fullmatch(r"[\w:.\\-]+(?:@[\w:.\\-]+)?", unit)]
    if not names or not os.path.isdir("/run/systemd/system"):
        return {}
    result = world.run(
        "systemctl", "show", "--no-pager", f"--property={UNIT_PROPERTIES}", "--", *names
    )
    blocks = [] if isinstance(result, Unknown) else result.out.strip().split("\n\n")
    pairs = [re.findall(r"(?m)^(\w+)=(.*)", block) for block in blocks]
    return {name: pairs[number] for number, name in enumerate(names) if len(pairs) == len(names)}


def _unit_settings(
    world: World, unit: str, properties: list[tuple[str, str]]
) -> Iterator[ConfigSetting]:
    known = dict(properties)
    yield ConfigSetting("loadstate", known.get("LoadState", ""), unit)
    if known.get("MainPID", "0") != "0":
        yield ConfigSetting("mainpid", known["MainPID"], unit)
    for key, value in properties:
        # The files of packages differ during an upgrade, and Pacemaker writes a drop-in to /run.
        if key in ("EnvironmentFiles", "FragmentPath", "DropInPaths"):
            own = (
                path
                for path in value.split()
                if path.startswith("/" if key == "EnvironmentFiles" else "/etc/")
            )
            yield from (
                ConfigSetting("unitfile", "", path)
                for path in own
                if not is_below(path, ("/run", "/var/run"))
            )
    if known.get("RootDirectory") or known.get("RootImage"):
        return
    created = [f"/var/lib/{name}" for name in known.get("StateDirectory", "").split()]
    for key, value in properties:
        place, command, found = f"{key} of {unit}", _EXEC_COMMAND.match(value), []
        if key in ("User", "Group") and ACCOUNT_NAME.fullmatch(value):
            # With DynamicUser, systemd creates the account itself.
            if known.get("DynamicUser") != "yes":
                found = [ConfigSetting(key.lower(), value, place)]
        elif key == "WorkingDirectory" and value.startswith("/"):
            found = [ConfigSetting("workingdirectory", value, place)]
        elif key == "EnvironmentFiles" and value.endswith("=no)") and "*" not in value:
            found = [ConfigSetting("environmentfile", value.rpartition(" ")[0], place)]
        elif command:
            # A path in the arguments of ExecStartPre need not exist, as that command may create it.
            arguments = command.group(2) if key == "ExecStart" else ""
            found = [ConfigSetting("program", command.group(1), place)]
            found += path_settings("argument", arguments, place)
        elif key in ("FragmentPath", "DropInPaths"):
            texts = (world.read(path, CONFIG_BYTES) for path in value.split())
            text = b"\n".join(data for data in texts if isinstance(data, bytes))
            paths = filter(
                PATH_VALUE.fullmatch, _CONDITION.findall(text.decode("utf-8", "replace"))
            )
            found = [ConfigSetting("condition", path, f"a condition of {unit}") for path in paths]
        yield from (setting for setting in found if not is_below(setting.value, created))


TEST_TIMEOUT = 5
SYSTEM_MOUNTS = "/ /etc /opt /run /srv /usr /usr/local /var /var/cache /var/lib".split()
"""The only mounts that the sandbox has. It must not keep a disk busy that the cluster may want to move."""
_DEVICES = ("null", "zero", "random", "urandom")
_SCRATCH = "/sys"
"""The folder on which the sandbox's files are mounted while it is built. Every Linux has this folder, and the
sandbox does not need its content."""
_NO_SANDBOX = 125
"""The exit code of a process that could not enter the sandbox."""
_SANDBOX_FAILED = "hadoctor's sandbox: "
# From linux/sched.h, linux/mount.h, linux/prctl.h and linux/capability.h.
_NAMESPACES = 0x00020000 | 0x04000000 | 0x08000000 | 0x20000000 | 0x40000000
"""CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWIPC, CLONE_NEWPID and CLONE_NEWNET."""
_READ_ONLY, _NO_SETUID, _NO_DEVICES, _REMOUNT, _BIND = 1, 2, 4, 32, 4096
_ALL_SLAVE, _DETACH = 16384 | (1 << 19), 2
_DROP_CAPABILITY, _NO_NEW_PRIVILEGES = 24, 38
_KEPT_CAPABILITIES = (0, 1, 3, 6, 7, 10)
"""CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_SETGID, CAP_SETUID and CAP_NET_BIND_SERVICE."""
_NOISE = re.compile(r"(?i)\b(?:notice|note|warn|warning)\b *[\]:]|AH0055[78]|^\*\*\* FATAL")
ERROR_LINES_MAX = 4


class ConfigTest(NamedTuple):
    """The result of a service's own test."""

    code: int
    errors: tuple[str, ...] = ()
    """The first error messages, with their secrets masked."""
    absent_mounts: tuple[str, ...] = ()
    """The node's mounts that the sandbox lacked."""


def run_isolated(
    world: World, command: list[str], user: str, hidden_folders: list[str]
) -> ConfigTest | Unknown:
    """Runs a command in the sandbox, as a user or else as root. Without a sandbox, it does not run."""
    if not world.root:
        return Unknown("only root can create its sandbox", Missing.NO_PERMISSION)
    if user and not account_ids(world, [user], [])[0]:
        return Unknown(f"the user {user} does not exist", Missing.NOT_GIVEN)
    table = world.read("/proc/self/mounts")
    if isinstance(table, Unknown):
        return table
    try:
        import ctypes

        libc = ctypes.CDLL(None, use_errno=True)
    except (ImportError, OSError):
        return Unknown("there is no sandbox for it, as Python lacks ctypes", Missing.NOT_SUPPORTED)

    def call(name: str, *arguments: Any) -> None:
        words = [os.fsencode(word) if isinstance(word, str) else word for word in arguments]
        if getattr(libc, name)(*words) < 0:
            raise OSError(f"{name} failed: {os.strerror(ctypes.get_errno())}")

    mounts = {line.split()[1] for line in table.decode("utf-8", "replace").splitlines()}
    layers = [
        path for path in SYSTEM_MOUNTS if path in mounts and not is_below(path, hidden_folders)
    ]
    absent = [*hidden_folders, *sorted(mounts.difference(layers, ["/var/log"]))]
    enter = partial(_enter_sandbox, call, layers, _log_folders(absent), user_and_group_ids(user))
    result = run_program(tuple(command), TEST_TIMEOUT, enter)
    if isinstance(result, Unknown):
        # A slow test says nothing about the rest of the node.
        return Unknown(result.why, Missing.NOT_SUPPORTED)
    if result.code == _NO_SANDBOX and result.err.startswith(_SANDBOX_FAILED):
        why = result.err[len(_SANDBOX_FAILED) :][:200]
        return Unknown(f"there is no sandbox for it ({why})", Missing.NOT_SUPPORTED)
    # Apache and Redis continue a message on the next lines. Of a line that Redis quotes, the keyword is kept.
    output = re.sub(r":\n\s*", ": ", (result.err.strip() or result.out)[:20000])
    output = re.sub(r"\n>>> '(\S*?)(?: .*)?'\n", r": '\1': ", output)
    lines = [
        line.strip() for line in output.splitlines() if line.strip() and not _NOISE.search(line)
    ]
    errors = tuple(_masked(world, line, hidden_folders)[:400] for line in lines[:ERROR_LINES_MAX])
    return ConfigTest(result.code, errors if result.code else (), tuple(absent))


def _masked(world: World, error: str, hidden_folders: Sequence[str]) -> str:
    """Returns an error message without secrets. If the message refers to a line of a file that has a secret,
    its quoted texts are masked too, as each may be a part of that secret."""
    place = re.search(r"(/[\w./+-]+)(?::|\" line )(\d{1,6})|line (\d{1,6}) of (/[\w./+-]+)", error)
    if place:
        path, number = place.group(1) or place.group(4), int(place.group(2) or place.group(3))
        is_file = inspect_path(path, "", hidden_folders).kind == FILE
        data = world.read(path, CONFIG_BYTES) if is_file else b""
        lines = (
            b"" if isinstance(data, Unknown) else b"".join(data.split(b"\n")[number - 1 : number])
        )
        line = lines.decode("utf-8", "replace")
        if re.search(r"(?i)passw|secret|token|credential|auth", line):
            keyword = re.escape(re.split(r"[\s=]+", line.strip())[0])
            quotation = re.compile(r"""(["'])(.*?)\1""")
            error = quotation.sub(
                lambda quoted: (
                    quoted.group() if re.match(f"/|{keyword}$", quoted.group(2)) else "'******'"
                ),
                error,
            )
    return mask_secrets(error.encode("utf-8", "replace")).decode("utf-8", "replace")


def _log_folders(absent: Sequence[str]) -> list[tuple[str, os.stat_result]]:
    """Returns the folders of /var/log. The sandbox has them without their files, as an overlay would copy
    a whole log when a test opens it."""
    folders = ["/var/log"]
    for folder in folders:
        with suppress(OSError):
            folders += (
                entry.path
                for entry in os.scandir(folder)
                if len(folders) < 500
                and not is_below(entry.path, absent)
                and entry.is_dir(follow_symlinks=False)
            )
    return [(folder, os.stat(folder)) for folder in folders if os.path.isdir(folder)]


def _enter_sandbox(
    call: Any,
    layers: list[str],
    logs: list[tuple[str, os.stat_result]],
    ids: tuple[int, list[int]],
) -> None:
    """Moves a new process into a sandbox, right before it executes its program. Exits if any step fails."""
    try:
        call("unshare", _NAMESPACES)
        # Mounts and unmounts of the node still arrive here, but none go back.
        call("mount", None, "/", None, _ALL_SLAVE, None)
        _continue_in_child()
        _build_root(call, layers, logs)
        for capability in range(64):
            if capability not in _KEPT_CAPABILITIES:
                try:
                    call("prctl", _DROP_CAPABILITY, capability, 0, 0, 0)
                except OSError:
                    # The kernel rejects the numbers that it does not have, which are above 36.
                    if capability <= 36:
                        raise
        call("prctl", _NO_NEW_PRIVILEGES, 1, 0, 0, 0)
        os.setgroups(ids[1])
        os.setgid(ids[1][0])
        os.setuid(ids[0])
    except Exception as error:  # the program must not run without the sandbox
        os.write(2, f"{_SANDBOX_FAILED}{error}".encode())
        os._exit(_NO_SANDBOX)


def _continue_in_child() -> None:
    """Forks, as only a child is in the new namespace for processes. All of them end with that child.

    The parent passes its exit code on, and enforces the time limit even if hadoctor is killed."""
    child = os.fork()
    if child:
        os.closerange(3, 65536)
        signal.set_wakeup_fd(-1)
        # The child is in the same group, so it gets its own SIGTERM.
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        signal.signal(signal.SIGALRM, lambda *_: _end_child(child))
        signal.alarm(TEST_TIMEOUT + 1)
        status = os.waitpid(child, 0)[1]
        os._exit(os.WEXITSTATUS(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status))


def _end_child(child: int) -> None:
    """Sends SIGTERM, and SIGKILL at the next alarm. `end_programs` would end this process too."""
    os.kill(child, signal.SIGTERM)
    os.kill(child, signal.SIGCONT)
    signal.signal(signal.SIGALRM, lambda *_: os.kill(child, signal.SIGKILL))
    signal.alarm(GRACE_SECONDS)


def _build_root(call: Any, layers: list[str], logs: list[tuple[str, os.stat_result]]) -> None:
    """Builds the file system of the sandbox, makes it the root, and drops the node's own mounts."""
    root, flags = f"{_SCRATCH}/root", _NO_SETUID | _NO_DEVICES
    call("mount", "tmpfs", _SCRATCH, "tmpfs", flags, "size=64m,mode=755")
    os.mkdir(root)
    for number, layer in enumerate(layers):
        upper, work = f"{_SCRATCH}/upper{number}", f"{_SCRATCH}/work{number}"
        _copy_folder(upper, os.stat(layer))
        os.mkdir(work)
        options = f"lowerdir={layer},upperdir={upper},workdir={work}"
        call("mount", "overlay", root + layer, "overlay", flags, options)
    call("mount", "tmpfs", f"{root}/dev", "tmpfs", flags, "size=16m,mode=755")
    for device in _DEVICES:
        os.close(os.open(f"{root}/dev/{device}", os.O_CREAT))
        call("mount", f"/dev/{device}", f"{root}/dev/{device}", None, _BIND, None)
        # The device stays usable, but its owner and mode cannot be changed.
        call("mount", None, f"{root}/dev/{device}", None, _REMOUNT | _BIND | _READ_ONLY, None)
    call("mount", "proc", f"{root}/proc", "proc", flags, None)
    os.chdir(root)
    call("pivot_root", ".", ".")
    call("umount2", ".", _DETACH)
    os.chdir("/")
    for number, stream in enumerate(("stdin", "stdout", "stderr")):
        os.symlink(f"/proc/self/fd/{number}", f"/dev/{stream}")
    emptied = ["/tmp", "/dev/shm", "/run/lock"]
    if logs:
        emptied.append("/var/log")
    for folder in emptied:
        os.makedirs(folder, exist_ok=True)
        call("mount", "tmpfs", folder, "tmpfs", flags, "size=16m")
    for folder, info in logs:
        _copy_folder(folder, info)
    # The test may bind any address: the sandbox has none, and a standby lacks the floating ones anyway.
    for family in ("ipv4", "ipv6"):
        with suppress(OSError), open(f"/proc/sys/net/{family}/ip_nonlocal_bind", "wb") as setting:
            setting.write(b"1")
    call("mount", None, "/proc", None, _REMOUNT | _BIND | _READ_ONLY | flags, None)


def _copy_folder(path: str, original: os.stat_result) -> None:
    os.makedirs(path, exist_ok=True)
    os.chown(path, original.st_uid, original.st_gid)
    os.chmod(path, stat.S_IMODE(original.st_mode))


TAKEOVER_TASKS = (
    inspect_paths,
    account_ids,
    foreign_users,
    read_settings,
    digest_settings,
    read_units,
    run_isolated,
)
"""The tasks that find out whether a service could start on a node, without starting it."""
