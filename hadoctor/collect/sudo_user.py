"""Finds the user behind sudo, from whose ssh keys and settings it has separated hadoctor."""

from __future__ import annotations

import os
import pwd
import re
from pathlib import Path
from typing import Any

from hadoctor.command import Command, sh

_QUOTED = re.compile(r"'[^']*'|\"[^\"$`]*\"|\\.| 2>&1| 2?> ?/dev/null|\$\{EDITOR:-vi\}")
"""What the user's own shell may interpret."""
_SEPARATOR = re.compile(r" && | \|\| | \| |; ")
_WRITTEN_TEXT = re.compile(r"(?:echo|printf|sed) [^<>]* (>>?) [^<> ]+")
_SHELL_SYNTAX = re.compile(r"[&;|<>$`*(]|^(?:\w+=|cd |! )")


def sudo_account() -> pwd.struct_passwd | None:
    """Returns the account of the user who has become root with sudo, if any."""
    try:
        account = pwd.getpwnam(os.environ["SUDO_USER"])
    except KeyError:
        return None
    return account if os.geteuid() == 0 and account.pw_uid != 0 else None


def as_typed(command: str) -> Command:
    """Returns a command with sudo before each program, if the user has started hadoctor that way.

    As a last resort, it gets a shell of its own, if the user's shell would have to expand a pattern or
    a variable as root."""
    if sudo_account() is None or command.startswith("sudo "):
        return Command(command)
    code, mark, comment = command.partition("    # ")
    unquoted = _QUOTED.sub(lambda quoted: "Q" * len(quoted[0]), code)
    typed, start = "", 0
    for end, separator in (
        *((match.start(), match[0]) for match in _SEPARATOR.finditer(unquoted)),
        (len(code), ""),
    ):
        part = _with_sudo(code[start:end], unquoted[start:end])
        if part is None:
            return Command(str(sh("sudo sh -c {}", str(code))) + mark + comment)
        typed, start = typed + part + separator, end + len(separator)
    return Command(typed + mark + comment)


def _with_sudo(code: str, unquoted: str) -> str | None:
    """Returns one program's call with sudo; None if the shell has a part in its work."""
    written = _WRITTEN_TEXT.fullmatch(unquoted)
    if written and not _SHELL_SYNTAX.search(unquoted.replace(">", "")):
        tee = "tee -a" if written[1] == ">>" else "tee"
        sudo = "sudo " if code.startswith("sed ") else ""
        return f"{sudo}{code[: written.start(1)]}| sudo {tee}{code[written.end(1) :]} > /dev/null"
    if re.match(r"\w+=\S* \w", unquoted):
        return _with_sudo(f"env {code}", f"env {unquoted}")
    return None if _SHELL_SYNTAX.search(unquoted) else f"sudo {code}"


def without_sudo() -> dict[str, Any]:
    """Returns the arguments with which `subprocess` runs a program as the user behind sudo."""
    account = sudo_account()
    if account is None:
        return {}
    name = account.pw_name
    return {
        "user": account.pw_uid,
        "group": account.pw_gid,
        "extra_groups": os.getgrouplist(name, account.pw_gid),
        "env": {**os.environ, "HOME": account.pw_dir, "USER": name, "LOGNAME": name},
    }


def sudo_user_if_root_lacks_keys() -> str:
    """Returns the user who ran sudo, unless root seems to have its own way to log in to other hosts."""
    user = os.environ.get("SUDO_USER", "")
    if user in ("", "root") or os.geteuid() != 0 or os.environ.get("SSH_AUTH_SOCK"):
        return ""
    folder = Path(os.path.expanduser("~root/.ssh"))
    # A configuration may name a key in any place.
    has_keys = any(folder.glob("id_*")) or any(folder.glob("config"))
    return "" if has_keys else user
