"""Generates all files of a cluster, and checks them with hadoctor's rules before they are written."""

from __future__ import annotations

import os
import re
import shlex
import tempfile
import textwrap
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.command import sh
from hadoctor.facts.node.files import PROXMOX_CONF as PROXMOX_CONF
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Reported
from hadoctor.generate.configuration import Choice, choices, cloud_preparations, primitives
from hadoctor.generate.description import NONE, Description, NodeSpec
from hadoctor.generate.node_files import (
    chrony_conf,
    corosync_conf,
    crm_script,
    firewall_files,
    hosts_file,
    pcs_commands,
    replication_traffic,
)
from hadoctor.generate.read import MAX_CONFIG_VERSION
from hadoctor.generate.read_nodes import platform_of
from hadoctor.generate.values import to_toml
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
from hadoctor.model.pacemaker.services import catalogue_entry
from hadoctor.repair.disk import digest
from hadoctor.source import Source
from hadoctor.target import Targets
from hadoctor.util.compat import read_text
from hadoctor.util.formats import GENERATED_FOLDER, SETTINGS


class Generated(NamedTuple):
    files: dict[str, bytes]
    """File content by file name."""
    accepted_findings: tuple[Reported, ...]
    """Findings that the description or --allow has accepted; a comment in the file mentions each."""
    blocking_findings: tuple[Reported, ...]
    """All other findings. If there are any, nothing may be written."""
    check_errors: tuple[str, ...] = ()
    """Why the files could not be checked."""


def generate(cluster: Description, allow: Iterable[str] = ()) -> Generated:
    """Generates and checks the files of a cluster. `allow` has the codes of the rules to ignore.

    The files are checked twice. The first check finds the accepted findings, for which suppression comments
    are then added. Whatever the second check still finds prevents writing the files. A finding is accepted
    if `allow` has its code, or if it follows from a deliberate choice such as a cluster without fencing."""
    allowed = frozenset(allow)
    deliberate_choices = tuple(choices(cluster))
    accepted_codes = frozenset().union(*(choice.codes for choice in deliberate_choices))
    texts = _generate_texts(cluster)
    first_check = check_files(_encode_files(texts), cluster.targets)
    # A finding for which the daemon rejects the file does not count as a deliberate choice; only
    # --allow accepts it.
    accepted = tuple(
        reported
        for reported in first_check.findings
        if reported.code in allowed
        or (reported.code in accepted_codes and reported.finding.blocks is None)
    )
    final_texts = _add_suppressions(texts, accepted, deliberate_choices)
    final_texts["README.md"] = readme(
        cluster,
        deliberate_choices,
        [reported for reported in accepted if reported.code in allowed],
        _codes_expected_on_nodes(accepted),
    )
    final_check = check_files(_encode_files(final_texts), cluster.targets)
    return Generated(_encode_files(final_texts), accepted, final_check.findings, final_check.errors)


def _codes_expected_on_nodes(accepted: tuple[Reported, ...]) -> list[str]:
    """Returns the codes of the accepted findings in cluster.crm. `diagnose` will still report them, because
    suppression comments in that file have no effect on the running cluster."""
    return sorted(
        {
            reported.code
            for reported in accepted
            if reported.finding.at.source.name.endswith("cluster.crm")
        }
    )


def _encode_files(texts: dict[str, str]) -> dict[str, bytes]:
    return {name: text.encode() for name, text in texts.items()}


def _generate_texts(cluster: Description) -> dict[str, str]:
    conf = corosync_conf(cluster)
    # Parses the generated corosync.conf, from which the firewall rules take their ports and addresses.
    corosync = corosync_subject(
        Source("corosync.conf", conf.encode()), cluster.targets.corosync
    ).facts.get(Corosync)
    assert isinstance(corosync, Corosync), "our own braces match"
    texts = {
        "corosync.conf": conf,
        "cluster.crm": crm_script(cluster),
        "cluster.pcs.sh": pcs_commands(cluster),
        "hosts": hosts_file(cluster),
        **firewall_files(cluster, corosync),
    }
    if cluster.time_service == "chrony" and cluster.time_servers:
        texts["chrony.conf"] = chrony_conf(cluster)
    if cluster.corosync_2:
        texts["hadoctor.toml"] = _hadoctor_toml(cluster)
    for node in cluster.nodes:
        texts[f"install-{node.name}.sh"] = install_script(cluster, node)
    return texts


def _hadoctor_toml(cluster: Description) -> str:
    """Returns a hadoctor.toml with the corosync release. Without it, `hadoctor check` would also report
    what corosync 3 rejects."""
    return to_toml({"target": {"corosync": cluster.targets.corosync.name}}, SETTINGS)


def _add_suppressions(
    texts: dict[str, str], accepted: tuple[Reported, ...], deliberate_choices: tuple[Choice, ...]
) -> dict[str, str]:
    """Adds comments about deliberate choices to the files, which also silence the rules."""
    final_texts = dict(texts)
    for name in ("corosync.conf", "cluster.crm"):
        file_codes = {
            reported.code for reported in accepted if reported.finding.at.source.name.endswith(name)
        }
        # If several choices have the same code, the first one wins. A code without a choice comes from
        # --allow. Its comment does not name that option, as the crm shell crashes on two dashes in a
        # comment.
        setting_by_code = {
            code: choice.setting for choice in reversed(deliberate_choices) for code in choice.codes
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


class FileCheck(NamedTuple):
    """The findings in the generated files, and the errors that prevented a check."""

    findings: tuple[Reported, ...]
    errors: tuple[str, ...] = ()
    """Why files could not be read, or rules failed to run."""


def check_files(files: Mapping[str, bytes], targets: Targets) -> FileCheck:
    """Returns what `hadoctor check` reports for the files. Only comments in the files can suppress
    findings; any hadoctor.toml is ignored."""
    from hadoctor.collect.inputs.files import subjects_at_paths
    from hadoctor.engine.pipeline import run
    from hadoctor.engine.registry import select_rules

    with tempfile.TemporaryDirectory(prefix="hadoctor-") as folder:
        for name, data in files.items():
            with open(os.path.join(folder, name), "wb") as stream:
                stream.write(data)
        report = run(subjects_at_paths([folder], targets), select_rules((), ()), targets)
    unread = tuple(f"{unreadable.path}: {unreadable.error}" for unreadable in report.unreadable)
    broken = tuple(f"{failure.code}: {failure.error}" for failure in report.broken)
    return FileCheck(report.findings, (*unread, *broken))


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
        *(("corosync-qdevice",) if cluster.quorum_device else ()),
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
        "CHRONY": "yes" if cluster.time_service == "chrony" else "",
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
        "OPEN": " ".join(cluster.open_ports),
        "UNITS": " ".join(units),
        "DEVICE": cluster.quorum_device.host if cluster.quorum_device else "",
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


MANIFEST_NAME = "SHA256SUMS"
_MANIFEST_LINE = re.compile(r"([0-9a-f]{64})  (\.gitignore|[A-Za-z0-9][A-Za-z0-9_.-]{0,127})")
"""A checksum (group 1) and a file name without any folder (group 2)."""


def manifest(files: Mapping[str, bytes]) -> bytes:
    """Returns the content of SHA256SUMS, in the format that sha256sum can verify."""
    lines = (f"{digest(files[name])}  {name}\n" for name in sorted(files))
    return (GENERATED_FOLDER.mark_comment + "".join(lines)).encode()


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
    obsolete_but_edited: tuple[str, ...]
    """Files that are no longer needed, but were changed since; they are kept."""
    conflicting: tuple[str, ...]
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


NATIVE_TOOLS = Shell.NONE
"""Builds commands that use neither crmsh nor pcs, but Pacemaker's own tools. Every node has those tools,
while it may have only one of crmsh and pcs."""
MAINTENANCE = "maintenance-mode"
_HERE = "In this folder"
_EVERY_NODE = "On every node"
_WAIT_UNTIL_IDLE = "crm_resource --wait"


def readme(
    cluster: Description,
    deliberate_choices: Sequence[Choice],
    allowed: Sequence[Reported] = (),
    expected_codes: Sequence[str] = (),
) -> str:
    """Returns the README. `allowed` has the findings permitted by --allow, and `expected_codes` the codes
    that `diagnose` will report on the healthy cluster."""
    steps: list[Iterator[str]] = [
        *([_authkey_step()] if cluster.encrypted else []),
        _copy_step(cluster),
        _check_step(cluster),
        _stop_step(),
        _install_step(cluster),
        *(
            [_quorum_device_step(cluster, cluster.quorum_device.host)]
            if cluster.quorum_device
            else []
        ),
        _resources_step(cluster),
        _test_step(cluster, expected_codes),
    ]
    lines = [f"# Cluster {cluster.name}: {', '.join(node.name for node in cluster.nodes)}", ""]
    lines += [*_preface(cluster), *_preparations(cluster)]
    for number, step in enumerate(steps, 1):
        first_line, *other_lines = step
        lines += [f"{number}. {first_line}", *(f"   {line}".rstrip() for line in other_lines), ""]
    lines += [*_choices_section(deliberate_choices, allowed), *_LATER_CHANGES]
    return re.sub(r"\n{3,}", "\n\n", "\n".join([*lines, ""]))


def _preface(cluster: Description) -> Iterator[str]:
    if cluster.corosync_2:
        yield "These files are for corosync 2.4, as in SLES 15. They don't work with corosync 3."
        yield ""
    elif cluster.distribution == "suse":
        yield "These files need corosync 3, and so SLES 16. For SLES 15, set"
        yield '`distribution = "sles15"` in cluster.toml and generate them again.'
        yield ""
    yield "Every node needs corosync, pacemaker, crmsh or pcs, and the agents of the resources"
    yield f"({', '.join(_agents(cluster))})."
    yield "`hadoctor generate` made these files from cluster.toml. To change them, edit cluster.toml"
    yield "and run it again. Follow the steps as root, and finish each on all nodes before the next."
    yield ""


def _preparations(cluster: Description) -> Iterator[str]:
    items = [
        *(cluster.workload.preparations if cluster.workload else ()),
        *cloud_preparations(cluster),
    ]
    if not items:
        return
    if platform_of(cluster.fencing) != NONE:
        items.append(
            f"Give {cluster.fencing.agent} on every node the permission to stop and start all nodes."
        )
    elif cluster.fencing.agent == "fence_sbd":
        items.append("Set up the SBD disks and a watchdog, and enable sbd.service on every node.")
    yield from (
        "## Prepare outside the cluster",
        "",
        "The files in this folder do none of this.",
        "",
    )
    for item in items:
        first_line, *other_lines = _wrap(item)
        yield from (f"* {first_line}", *(f"  {line}" for line in other_lines))
    yield from ("", "## Set up the cluster", "")


def _wrap(text: str) -> list[str]:
    """Wraps a text, but keeps each command on one line so that it can be copied."""
    # Spaces within backticks temporarily become NUL characters, at which textwrap does not break.
    protected = re.sub(r"`[^`]*`", lambda command: command[0].replace(" ", "\0"), text)
    lines = textwrap.wrap(protected, 100, break_long_words=False, break_on_hyphens=False)
    return [line.replace("\0", " ") for line in lines]


def _agents(cluster: Description) -> list[str]:
    agents = [
        primitive.agent
        for primitive in primitives(cluster)
        if not primitive.agent.startswith("stonith:")
    ]
    if cluster.has_fencing:
        agents.append(cluster.fencing.agent)
    return list(dict.fromkeys(agents)) or ["none yet"]


def _commands(place: str, *commands: str) -> Iterator[str]:
    """Yields a block of commands, after a line that says where to type them."""
    yield from ("", f"{place}:", "", "```sh", *commands, "```", "")


def _run_scripts(cluster: Description, option: str = "") -> Iterator[str]:
    commands = (f"sh install-{node.name}.sh{option}  # on {node.name}" for node in cluster.nodes)
    return _commands("On each node, its own line", *commands)


def _wait_for_nodes(count: int) -> str:
    """Returns a command that waits until Pacemaker has this many members, for five minutes at most."""
    joined = '$(cibadmin -Q -o status | grep -c "node_state.* join=.member")'
    return f"timeout 300 sh -c 'until [ {joined} = {count} ]; do sleep 1; done'"


def _node_folder(cluster: Description) -> str:
    return f"/root/hadoctor-{cluster.name}"


def _authkey_step() -> Iterator[str]:
    yield "Create the key, unless this folder has it already. Anyone who has it can join the cluster."
    yield "Skip this step if the nodes already share an /etc/corosync/authkey that you want to keep."
    yield from _commands(
        _HERE, "test -e authkey || (umask 277; head -c 256 /dev/urandom > authkey)"
    )


def _copy_step(cluster: Description) -> Iterator[str]:
    folder = _node_folder(cluster)
    yield f"Copy this folder to {folder} on every node, for example with ssh."
    # The name of a cluster has no characters that the remote shell would interpret.
    unpack = f"mkdir -p {folder} && tar -xof - -C {folder}"
    logins = (f"root@{node.addresses[0]}" for node in cluster.nodes)
    yield from _commands(_HERE, *(sh("tar -cf - . | ssh {} {}", login, unpack) for login in logins))


def _check_step(cluster: Description) -> Iterator[str]:
    yield "Check the copies and the nodes. This changes nothing. Stay in that folder for the other steps."
    enter = sh("cd {}", _node_folder(cluster))
    yield from _commands(_EVERY_NODE, enter, "sha256sum --check --quiet SHA256SUMS")
    yield from _run_scripts(cluster, " --check")


def _stop_step() -> Iterator[str]:
    yield "Stop any cluster that runs on the nodes. Debian and Ubuntu start a sample cluster when they"
    yield "install corosync. If yours has resources that must keep running, first run"
    yield f"`{NATIVE_TOOLS.set_property(MAINTENANCE, 'true')}`."
    yield from _commands(_EVERY_NODE, "systemctl stop pacemaker corosync")


def _install_step(cluster: Description) -> Iterator[str]:
    yield "Install the files and start the cluster. The script asks before each change, keeps a copy of"
    yield "what it replaces, and can be run again."
    if cluster.firewall != NONE:
        yield f"The firewall ({cluster.firewall}) accepts cluster traffic only from the nodes."
        yield f"Open to everyone: {', '.join(cluster.open_ports) or 'nothing'}."
        if cluster.workload:
            ports = dict.fromkeys(f"tcp/{flow.ports('-')}" for flow in replication_traffic(cluster))
            yield f"Open between the nodes' addresses in cluster.toml: {', '.join(ports)}."
        if cluster.all_floating_ips:
            yield "If clients need other ports, add them to host.open in cluster.toml."
        if not cluster.pcsd:
            yield "To manage the cluster with pcs, set host.pcsd = true: it needs tcp/2224 between the nodes."
    yield from _run_scripts(cluster)
    yield "Wait until all nodes are online, which takes about half a minute."
    noun = "ring" if cluster.corosync_2 else "link"
    links = (
        f"{cluster.link_count} {noun}s"
        if cluster.link_count > 1
        else f"{cluster.link_count} {noun}"
    )
    yield from _commands(
        f"On {cluster.nodes[0].name}",
        _wait_for_nodes(len(cluster.nodes)),
        f"corosync-quorumtool -s  # Nodes: {len(cluster.nodes)}, Quorate: Yes",
        f"corosync-cfgtool -s  # {links}, active with no faults"
        if cluster.corosync_2
        else f"corosync-cfgtool -n  # {links} to each other node, enabled connected",
        *(["corosync-cmapctl totem.crypto_cipher  # aes256"] if cluster.encrypted else []),
    )
    if cluster.encrypted:
        yield "The key is now in /etc/corosync. Delete its copies, also the one in the original folder."
        yield from _commands(_EVERY_NODE, sh("rm -f {}", f"{_node_folder(cluster)}/authkey"))


def _quorum_device_step(cluster: Description, host: str) -> Iterator[str]:
    yield f"For the quorum device, run corosync-qnetd on {host} and open tcp/5403 there. Then create the"
    yield "certificates, which connects to all hosts as root, by ssh. The scripts start corosync-qdevice."
    names = [node.name for node in cluster.nodes]
    certify = sh("corosync-qdevice-net-certutil -Q -n {} {} {}", cluster.name, host, names)
    yield from _commands(f"On {names[0]}", certify)
    yield from _run_scripts(cluster)
    yield from _commands(_EVERY_NODE, "corosync-qdevice-tool -s  # State: Connected")


def _stop_services(cluster: Description) -> Iterator[str]:
    """Yields the commands that stop the services outside the cluster."""
    for service in cluster.services:
        if service.unit:
            yield sh("systemctl stop -- {}", service.unit)
        elif entry := catalogue_entry(service.agent):
            # An OCF agent starts the service without its unit, whose name depends on the distribution.
            disable = "if systemctl cat {} >/dev/null 2>&1; then systemctl disable --now {}; fi"
            yield from (sh(disable, unit, unit) for unit in entry.units)


def _resources_step(cluster: Description) -> Iterator[str]:
    if stops := dict.fromkeys(_stop_services(cluster)):
        yield "Stop the services, as the cluster will start them."
        yield from _commands(_EVERY_NODE, *stops)
    yield "Load the resources, and end the maintenance mode in case you have set it."
    yield from _commands(
        f"On {cluster.nodes[0].name}",
        "crm configure load update cluster.crm  # with pcs: sh cluster.pcs.sh",
        NATIVE_TOOLS.set_property(MAINTENANCE, "false"),
        _WAIT_UNTIL_IDLE,
        "crm_mon --one-shot --inactive",
    )
    healthy = cluster.workload.healthy_status if cluster.workload else "everything `Started`"
    yield from _wrap(f"Check: crm_mon shows {healthy}, and no failed actions.")
    for floating in cluster.all_floating_ips:
        show = sh("ip address show to {}", str(floating.address))
        yield f"`{show}` prints a line on the node that has {floating.name}."


def _test_step(cluster: Description, expected_codes: Sequence[str]) -> Iterator[str]:
    exceptions = f" but {', '.join(expected_codes)}" if expected_codes else ""
    yield f"Test it before you need it. `hadoctor diagnose` on every node finds nothing{exceptions}."
    first, last = cluster.nodes[0].name, cluster.nodes[-1].name
    tests = ["hadoctor diagnose"]
    if cluster.workload:
        yield from _wrap(cluster.workload.takeover_advice)
        yield f"`{NATIVE_TOOLS.standby('NODE')}` moves everything off a node,"
        yield f"`{NATIVE_TOOLS.online('NODE')}` brings it back online."
    elif cluster.floating_ips:
        yield "The drill puts a node on standby, measures the outage, and brings it back online."
        ignored = f" --ignore {','.join(expected_codes)}" if expected_codes else ""
        # With several addresses, which may be on different nodes, `hadoctor drill` has to be told the node.
        node_argument = f" {first}" if len(cluster.floating_ips) > 1 else ""
        tests.append(f"hadoctor drill{node_argument}{ignored}")
    yield from _commands(f"On {first}", *tests)
    if cluster.has_fencing:
        yield f"Test the fencing. **This reboots {last}.**"
        yield from _commands(
            f"On {first}",
            NATIVE_TOOLS.standby(last),
            _WAIT_UNTIL_IDLE,
            sh("stonith_admin --reboot {}", last),
            # The status can show the node as a member for some seconds after its fencing.
            f"{_wait_for_nodes(len(cluster.nodes) - 1)}  # until it is gone",
            f"{_wait_for_nodes(len(cluster.nodes))}  # until it is back",
            NATIVE_TOOLS.online(last),
        )
        yield "Check: the right machine reboots, and comes back online. Repeat this for each node."


def _choices_section(
    deliberate_choices: Sequence[Choice], allowed: Sequence[Reported]
) -> Iterator[str]:
    if not deliberate_choices and not allowed:
        return
    yield "## Deliberate choices and their consequences"
    yield ""
    for choice in deliberate_choices:
        yield f"* {choice.setting}: {choice.consequences} ({', '.join(sorted(choice.codes))})."
    for reported in allowed:
        why = f": {reported.finding.why}" if reported.finding.why else ""
        yield f"* --allow {reported.code}: {reported.finding.message}{why}."
    yield ""
    if any("FEN001" in choice.codes for choice in deliberate_choices):
        yield "Without fencing, a lost node may still write. Get a fence device and add it to cluster.toml"
        yield "before the cluster has data that matters."
        yield ""


_LATER_CHANGES = (
    "## Later changes",
    "",
    "To change corosync.conf, edit cluster.toml and generate again into this folder, which also increases",
    "config_version. Copy the new corosync.conf to /etc/corosync on all nodes, and run",
    "`corosync-cfgtool -R` on one of them. To change resources, load the new cluster.crm. Resources that are",
    "no longer in it stay in the cluster until you delete them.",
)
