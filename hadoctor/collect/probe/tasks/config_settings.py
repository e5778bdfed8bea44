"""Finds the paths, accounts, addresses and ports that the configuration of a service names. The services
have different formats, but all begin a line with a keyword. This module also runs under Python 3.6."""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.tasks.paths import FILE, FOLDER, HIDDEN, inspect_path
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown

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
_FILE_KEYWORD = re.compile(r"[_-]file$")
_RELATIVE_FILE = re.compile(r"(?:\w[\w.-]*/){0,5}\w[\w.-]*\.[a-z]{2,4}")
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
            if _FILE_KEYWORD.search(keyword) and _RELATIVE_FILE.fullmatch(value):
                yield ConfigSetting(keyword, value, place)
            yield from path_settings(keyword, line, place)
    existing = [path for path in files if inspect_path(path, "", hidden_folders).kind == FILE]
    # Agents write included files there, as pgsql does at each start.
    existing = [
        path for path in existing if path == config or not path.startswith(("/var/", "/run/"))
    ]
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
