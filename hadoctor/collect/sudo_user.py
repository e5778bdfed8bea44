"""Finds the user behind sudo, from whose ssh keys and settings it has separated hadoctor."""

from __future__ import annotations

import os
import pwd
import re
from pathlib import Path
from typing import Any

from hadoctor.command import Command, sh

_SHELL_SYNTAX = re.compile(r"[&;|<>$`*(]|^(?:\w+=|cd |! )")


def sudo_account() -> pwd.struct_passwd | None:
    """Returns the account of the user who has become root with sudo, if any."""
    try:
        account = pwd.getpwnam(os.environ["SUDO_USER"])
    except KeyError:
        return None
    return account if os.geteuid() == 0 and account.pw_uid != 0 else None


def as_typed(command: str) -> Command:
    """Returns a command with sudo, if the user has started hadoctor that way. It gets a shell of its own if
    the user's would do a part of its work, such as opening a file."""
    if sudo_account() is None or command.startswith("sudo "):
        return Command(command)
    code, mark, comment = command.partition("    # ")
    unquoted = re.sub(r"'[^']*'|\"[^\"$`]*\"", "Q", code)
    has_same_parts = unquoted.count(" && ") == code.count(" && ")
    if has_same_parts and not any(map(_SHELL_SYNTAX.search, unquoted.split(" && "))):
        return Command(f"sudo {code.replace(' && ', ' && sudo ')}{mark}{comment}")
    return Command(str(sh("sudo sh -c {}", str(code))) + mark + comment)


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
