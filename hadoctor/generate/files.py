"""Generates all files of a cluster and checks them with our own rules."""

from __future__ import annotations

import os
import re
import shlex
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import subject
from hadoctor.facts.node.files import CONF as PROXMOX
from hadoctor.finding import Reported
from hadoctor.generate.configuration import Choice, choices
from hadoctor.generate.description import Description, Node
from hadoctor.generate.node_files import chrony, corosync_conf, firewall, hosts
from hadoctor.generate.read import MOST_VERSION
from hadoctor.generate.readme import readme
from hadoctor.generate.scripts import crm_script, pcs_commands
from hadoctor.generate.write_toml import toml
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import (
    BOOT_FILES,
    CHRONY_FILES,
    CHRONY_UNITS,
    DISTRIBUTIONS,
    FIREWALL_UNITS,
    BootFile,
    settings_files,
)
from hadoctor.model.firewall.managers import names
from hadoctor.model.host_files import hosts_edit_without
from hadoctor.repair.disk import digest
from hadoctor.source import Source
from hadoctor.target import Targets
from hadoctor.util.formats import FOLDER, SETTINGS
from hadoctor.util.package_data import read_text


class Generated(NamedTuple):
    files: dict[str, bytes]
    """File content by file name."""
    chosen: tuple[Reported, ...]
    """Findings that the description or --allow has accepted; a comment in the file mentions each."""
    refused: tuple[Reported, ...]
    """All other findings. If there are any, nothing may be written."""
    broken: tuple[str, ...] = ()
    """Why the files could not be checked."""


def generate(cluster: Description, allow: Iterable[str] = ()) -> Generated:
    """`allow`: codes of the rules to ignore."""
    allowed = frozenset(allow)
    made = tuple(choices(cluster))
    settled = frozenset().union(*(choice.codes for choice in made))
    texts = _texts(cluster)
    first = judged(_encoded(texts), cluster.targets)
    # A file that the daemon rejects cannot be a deliberate choice.
    chosen = tuple(
        reported
        for reported in first.findings
        if reported.code in allowed
        or (reported.code in settled and reported.finding.blocks is None)
    )
    marked = _marked(texts, chosen, made)
    marked["README.md"] = readme(
        cluster, made, [one for one in chosen if one.code in allowed], _told_on_the_nodes(chosen)
    )
    again = judged(_encoded(marked), cluster.targets)
    return Generated(_encoded(marked), chosen, again.findings, again.broken)


def _told_on_the_nodes(chosen: tuple[Reported, ...]) -> list[str]:
    """What diagnose will report about the resources, as comments in the file have no effect on the
    running cluster."""
    return sorted({c.code for c in chosen if c.finding.at.source.name.endswith("cluster.crm")})


def _encoded(texts: dict[str, str]) -> dict[str, bytes]:
    return {name: text.encode() for name, text in texts.items()}


def _texts(cluster: Description) -> dict[str, str]:
    conf = corosync_conf(cluster)
    corosync = subject(Source("corosync.conf", conf.encode()), cluster.targets.corosync).facts.get(
        Corosync
    )
    assert isinstance(corosync, Corosync), "our own braces match"
    found = {
        "corosync.conf": conf,
        "cluster.crm": crm_script(cluster),
        "cluster.pcs.sh": pcs_commands(cluster),
        "hosts": hosts(cluster),
        **firewall(cluster, corosync),
    }
    if cluster.time == "chrony" and cluster.time_servers:
        found["chrony.conf"] = chrony(cluster)
    if cluster.corosync_2:
        found["hadoctor.toml"] = _files_settings(cluster)
    for node in cluster.nodes:
        found[f"install-{node.name}.sh"] = install(cluster, node)
    return found


def _files_settings(cluster: Description) -> str:
    """Without them, `hadoctor check` would also report what corosync 3 rejects."""
    return toml({"target": {"corosync": cluster.targets.corosync.name}}, SETTINGS)


def _marked(
    texts: dict[str, str], chosen: tuple[Reported, ...], made: tuple[Choice, ...]
) -> dict[str, str]:
    """Adds comments about deliberate choices to the files, which also silence the rules."""
    marked = dict(texts)
    for name in ("corosync.conf", "cluster.crm"):
        here = {one.code for one in chosen if one.finding.at.source.name.endswith(name)}
        # The crm shell crashes on two dashes in a comment.
        words = {code: choice.words for choice in reversed(made) for code in choice.codes}
        reasons: dict[str, list[str]] = {}
        for code in sorted(here):
            reasons.setdefault(words.get(code, "on the command line"), []).append(code)
        lines = [
            f"# hadoctor: ignore-file[{', '.join(codes)}] chosen: {reason}\n"
            for reason, codes in reasons.items()
        ]
        marked[name] = "".join(lines) + texts[name]
    return marked


# Checks the generated files with the rules before anybody gets them.


class Judged(NamedTuple):
    findings: tuple[Reported, ...]
    broken: tuple[str, ...] = ()


def judged(files: Mapping[str, bytes], targets: Targets) -> Judged:
    """What `hadoctor check` reports for the folder. Only comments in the files can suppress
    findings; any hadoctor.toml is ignored."""
    from hadoctor.collect.inputs.files import subjects
    from hadoctor.engine.registry import chosen
    from hadoctor.engine.run import run

    with tempfile.TemporaryDirectory(prefix="hadoctor-") as folder:
        for name, data in files.items():
            with open(os.path.join(folder, name), "wb") as stream:
                stream.write(data)
        report = run(subjects([folder], targets), chosen((), ()), targets)
    unread = tuple(f"{i.path}: {i.error}" for i in report.unreadable)
    broken = tuple(f"{b.code}: {b.error}" for b in report.broken)
    return Judged(report.findings, (*unread, *broken))


# An install script for each node: the part that depends on node and cluster, followed by
# install.sh, which is always the same.

SCRIPT = Path(__file__).with_name("install.sh")
_PROGRAMS = {
    "none": (),
    "nftables": ("nft",),
    "iptables": ("iptables-restore", "ip6tables-restore"),
    "ufw": ("ufw",),
    "firewalld": ("firewall-cmd",),
}
_INSTALL_TOOLS = {"nftables": ("nft",), "iptables": ("iptables", "ip6tables")}
"""The managers whose rules are loaded from files."""


def install(cluster: Description, node: Node) -> str:
    programs = (*_PROGRAMS[cluster.firewall], *(("corosync-qdevice",) if cluster.device else ()))
    files = [
        boot_file
        for boot_file in BOOT_FILES
        if boot_file.tool in _INSTALL_TOOLS.get(cluster.firewall, ())
    ]
    units = dict.fromkeys(service.unit for service in cluster.services if service.unit)
    facts = {
        "CLUSTER": cluster.name,
        "NODE": node.name,
        "ADDRESSES": " ".join(map(str, node.addresses)),
        "PROGRAMS": " ".join(programs),
        "COROSYNC": "2" if cluster.corosync_2 else "3",
        "ENCRYPTED": "yes" if cluster.encrypted else "",
        "CHRONY": "yes" if cluster.time == "chrony" else "",
        "FIREWALL": cluster.firewall,
        "BOOT_FILES": " ".join(
            f"{file.tool}:{file.unit}:{file.path}:{file.plugin}" for file in files
        ),
        "BOOT_PACKAGES": _packages(files),
        "FIREWALL_UNITS": " ".join(FIREWALL_UNITS),
        "SETTINGS": " ".join(settings_files("corosync")),
        "CHRONY_FILES": " ".join(CHRONY_FILES),
        "CHRONY_UNITS": " ".join(CHRONY_UNITS),
        "OWN_UNITS": " ".join(dict.fromkeys([cluster.firewall, *(file.unit for file in files)])),
        "OPEN": " ".join(cluster.open),
        "UNITS": " ".join(units),
        "DEVICE": cluster.device.host if cluster.device else "",
    }
    head = [
        "#!/bin/sh",
        f"# Node {node.name} of cluster {cluster.name}: sh install-{node.name}.sh --help",
        "set -eu",
        "",
        *(f"{name}={shlex.quote(value)}" for name, value in facts.items()),
    ]
    return "\n".join(head) + "\n" + read_text(str(SCRIPT))


def _packages(files: list[BootFile]) -> str:
    """For people: the package that loads these files, on each distribution."""
    packages = {
        distribution.name: boot_file.package
        for distribution in DISTRIBUTIONS
        for boot_file in distribution.boot_files
        if boot_file in files
    }
    return ", ".join(f"{package} on {name}" for name, package in packages.items())


# SHA256SUMS: the files that a run has written to a folder, so that the next run recognises them
# and notices later changes.

NAME = "SHA256SUMS"
_LINE = re.compile(r"([0-9a-f]{64})  (\.gitignore|[A-Za-z0-9][A-Za-z0-9_.-]{0,127})")


def manifest(files: Mapping[str, bytes]) -> bytes:
    """In the format of sha256sum, which can verify it."""
    lines = (f"{digest(files[name])}  {name}\n" for name in sorted(files))
    return (FOLDER.comment + "".join(lines)).encode()


def written(data: bytes) -> dict[str, str]:
    """The checksums by name. Only accepts plain names in the same folder, as anybody can edit the
    manifest."""
    lines = data.decode("ascii", "replace").splitlines()
    found = (_LINE.fullmatch(line) for line in lines)
    return {line[2]: line[1] for line in found if line}


class Change(NamedTuple):
    put: tuple[str, ...]
    """Files to write."""
    remove: tuple[str, ...]
    """Files from an earlier run that are no longer needed."""
    left: tuple[str, ...]
    """Files that are no longer needed, but were changed since; they are kept."""
    foreign: tuple[str, ...]
    """Conflicting files: not written by us, or changed since."""


def change(there: Mapping[str, bytes | None], files: Mapping[str, bytes], before: bytes) -> Change:
    """`there`: the content of the folder, None for what cannot be read as a file; `before`: its
    manifest."""
    sums = written(before)

    def ours(name: str) -> bool:
        data = there[name]
        return data is not None and (digest(data) == sums.get(name) or data == files.get(name))

    old = [name for name in sums if name in there and name not in files]
    return Change(
        tuple(name for name in files if there.get(name) != files[name]),
        tuple(name for name in old if ours(name)),
        tuple(name for name in old if not ours(name)),
        tuple(name for name in files if name in there and not ours(name)),
    )


# Where the files go on a node, and how each would change the existing one.

Read = Callable[[str], str | None]
"""Reads a file relative to the root of the node; None if it cannot be read."""

_PLACES = {
    # On Proxmox VE the file in /etc/corosync is a copy of the first one.
    "corosync.conf": (PROXMOX[1:], "etc/corosync/corosync.conf"),
    "chrony.conf": tuple(path[1:] for path in CHRONY_FILES),
    "hosts": ("etc/hosts",),
}
"""Relative to the root of the node; the last path if none exists."""
_PLACED_TOOLS = {"nftables.conf": "nft", "rules.v4": "iptables", "rules.v6": "ip6tables"}
_UNITS = ("etc/systemd/system", "usr/lib/systemd/system", "lib/systemd/system")
"""systemd's folders for units; the first one that has a unit counts."""


def place(name: str, read: Read) -> str | None:
    """None if the file is not installed as it is."""
    if name in _PLACED_TOOLS:
        return _boot_file(_PLACED_TOOLS[name], read)
    places = _PLACES.get(name)
    return (
        next((place for place in places if read(place) is not None), places[-1]) if places else None
    )


def _boot_file(tool: str, read: Read) -> str:
    """The file that a service of the node loads at boot; without such a service, any existing one."""
    files = [boot_file for boot_file in BOOT_FILES if boot_file.tool == tool]
    for file in files:
        if any(names(text, file.path) for text in _started(file, read)):
            return file.path[1:]
    there = (file.path[1:] for file in files if read(file.path[1:]) is not None)
    return next(there, files[0].path[1:])


def _started(file: BootFile, read: Read) -> Iterator[str]:
    """The unit, and the plugin that it starts."""
    texts = (read(f"{folder}/{file.unit}.service") for folder in _UNITS)
    found = next((text for text in texts if text is not None), None)
    if found is None:
        return
    yield found
    if file.plugin:
        yield read(file.plugin[1:]) or ""


def after(name: str, data: bytes, before: bytes) -> bytes:
    """The content after installing the file. It replaces the old one, except for the hosts file."""
    return _hosts(data, before) if name == "hosts" else data


def _hosts(data: bytes, before: bytes) -> bytes:
    text = before.decode("latin-1")
    wanted = [
        (address, name) for address, name in _entries(data.decode()) if not _loopback(address)
    ]
    names = {name.lower() for _, name in wanted}
    there = {(address, name.lower()) for address, name in _entries(text)}
    wrong = [(a, n) for a, n in _entries(text) if _loopback(a) and n.lower() in names]
    missing = [(a, n) for a, n in wanted if (a, n.lower()) not in there]
    kept = hosts_edit_without(text, wrong, "not reachable by others:")
    added = "".join(f"{address}\t{name}\n" for address, name in missing)
    joint = "" if not kept or kept.endswith("\n") else "\n"
    return (kept + joint + added if added else kept).encode("latin-1")


def _entries(text: str) -> list[tuple[str, str]]:
    rows = [re.sub(r"#.*", "", line).split() for line in text.split("\n")]
    return [(row[0], name) for row in rows for name in row[1:]]


def _loopback(address: str) -> bool:
    return address.startswith("127.") or address == "::1"


# config_version of a corosync.conf that replaces an earlier one: a node whose file has a lower version than
# that of the other nodes stops.

_VERSION = re.compile(rb"^([ \t]*config_version:[ \t]*)(\d+)", re.MULTILINE)


def raised(conf: bytes, before: bytes) -> bytes:
    """The file with a higher version than the earlier one, or at least the same if only comments differ."""
    new, old = _VERSION.search(conf), _VERSION.search(before)
    if new is None or old is None:
        return conf
    least = min(
        int(old[2]) + (_conf_version_settings(conf) != _conf_version_settings(before)), MOST_VERSION
    )
    return b"%s%d%s" % (conf[: new.start(2)], max(int(new[2]), least), conf[new.end(2) :])


def _conf_version_settings(conf: bytes) -> list[bytes]:
    lines = _VERSION.sub(rb"\1", conf).splitlines()
    return [line for line in lines if not line.lstrip().startswith(b"#")]
