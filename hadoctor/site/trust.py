"""Whether the site rules of a settings file may run.

Ownership alone cannot tell: a user who unpacks a stranger's archive owns the hadoctor.toml in it. So the
user also has to name the file, on the command line or once in the list of trusted files.
"""

from __future__ import annotations

import os

from hadoctor.command import sh
from hadoctor.config import NAMED, Config
from hadoctor.util.formats import TRUSTED
from hadoctor.util.ownership import exposure


def trust_list() -> str:
    folder = os.environ.get("XDG_CONFIG_HOME", "")
    folder = folder if os.path.isabs(folder) else os.path.expanduser("~/.config")
    return os.path.join(folder, "hadoctor", "trusted")


def trust(settings: str) -> None:
    """Adds a settings file to the list. Raises OSError, or ValueError with the reason."""
    entry, path = _entry(settings), trust_list()
    if b"\n" in entry:
        raise ValueError("its path contains a line break")
    if why := _too_new():
        raise ValueError(why)
    if entry in _trusted():
        return
    os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
    if why := exposure(path if os.path.lexists(path) else os.path.dirname(path)):
        raise ValueError(why)
    with open(os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600), "ab") as stream:
        stream.write(b"" if stream.tell() else TRUSTED.comment.encode())
        stream.write(entry + b"\n")


def refusal(config: Config) -> str:
    """Why the rules of a settings file must not run; empty if they may."""
    if why := unsafe(config.path):
        return why
    if config.origin == NAMED:
        return ""
    if (why := _too_new()) or _entry(config.path) in _trusted():
        return why
    return sh("they are code; if they are yours, run: hadoctor rule trust -- {}", config.path)


def unsafe(path: str) -> str:
    """Why root must not take code from a file or folder."""
    why = exposure(path, with_content=True) if os.geteuid() == 0 else ""
    return why and f"running as root, and {why}"


def _entry(settings: str) -> bytes:
    """A link to a trusted file is not trusted: the rules are looked up next to the link."""
    folder, name = os.path.split(settings)
    return os.fsencode(os.path.join(os.path.realpath(folder), name))


def _too_new() -> str:
    why = TRUSTED.refusal_of_text(b"\n".join(_trusted()).decode("latin-1"))
    return why and f"{trust_list()} was {why}"


def _trusted() -> list[bytes]:
    path = trust_list()
    if exposure(path) or not os.path.isfile(path) or not os.access(path, os.R_OK):
        return []
    with open(path, "rb") as stream:
        return stream.read().split(b"\n")
