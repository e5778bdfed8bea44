"""Reads the files next to a configuration: authkey, service.d, hosts, ip-addr.json, the old defaults file
and the SBD settings."""

from __future__ import annotations

import os

from hadoctor.collect.inputs.file_content import os_error_text, read_bytes
from hadoctor.collect.inputs.git_index import git_answer
from hadoctor.collect.inputs.local_files import is_local_conf
from hadoctor.facts import Unknown, interfaces
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.input_facts import AuthkeyFile, DefaultsFile, ServiceFiles
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.subject import Input
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.corosync_tree import Document
from hadoctor.target import Target


def companions_beside(folder: str, target: Target) -> dict[type, object]:
    """Returns the facts of the files that belong to the corosync.conf in `folder`, by type."""
    known: dict[type, object] = {}
    key = os.path.join(folder, "authkey")
    if os.path.isfile(key):
        known[AuthkeyFile] = _read_authkey(key)
    hosts = _read_hosts(folder)
    if hosts is not None:
        known[Hosts] = hosts
    addresses = os.path.join(folder, "ip-addr.json")
    if os.path.isfile(addresses):
        known[Interfaces] = _read_interfaces(addresses)
    for name in settings_paths(folder, "corosync"):
        defaults = os.path.normpath(os.path.join(folder, name))
        data = read_bytes(defaults) if os.path.isfile(defaults) else None
        if isinstance(data, bytes):
            known[DefaultsFile] = DefaultsFile(Source(defaults, data))
            break
    known.update(sbd_beside(folder))
    plugins = os.path.join(folder, "service.d")
    if os.path.isdir(plugins):
        known[ServiceFiles] = _read_service_files(plugins, target)
    return known


def _read_service_files(folder: str, target: Target) -> ServiceFiles | Unknown:
    try:
        files = [os.path.join(folder, name) for name in sorted(os.listdir(folder))]
    except OSError as error:
        return Unknown(f"{folder}: {os_error_text(error)}")
    documents: list[Document] = []
    for file in filter(os.path.isfile, files):
        data = read_bytes(file)
        if isinstance(data, Input):
            return Unknown(f"{file}: {data.error}")
        documents.append(parse(Source(file, data), target))
    return ServiceFiles(tuple(documents))


ENCRYPTED_PREFIXES = (
    b"age-encryption.org/",
    b"-----BEGIN AGE ",
    b"-----BEGIN PGP ",
    b"$ANSIBLE_VAULT;",
    b"\0GITCRYPT\0",
)
"""The first bytes of a key file that was encrypted for storage in a repository."""


def _read_authkey(path: str) -> AuthkeyFile:
    """Returns the facts of a key file. Its first bytes show whether it is encrypted; they are not kept."""
    source = Source(path, b"")
    try:
        stat = os.stat(path)
        with open(path, "rb") as stream:
            head = stream.read(4096)
    except OSError as error:
        # Only root should be able to read this node's own key, and `check` needs no root.
        is_own = is_local_conf(os.path.join(os.path.dirname(path), "corosync.conf"))
        is_harmless = is_own or git_answer(path)[0] is False
        why = "" if is_harmless else os_error_text(error)
        return AuthkeyFile(source, 0, in_git=None, query_error=why)
    # sops marks each encrypted value, rather than the beginning of the file.
    is_encrypted = head.startswith(ENCRYPTED_PREFIXES) or b"ENC[AES256_GCM," in head
    in_git, why = git_answer(path) if stat.st_size else (False, "")
    return AuthkeyFile(source, stat.st_size, is_encrypted, in_git, stat.st_mode & 0o777, why)


def _read_interfaces(path: str) -> Interfaces | Unknown:
    data = read_bytes(path)
    if isinstance(data, Input):
        return Unknown(f"{path}: {data.error}")
    return interfaces.read_interfaces(Source(path, data))


def _read_hosts(folder: str) -> Hosts | None:
    """Reads `hosts` in this folder, or in the folder above if that is an (unpacked) /etc."""
    places = [os.path.join(folder, "hosts")]
    if os.path.basename(folder) == "corosync":
        places.append(os.path.join(os.path.dirname(folder), "hosts"))
    elif folder in ("", ".") and _current_folder_name() == "corosync":
        places.append(os.path.join("..", "hosts"))
    for place in places:
        data = read_bytes(place) if os.path.isfile(place) else None
        if isinstance(data, bytes):
            return Hosts(Source(place, data))
    return None


def _current_folder_name() -> str:
    try:
        return os.path.basename(os.getcwd())
    except OSError:
        return ""


SETTINGS_FOLDERS = ("default", "sysconfig")
"""The folders in /etc in which distributions keep the environment files of services. They repeat
`Distribution.settings_folder` so that a plain `check` need not import that table; a test compares them."""


def settings_paths(folder: str, service: str) -> list[str]:
    """Returns the possible paths of a service's environment file, relative to a configuration's folder."""
    names = [f"{name}/{service}" for name in SETTINGS_FOLDERS]
    inside_etc = os.path.basename(os.path.abspath(folder)) == "corosync"
    return names + [f"../{name}" for name in names if inside_etc]


def sbd_beside(folder: str) -> dict[type, object]:
    """Reads the SBD settings next to a corosync.conf or a Pacemaker configuration."""
    for name in ("sbd", *settings_paths(folder, "sbd")):
        path = os.path.normpath(os.path.join(folder, name))
        data = read_bytes(path) if os.path.isfile(path) else None
        if isinstance(data, bytes):
            from hadoctor.facts.input_facts import SbdFile
            from hadoctor.model.pacemaker.sbd_config import read_sbd_config

            return {SbdFile: SbdFile(read_sbd_config(Source(path, data)))}
    return {}
