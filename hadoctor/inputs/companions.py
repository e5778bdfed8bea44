"""The files next to a corosync.conf: authkey, service.d, hosts, ip-addr.json, the old defaults file
and the SBD settings."""

from __future__ import annotations

import os

from hadoctor.facts import Unknown, interfaces
from hadoctor.facts.hosts import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.kinds import AuthkeyFile, DefaultsFile, ServiceFiles
from hadoctor.facts.subject import Input
from hadoctor.inputs import sbd
from hadoctor.inputs.reading import read_bytes, reason
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.tree import Document
from hadoctor.target import Target


def beside(folder: str, target: Target) -> dict[type, object]:
    known: dict[type, object] = {}
    key = os.path.join(folder, "authkey")
    if os.path.isfile(key):
        known[AuthkeyFile] = _authkey(key)
    hosts = _hosts(folder)
    if hosts is not None:
        known[Hosts] = hosts
    addresses = os.path.join(folder, "ip-addr.json")
    if os.path.isfile(addresses):
        known[Interfaces] = _interfaces(addresses)
    for name in sbd.settings_near(folder, "corosync"):
        defaults = os.path.normpath(os.path.join(folder, name))
        data = read_bytes(defaults) if os.path.isfile(defaults) else None
        if isinstance(data, bytes):
            known[DefaultsFile] = DefaultsFile(Source(defaults, data))
            break
    known.update(sbd.beside(folder))
    plugins = os.path.join(folder, "service.d")
    if os.path.isdir(plugins):
        known[ServiceFiles] = _services(plugins, target)
    return known


def _services(folder: str, target: Target) -> ServiceFiles | Unknown:
    try:
        files = [os.path.join(folder, name) for name in sorted(os.listdir(folder))]
    except OSError as error:
        return Unknown(f"{folder}: {reason(error)}")
    documents: list[Document] = []
    for file in filter(os.path.isfile, files):
        data = read_bytes(file)
        if isinstance(data, Input):
            return Unknown(f"{file}: {data.error}")
        documents.append(parse(Source(file, data), target))
    return ServiceFiles(tuple(documents))


SEALS = (
    b"age-encryption.org/",
    b"-----BEGIN AGE ",
    b"-----BEGIN PGP ",
    b"$ANSIBLE_VAULT;",
    b"\0GITCRYPT\0",
)


def _authkey(path: str) -> AuthkeyFile:
    """Its first bytes show whether it is encrypted; they are not kept."""
    from hadoctor.inputs.repository import exposed

    try:
        size = os.path.getsize(path)
        with open(path, "rb") as stream:
            head = stream.read(4096)
    except OSError:
        return AuthkeyFile(Source(path, b""), 0, in_git=None)
    sealed = head.startswith(SEALS) or b"ENC[AES256_GCM," in head
    # Git stores only the name of a symbolic link's target.
    in_git = not os.path.islink(path) and exposed(path)
    return AuthkeyFile(Source(path, b""), size, sealed, in_git)


def _interfaces(path: str) -> Interfaces | Unknown:
    data = read_bytes(path)
    if isinstance(data, Input):
        return Unknown(f"{path}: {data.error}")
    return interfaces.read(Source(path, data))


def _hosts(folder: str) -> Hosts | None:
    """`hosts` next to the file, or in the folder above if that is an (unpacked) /etc."""
    places = [os.path.join(folder, "hosts")]
    if os.path.basename(folder) == "corosync":
        places.append(os.path.join(os.path.dirname(folder), "hosts"))
    elif folder in ("", ".") and _here() == "corosync":
        places.append(os.path.join("..", "hosts"))
    for place in places:
        data = read_bytes(place) if os.path.isfile(place) else None
        if isinstance(data, bytes):
            return Hosts(Source(place, data))
    return None


def _here() -> str:
    try:
        return os.path.basename(os.getcwd())
    except OSError:
        return ""
