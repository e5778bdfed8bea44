"""Finds out whether sudo has separated hadoctor from the user's ssh keys."""

from __future__ import annotations

import os
from pathlib import Path


def sudo_user_if_root_lacks_keys() -> str:
    """Returns the user who ran sudo, unless root seems to have its own way to log in to other hosts."""
    user = os.environ.get("SUDO_USER", "")
    if user in ("", "root") or os.geteuid() != 0 or os.environ.get("SSH_AUTH_SOCK"):
        return ""
    folder = Path(os.path.expanduser("~root/.ssh"))
    # A configuration may name a key in any place.
    has_keys = any(folder.glob("id_*")) or any(folder.glob("config"))
    return "" if has_keys else user
