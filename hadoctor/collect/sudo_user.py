"""Finds the user behind sudo, from whose ssh keys and settings it has separated hadoctor."""

from __future__ import annotations

import os
import pwd
from pathlib import Path
from typing import Any

from hadoctor.command import sh


def sudo_account() -> pwd.struct_passwd | None:
    """Returns the account of the user who has become root with sudo, if any."""
    try:
        account = pwd.getpwnam(os.environ["SUDO_USER"])
    except KeyError:
        return None
    return account if os.geteuid() == 0 and account.pw_uid != 0 else None


def as_typed(command: str) -> str:
    """Returns a command with sudo before it, if the user has started hadoctor that way."""
    if sudo_account() is None:
        return command
    is_compound = any(operator in command for operator in "&;|<>")
    return sh("sudo sh -c {}", str(command)) if is_compound else "sudo " + command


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
