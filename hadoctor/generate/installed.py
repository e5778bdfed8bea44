"""Works out where a generated file goes on a node, and what it becomes if it replaces an existing one."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF
from hadoctor.generate.reading.cluster import MAX_CONFIG_VERSION
from hadoctor.model.distributions import BOOT_FILES, CHRONY_FILES, BootFile
from hadoctor.model.firewall.boot_rules import mentions_path
from hadoctor.model.hosts_file import remove_host_names

ReadNodeFile = Callable[[str], str | None]
"""Reads a file relative to the root of the node; None if it cannot be read."""

_INSTALL_PATHS = {
    # On Proxmox VE, /etc/corosync/corosync.conf is only a copy of the file in /etc/pve, so that one comes
    # first.
    "corosync.conf": (PROXMOX_CONF[1:], "etc/corosync/corosync.conf"),
    "chrony.conf": tuple(path[1:] for path in CHRONY_FILES),
    "hosts": ("etc/hosts",),
}
"""The possible paths of each file, relative to the root of the node; `[1:]` removes the leading slash. The
last path is used if none exists."""
_TOOL_BY_RULES_FILE = {"nftables.conf": "nft", "rules.v4": "iptables", "rules.v6": "ip6tables"}
_UNIT_FOLDERS = ("etc/systemd/system", "usr/lib/systemd/system", "lib/systemd/system")
"""systemd's folders for units, in order of precedence."""


def install_path(name: str, read: ReadNodeFile) -> str | None:
    """Returns the path of a generated file on the node; None if the file is not installed as a file."""
    if name in _TOOL_BY_RULES_FILE:
        return _boot_file(_TOOL_BY_RULES_FILE[name], read)
    paths = _INSTALL_PATHS.get(name)
    return next((path for path in paths if read(path) is not None), paths[-1]) if paths else None


def _boot_file(tool: str, read: ReadNodeFile) -> str:
    """Returns the rules file that a service of the node loads at boot; without such a service, any existing
    rules file, or else the first known one. The path has no leading slash."""
    boot_files = [boot_file for boot_file in BOOT_FILES if boot_file.tool == tool]
    for file in boot_files:
        if any(mentions_path(text, file.path) for text in _loader_texts(file, read)):
            return file.path[1:]
    existing = (file.path[1:] for file in boot_files if read(file.path[1:]) is not None)
    return next(existing, boot_files[0].path[1:])


def _loader_texts(file: BootFile, read: ReadNodeFile) -> Iterator[str]:
    """Yields the text of the unit that loads a rules file, and the text of the plugin that the unit
    starts."""
    texts = (read(f"{folder}/{file.unit}.service") for folder in _UNIT_FOLDERS)
    unit_text = next((text for text in texts if text is not None), None)
    if unit_text is None:
        return
    yield unit_text
    if file.plugin:
        yield read(file.plugin[1:]) or ""


def installed_content(name: str, data: bytes, before: bytes) -> bytes:
    """Returns the content of a file after installation. The new content replaces the old, except that the
    hosts file is merged."""
    return _merge_hosts(data, before) if name == "hosts" else data


def _merge_hosts(data: bytes, before: bytes) -> bytes:
    """Adds the nodes from the generated hosts file `data` to the node's hosts file `before`, and removes
    the entries that map them to loopback addresses."""
    text = before.decode("latin-1")
    wanted = [
        (address, name)
        for address, name in hosts_entries(data.decode())
        if not _is_loopback(address)
    ]
    names = {name.lower() for _, name in wanted}
    existing = {(address, name.lower()) for address, name in hosts_entries(text)}
    wrong = [
        (address, name)
        for address, name in hosts_entries(text)
        if _is_loopback(address) and name.lower() in names
    ]
    missing = [
        (address, name) for address, name in wanted if (address, name.lower()) not in existing
    ]
    # A line that loses all its names is commented out, and begins with this text.
    kept = remove_host_names(text, wrong, "not reachable by others:")
    added = "".join(f"{address}\t{name}\n" for address, name in missing)
    separator = "" if not kept or kept.endswith("\n") else "\n"
    return (kept + separator + added if added else kept).encode("latin-1")


def hosts_entries(text: str) -> list[tuple[str, str]]:
    """Returns a pair of address and name for each name in a hosts file."""
    rows = [re.sub(r"#.*", "", line).split() for line in text.split("\n")]
    return [(row[0], name) for row in rows for name in row[1:]]


def _is_loopback(address: str) -> bool:
    return address.startswith("127.") or address == "::1"


_CONFIG_VERSION = re.compile(rb"^([ \t]*config_version:[ \t]*)(\d+)", re.MULTILINE)
"""Matches the key with its spacing (group 1) and the number (group 2)."""


def raise_config_version(conf: bytes, before: bytes) -> bytes:
    """Returns corosync.conf with a higher config_version than the earlier file `before`, or at least the
    same version if only comments differ."""
    new, old = _CONFIG_VERSION.search(conf), _CONFIG_VERSION.search(before)
    if new is None or old is None:
        return conf
    has_changed = _significant_lines(conf) != _significant_lines(before)
    minimum = min(int(old[2]) + (1 if has_changed else 0), MAX_CONFIG_VERSION)
    return b"%s%d%s" % (conf[: new.start(2)], max(int(new[2]), minimum), conf[new.end(2) :])


def _significant_lines(conf: bytes) -> list[bytes]:
    """Returns the lines of a corosync.conf without comments, and without the number of config_version."""
    lines = _CONFIG_VERSION.sub(rb"\1", conf).splitlines()
    return [line for line in lines if not line.lstrip().startswith(b"#")]
