"""Decides whether the site rules of a settings file may run.

Ownership alone does not decide it: a user who unpacks somebody else's archive owns the hadoctor.toml in it.
So the user also has to name the file, on the command line or once in the list of trusted files.
Only the services in the node's own settings need no such step, as no archive is unpacked there."""

from __future__ import annotations

import os

from hadoctor.command import mentioned, sh
from hadoctor.engine.config import NAMED_BY_OPTION, Config, node_settings_path
from hadoctor.util.formats import TRUSTED
from hadoctor.util.permissions import why_open_to_others

ROOT_UID = 0


def trust_list_path() -> str:
    """Returns the path of the list of trusted settings files."""
    folder = os.environ.get("XDG_CONFIG_HOME", "")
    folder = folder if os.path.isabs(folder) else os.path.expanduser("~/.config")
    return os.path.join(folder, "hadoctor", "trusted")


def trust(settings: str) -> None:
    """Adds a settings file to the list. Raises OSError, or ValueError with the reason."""
    entry, path = _trust_entry(settings), trust_list_path()
    if b"\n" in entry:
        raise ValueError("its path contains a line break")
    if why := _why_list_too_new():
        raise ValueError(why)
    if entry in _trusted_entries():
        return
    os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
    if why := why_open_to_others(path if os.path.lexists(path) else os.path.dirname(path)):
        raise ValueError(why)
    with open(os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600), "ab") as stream:
        if stream.tell() == 0:
            stream.write(TRUSTED.mark_comment.encode())
        stream.write(entry + b"\n")


def why_untrusted(config: Config) -> str:
    """Returns why the rules of a settings file must not run; empty if they may."""
    if why := why_unsafe(config.path):
        return why
    if config.origin == NAMED_BY_OPTION:
        return ""
    if why := _why_list_too_new():
        return why
    if _trust_entry(config.path) in _trusted_entries():
        return ""
    return f"they are code; if they are yours, run: {mentioned(sh('hadoctor rule trust -- {}', config.path))}"


def why_services_untrusted(config: Config) -> str:
    """Returns why the entries under `services` must not be used; empty if they may."""
    if _trust_entry(config.path) == _trust_entry(node_settings_path()):
        return why_open_to_others(config.path, user=ROOT_UID)
    return why_untrusted(config)


def why_unsafe(path: str) -> str:
    """Returns why root must not run code from a file or folder; empty if it may."""
    if os.geteuid() == 0 and (why := why_open_to_others(path, with_content=True)):
        return f"running as root, and {why}"
    return ""


def _trust_entry(settings: str) -> bytes:
    """Returns the line for a settings file in the list of trusted files.

    Links are resolved in the folder, but not in the file's own name. The rules are looked up next to the
    settings file, so a link to a trusted file could load other rules, and is not trusted."""
    folder, name = os.path.split(settings)
    return os.fsencode(os.path.join(os.path.realpath(folder), name))


def _why_list_too_new() -> str:
    """Returns an error message if a newer hadoctor wrote the list of trusted files; otherwise an empty
    string."""
    if why := TRUSTED.refusal_of_text(b"\n".join(_trusted_entries()).decode("latin-1")):
        return f"{trust_list_path()} was {why}"
    return ""


def _trusted_entries() -> list[bytes]:
    path = trust_list_path()
    if why_open_to_others(path) or not os.path.isfile(path) or not os.access(path, os.R_OK):
        return []
    with open(path, "rb") as stream:
        return stream.read().split(b"\n")
