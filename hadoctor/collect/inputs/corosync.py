"""Turns a corosync.conf, or a file in uidgid.d, into facts."""

from __future__ import annotations

import os
from collections.abc import Iterator
from fnmatch import fnmatchcase

from hadoctor.collect.inputs.language import os_error_text, read_bytes
from hadoctor.facts import Facts, Missing, Unknown, interfaces
from hadoctor.facts.interfaces import Hosts, Interfaces
from hadoctor.facts.kinds import AlteredConf, AuthkeyFile, DefaultsFile, ServiceFiles, UidgidFile
from hadoctor.facts.subject import Input, Subject, Template
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.derived import corosync_suppression_comments
from hadoctor.syntax.tree import Document
from hadoctor.target import COROSYNC_2, DEFAULT_COROSYNC, Target, Targets

MISSING_FILES = {
    AuthkeyFile: Unknown(
        "needs the node's key file, as 'authkey' next to corosync.conf", Missing.NOT_GIVEN
    ),
    DefaultsFile: Unknown(
        "needs the node's file 'default/corosync', next to corosync.conf or in the folder above",
        Missing.NOT_GIVEN,
    ),
}
"""The reason to give when there is no such file next to a configuration."""
_AGAINST_PCS_DEFAULTS = ("COR024", "NET008", "TOT015")
"""The rules that object to what pcs does by default: nodes without names (pcs 0.9), host names as addresses,
and a single link. They are not reported for a file that pcs writes."""


def corosync_subject(
    source: Source, target: Target, companion_folder: str | None = None
) -> Subject:
    """Returns the facts of a corosync.conf. `companion_folder` has the other files that belong to it."""
    document = parse(source, target)
    known: dict[type, object] = {**MISSING_FILES, CorosyncFile: CorosyncFile(document, target)}
    # If braces do not match, it is uncertain which section has which option. The rules that need a
    # `Corosync` are then skipped.
    if document.has_balanced_braces:
        corosync = Corosync(document, target)
        known[CorosyncFile] = known[Corosync] = corosync
    if companion_folder is not None:
        known.update(companions_beside(companion_folder, target))
    inapplicable = frozenset((UidgidFile,))
    facts = Facts(known, inapplicable)
    return Subject(
        Input(source.name, "corosync.conf"),
        facts,
        companion_folder,
        source=source,
        suppression_comments=corosync_suppression_comments(document),
    )


def written_by_pcs(source: Source, targets: Targets, *, corosync_2: bool) -> Subject:
    """Returns the subject for the corosync.conf that `pcs cluster setup` would write. The syntax of that
    command tells which corosync release the file is for."""
    target = targets.corosync
    if target.before("3") != corosync_2:
        target = COROSYNC_2 if corosync_2 else DEFAULT_COROSYNC
    conf = corosync_subject(source, target)
    return conf._replace(
        targets=targets._replace(corosync=target), ignored_rules=_AGAINST_PCS_DEFAULTS
    )


def changed_by_pcs(source: Source, targets: Targets) -> Subject:
    """Returns the subject for the settings that pcs commands change in an existing corosync.conf. It is
    checked against corosync 3, which supports everything that pcs can change."""
    # pcs writes the section of a quorum device as a whole, so QUO015 can tell that it is incomplete.
    return written_by_pcs(source, targets, corosync_2=False)._replace(
        excerpt=True, complete_for=("QUO015",), ignored_rules=()
    )


def uidgid_subject(source: Source, target: Target) -> Subject:
    """Returns the facts of a file in uidgid.d."""
    document = parse(source, target)
    companions = (AuthkeyFile, DefaultsFile, Hosts, Interfaces, ServiceFiles)
    inapplicable = frozenset((Corosync, CorosyncFile, AlteredConf, Template, *companions))
    facts = Facts({UidgidFile: UidgidFile(document)}, inapplicable)
    return Subject(
        Input(source.name, "uidgid.d"),
        facts,
        suppression_comments=corosync_suppression_comments(document),
    )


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
    try:
        size = os.path.getsize(path)
        with open(path, "rb") as stream:
            head = stream.read(4096)
    except OSError:
        return AuthkeyFile(Source(path, b""), 0, in_git=None)
    # sops marks each encrypted value, rather than the beginning of the file.
    is_encrypted = head.startswith(ENCRYPTED_PREFIXES) or b"ENC[AES256_GCM," in head
    # Git stores only the name of a symbolic link's target, so a link cannot put the key into the
    # repository.
    in_git = not os.path.islink(path) and would_git_add(path)
    return AuthkeyFile(Source(path, b""), size, is_encrypted, in_git)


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
            from hadoctor.facts.kinds import SbdFile
            from hadoctor.model.pacemaker.fencing import read_sbd_config

            return {SbdFile: SbdFile(read_sbd_config(Source(path, data)))}
    return {}


_MAX_IGNORE_FILE_SIZE = 256 * 1024
"""Larger ignore files are not evaluated."""


def would_git_add(path: str) -> bool | None:
    """Returns True if git would add the file, False if it is ignored or not in a working tree.

    Returns None if that is uncertain: a pattern has a backslash, or a filter may encrypt the file."""
    try:
        folder, name = os.path.split(os.path.abspath(path))
    except OSError:
        return None
    # Walk up to the root of the working tree, and collect the folders between it and the file.
    above: list[str] = []
    while not os.path.lexists(os.path.join(folder, ".git")):
        folder, part = os.path.split(folder)
        if not part:
            return False
        above.insert(0, part)
    parts = [*above, name]
    try:
        ignored = _is_ignored(folder, parts)
        filtered = any(
            b"filter=" in line for line, _ in _git_pattern_lines(folder, parts, ".gitattributes")
        )
    except OSError:
        return None
    if ignored is False and filtered:
        return None
    return None if ignored is None else not ignored


def _is_ignored(root: str, parts: list[str]) -> bool | None:
    """Returns whether git ignores the path whose components below `root` are `parts`; None if uncertain. An
    excluded folder excludes its content; otherwise the last matching pattern decides."""
    patterns = [
        (_decode_pattern(line), depth)
        for line, depth in _git_pattern_lines(root, parts, ".gitignore")
    ]
    for end in range(1, len(parts) + 1):
        verdict: bool | None = False
        for pattern, depth in patterns:
            if depth < end:
                negated = pattern.startswith("!")
                fits = _matches_pattern(
                    pattern.removeprefix("!"), parts[depth:end], end < len(parts)
                )
                # An uncertain match makes the verdict uncertain, a match sets it, and no match keeps it.
                verdict = None if fits is None else not negated if fits else verdict
        if verdict is not False:
            return verdict
    return False


def _matches_pattern(pattern: str, parts: list[str], is_folder: bool) -> bool | None:
    """Returns whether a pattern matches this path, relative to the folder of the pattern's file. Returns
    None if a pattern with escapes or with several `**` may match."""
    if "\\" in pattern:
        return (
            None
            if _matches_pattern(pattern.replace("\\", ""), parts, is_folder) is not False
            else False
        )
    if pattern.endswith("/"):
        if not is_folder:
            return False
        pattern = pattern.rstrip("/")
    words = pattern.removeprefix("/").split("/")
    if len(words) == 1 and not pattern.startswith("/"):
        return fnmatchcase(parts[-1], pattern)
    if words.count("**") > 1:
        return None
    if "**" not in words:
        return len(words) == len(parts) and all(map(fnmatchcase, parts, words))
    at = words.index("**")
    tail = len(words) - at - 1
    if len(parts) < at + max(tail, 1):
        return False
    return all(map(fnmatchcase, parts[:at], words[:at])) and all(
        map(fnmatchcase, parts[len(parts) - tail :], words[at + 1 :])
    )


def _git_pattern_lines(root: str, parts: list[str], name: str) -> Iterator[tuple[bytes, int]]:
    """Yields the lines of all .gitignore or .gitattributes files (`name`) that may apply to a path.

    The lines with the highest precedence come last. Each comes with the depth of its file below `root`."""
    files = [(os.path.join(root, *parts[:depth], name), depth) for depth in range(len(parts))]
    info_name = "exclude" if name == ".gitignore" else "attributes"
    for file, depth in [(os.path.join(root, ".git", "info", info_name), 0), *files]:
        if os.path.isfile(file):
            with open(file, "rb") as stream:
                data = stream.read(_MAX_IGNORE_FILE_SIZE + 1)
            if len(data) > _MAX_IGNORE_FILE_SIZE:
                raise OSError("too large to decide")
            for line in data.splitlines():
                if line.strip() and not line.startswith(b"#"):
                    yield line, depth


def _decode_pattern(line: bytes) -> str:
    return os.fsdecode(line).rstrip(" \r")
