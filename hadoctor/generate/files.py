"""Generates all files of a cluster, checks them with hadoctor's rules, and compares them with existing
files."""

from __future__ import annotations

import os
import re
import shlex
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import subject
from hadoctor.facts.node.files import CONF as PROXMOX_CONF
from hadoctor.finding import Reported
from hadoctor.generate.configuration import Choice, choices
from hadoctor.generate.description import Description, NodeSpec
from hadoctor.generate.node_files import chrony_conf, corosync_conf, firewall_files, hosts_file
from hadoctor.generate.read import MAX_CONFIG_VERSION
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
from hadoctor.model.firewall.managers import mentions_path
from hadoctor.model.host_files import remove_host_names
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
    """Generates and checks the files of a cluster. `allow` has the codes of the rules to ignore.

    The files are checked twice. The first check finds the accepted findings, for which suppression comments
    are then added. Whatever the second check still finds is refused."""
    allowed = frozenset(allow)
    deliberate = tuple(choices(cluster))
    accepted_codes = frozenset().union(*(choice.codes for choice in deliberate))
    texts = _generate_texts(cluster)
    first_check = check_files(_encode_files(texts), cluster.targets)
    # A finding for which the daemon rejects the file (`blocks`) does not count as a deliberate choice; only
    # --allow accepts it.
    chosen = tuple(
        reported
        for reported in first_check.findings
        if reported.code in allowed
        or (reported.code in accepted_codes and reported.finding.blocks is None)
    )
    final_texts = _add_suppressions(texts, chosen, deliberate)
    final_texts["README.md"] = readme(
        cluster,
        deliberate,
        [reported for reported in chosen if reported.code in allowed],
        _codes_expected_on_nodes(chosen),
    )
    final_check = check_files(_encode_files(final_texts), cluster.targets)
    return Generated(_encode_files(final_texts), chosen, final_check.findings, final_check.broken)


def _codes_expected_on_nodes(chosen: tuple[Reported, ...]) -> list[str]:
    """Returns the codes that `diagnose` will report about the resources, because suppression comments in
    the file have no effect on the running cluster."""
    return sorted(
        {
            reported.code
            for reported in chosen
            if reported.finding.at.source.name.endswith("cluster.crm")
        }
    )


def _encode_files(texts: dict[str, str]) -> dict[str, bytes]:
    return {name: text.encode() for name, text in texts.items()}


def _generate_texts(cluster: Description) -> dict[str, str]:
    conf = corosync_conf(cluster)
    corosync = subject(Source("corosync.conf", conf.encode()), cluster.targets.corosync).facts.get(
        Corosync
    )
    assert isinstance(corosync, Corosync), "our own braces match"
    texts = {
        "corosync.conf": conf,
        "cluster.crm": crm_script(cluster),
        "cluster.pcs.sh": pcs_commands(cluster),
        "hosts": hosts_file(cluster),
        **firewall_files(cluster, corosync),
    }
    if cluster.time == "chrony" and cluster.time_servers:
        texts["chrony.conf"] = chrony_conf(cluster)
    if cluster.corosync_2:
        texts["hadoctor.toml"] = _hadoctor_toml(cluster)
    for node in cluster.nodes:
        texts[f"install-{node.name}.sh"] = install_script(cluster, node)
    return texts


def _hadoctor_toml(cluster: Description) -> str:
    """Returns a hadoctor.toml with the corosync release. Without it, `hadoctor check` would also report
    what corosync 3 rejects."""
    return toml({"target": {"corosync": cluster.targets.corosync.name}}, SETTINGS)


def _add_suppressions(
    texts: dict[str, str], chosen: tuple[Reported, ...], deliberate: tuple[Choice, ...]
) -> dict[str, str]:
    """Adds comments about deliberate choices to the files, which also silence the rules."""
    final_texts = dict(texts)
    for name in ("corosync.conf", "cluster.crm"):
        file_codes = {
            reported.code for reported in chosen if reported.finding.at.source.name.endswith(name)
        }
        # If several choices have the same code, the first one wins. A code without a choice comes from
        # --allow. Its comment does not name that option, as the crm shell crashes on two dashes in a
        # comment.
        setting_by_code = {
            code: choice.words for choice in reversed(deliberate) for code in choice.codes
        }
        reasons: dict[str, list[str]] = {}
        # Groups the codes by reason, for one comment each.
        for code in sorted(file_codes):
            reasons.setdefault(setting_by_code.get(code, "on the command line"), []).append(code)
        lines = [
            f"# hadoctor: ignore-file[{', '.join(codes)}] chosen: {reason}\n"
            for reason, codes in reasons.items()
        ]
        final_texts[name] = "".join(lines) + texts[name]
    return final_texts


# Checks the generated files with the rules before they are written.


class FileCheck(NamedTuple):
    """The findings in the generated files, and the errors that prevented a check."""

    findings: tuple[Reported, ...]
    broken: tuple[str, ...] = ()
    """Why files could not be read, or rules failed to run."""


def check_files(files: Mapping[str, bytes], targets: Targets) -> FileCheck:
    """Returns what `hadoctor check` reports for the files. Only comments in the files can suppress
    findings; any hadoctor.toml is ignored."""
    from hadoctor.collect.inputs.files import subjects
    from hadoctor.engine.registry import select_rules
    from hadoctor.engine.run import run

    with tempfile.TemporaryDirectory(prefix="hadoctor-") as folder:
        for name, data in files.items():
            with open(os.path.join(folder, name), "wb") as stream:
                stream.write(data)
        report = run(subjects([folder], targets), select_rules((), ()), targets)
    unread = tuple(f"{unreadable.path}: {unreadable.error}" for unreadable in report.unreadable)
    broken = tuple(f"{failure.code}: {failure.error}" for failure in report.broken)
    return FileCheck(report.findings, (*unread, *broken))


# An install script for each node: the part that depends on node and cluster, followed by
# install.sh, which is always the same.

INSTALL_SCRIPT = Path(__file__).with_name("install.sh")
_FIREWALL_PROGRAMS = {
    "none": (),
    "nftables": ("nft",),
    "iptables": ("iptables-restore", "ip6tables-restore"),
    "ufw": ("ufw",),
    "firewalld": ("firewall-cmd",),
}
_BOOT_FILE_TOOLS = {"nftables": ("nft",), "iptables": ("iptables", "ip6tables")}
"""The values of `BootFile.tool` for each firewall manager whose rules are loaded from files."""


def install_script(cluster: Description, node: NodeSpec) -> str:
    """Returns the install script of a node."""
    programs = (
        *_FIREWALL_PROGRAMS[cluster.firewall],
        *(("corosync-qdevice",) if cluster.device else ()),
    )
    boot_files = [
        boot_file
        for boot_file in BOOT_FILES
        if boot_file.tool in _BOOT_FILE_TOOLS.get(cluster.firewall, ())
    ]
    units = dict.fromkeys(service.unit for service in cluster.services if service.unit)
    variables = {
        "CLUSTER": cluster.name,
        "NODE": node.name,
        "ADDRESSES": " ".join(map(str, node.addresses)),
        "PROGRAMS": " ".join(programs),
        "COROSYNC": "2" if cluster.corosync_2 else "3",
        "ENCRYPTED": "yes" if cluster.encrypted else "",
        "CHRONY": "yes" if cluster.time == "chrony" else "",
        "FIREWALL": cluster.firewall,
        "BOOT_FILES": " ".join(
            f"{file.tool}:{file.unit}:{file.path}:{file.plugin}" for file in boot_files
        ),
        "BOOT_PACKAGES": _describe_packages(boot_files),
        "FIREWALL_UNITS": " ".join(FIREWALL_UNITS),
        "SETTINGS": " ".join(settings_files("corosync")),
        "CHRONY_FILES": " ".join(CHRONY_FILES),
        "CHRONY_UNITS": " ".join(CHRONY_UNITS),
        "OWN_UNITS": " ".join(
            dict.fromkeys([cluster.firewall, *(file.unit for file in boot_files)])
        ),
        "OPEN": " ".join(cluster.open),
        "UNITS": " ".join(units),
        "DEVICE": cluster.device.host if cluster.device else "",
    }
    head = [
        "#!/bin/sh",
        f"# Node {node.name} of cluster {cluster.name}: sh install-{node.name}.sh --help",
        "set -eu",
        "",
        *(f"{name}={shlex.quote(value)}" for name, value in variables.items()),
    ]
    return "\n".join(head) + "\n" + read_text(str(INSTALL_SCRIPT))


def _describe_packages(boot_files: list[BootFile]) -> str:
    """Returns, in words, the package that loads these files on each distribution."""
    packages = {
        distribution.name: boot_file.package
        for distribution in DISTRIBUTIONS
        for boot_file in distribution.boot_files
        if boot_file in boot_files
    }
    return ", ".join(f"{package} on {name}" for name, package in packages.items())


# SHA256SUMS: the files that a run has written to a folder, so that the next run recognises them
# and notices later changes.

MANIFEST_NAME = "SHA256SUMS"
_MANIFEST_LINE = re.compile(r"([0-9a-f]{64})  (\.gitignore|[A-Za-z0-9][A-Za-z0-9_.-]{0,127})")
"""A checksum (group 1) and a file name without any folder (group 2)."""


def manifest(files: Mapping[str, bytes]) -> bytes:
    """Returns the content of SHA256SUMS, in the format that sha256sum can verify."""
    lines = (f"{digest(files[name])}  {name}\n" for name in sorted(files))
    return (FOLDER.comment + "".join(lines)).encode()


def parse_manifest(data: bytes) -> dict[str, str]:
    """Returns the checksums in a manifest, by file name. Only plain names in the same folder are accepted,
    as anybody can edit the manifest."""
    lines = data.decode("ascii", "replace").splitlines()
    matches = (_MANIFEST_LINE.fullmatch(line) for line in lines)
    return {match[2]: match[1] for match in matches if match}


class FolderChanges(NamedTuple):
    """The changes that bring an output folder up to date."""

    put: tuple[str, ...]
    """Files to write."""
    remove: tuple[str, ...]
    """Files from an earlier run that are no longer needed."""
    left: tuple[str, ...]
    """Files that are no longer needed, but were changed since; they are kept."""
    foreign: tuple[str, ...]
    """Conflicting files, which hadoctor did not write or which were changed since."""


def plan_changes(
    existing: Mapping[str, bytes | None], files: Mapping[str, bytes], old_manifest: bytes
) -> FolderChanges:
    """Returns the changes needed to write `files` to a folder. `existing` is the content of the folder,
    with None for anything that cannot be read as a file."""
    sums = parse_manifest(old_manifest)

    def is_generated(name: str) -> bool:
        """Returns whether an existing file is as an earlier run wrote it, or as this run would write it."""
        data = existing[name]
        return data is not None and (digest(data) == sums.get(name) or data == files.get(name))

    obsolete = [name for name in sums if name in existing and name not in files]
    return FolderChanges(
        tuple(name for name in files if existing.get(name) != files[name]),
        tuple(name for name in obsolete if is_generated(name)),
        tuple(name for name in obsolete if not is_generated(name)),
        tuple(name for name in files if name in existing and not is_generated(name)),
    )


# Where the files go on a node, and how each would change the existing one.

Read = Callable[[str], str | None]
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


def install_path(name: str, read: Read) -> str | None:
    """Returns the path of a generated file on the node; None if the file is not installed as a file."""
    if name in _TOOL_BY_RULES_FILE:
        return _boot_file(_TOOL_BY_RULES_FILE[name], read)
    paths = _INSTALL_PATHS.get(name)
    return next((path for path in paths if read(path) is not None), paths[-1]) if paths else None


def _boot_file(tool: str, read: Read) -> str:
    """Returns the rules file that a service of the node loads at boot; without such a service, any existing
    rules file, or else the first known one. The path has no leading slash."""
    boot_files = [boot_file for boot_file in BOOT_FILES if boot_file.tool == tool]
    for file in boot_files:
        if any(mentions_path(text, file.path) for text in _loader_texts(file, read)):
            return file.path[1:]
    existing = (file.path[1:] for file in boot_files if read(file.path[1:]) is not None)
    return next(existing, boot_files[0].path[1:])


def _loader_texts(file: BootFile, read: Read) -> Iterator[str]:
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
        for address, name in _hosts_entries(data.decode())
        if not _is_loopback(address)
    ]
    names = {name.lower() for _, name in wanted}
    existing = {(address, name.lower()) for address, name in _hosts_entries(text)}
    wrong = [
        (address, name)
        for address, name in _hosts_entries(text)
        if _is_loopback(address) and name.lower() in names
    ]
    missing = [
        (address, name) for address, name in wanted if (address, name.lower()) not in existing
    ]
    kept = remove_host_names(text, wrong, "not reachable by others:")
    added = "".join(f"{address}\t{name}\n" for address, name in missing)
    separator = "" if not kept or kept.endswith("\n") else "\n"
    return (kept + separator + added if added else kept).encode("latin-1")


def _hosts_entries(text: str) -> list[tuple[str, str]]:
    """Returns a pair of address and name for each name in a hosts file."""
    rows = [re.sub(r"#.*", "", line).split() for line in text.split("\n")]
    return [(row[0], name) for row in rows for name in row[1:]]


def _is_loopback(address: str) -> bool:
    return address.startswith("127.") or address == "::1"


# config_version of a corosync.conf that replaces an earlier one: a node whose file has a lower version than
# that of the other nodes stops.

_CONFIG_VERSION = re.compile(rb"^([ \t]*config_version:[ \t]*)(\d+)", re.MULTILINE)
"""Matches the key with its spacing (group 1) and the number (group 2)."""


def raise_config_version(conf: bytes, before: bytes) -> bytes:
    """Returns corosync.conf with a higher config_version than the earlier file `before`, or at least the
    same version if only comments differ."""
    new, old = _CONFIG_VERSION.search(conf), _CONFIG_VERSION.search(before)
    if new is None or old is None:
        return conf
    # The comparison adds 1 to the old version if the files differ.
    minimum = min(
        int(old[2]) + (_significant_lines(conf) != _significant_lines(before)), MAX_CONFIG_VERSION
    )
    return b"%s%d%s" % (conf[: new.start(2)], max(int(new[2]), minimum), conf[new.end(2) :])


def _significant_lines(conf: bytes) -> list[bytes]:
    """Returns the lines of a corosync.conf without comments, and without the number of config_version."""
    lines = _CONFIG_VERSION.sub(rb"\1", conf).splitlines()
    return [line for line in lines if not line.lstrip().startswith(b"#")]
