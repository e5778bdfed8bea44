"""Whether another user could have put a file in place, or could change it."""

from __future__ import annotations

import os
import stat

LINKS = 40
"""As many symbolic links as Linux follows in a path."""


def exposure(path: str, *, with_content: bool = False) -> str:
    """Why a path is open to users other than this one and root; empty if it is not. Every folder and
    link on the way counts. `with_content`: so does everything in the folder."""
    try:
        return _on_the_way(path) or (_inside(path) if with_content else "")
    except OSError as error:
        return f"{error.filename or path}: {(error.strerror or str(error)).lower()}"


def _on_the_way(path: str) -> str:
    parts = (path if os.path.isabs(path) else os.path.join(os.getcwd(), path)).split("/")
    reached, links = "/", 0
    while parts:
        step = os.path.normpath(os.path.join(reached, parts.pop(0)))
        if why := _open_to_others(step, passing=True):
            return why
        if not os.path.islink(step):
            reached = step
        elif (links := links + 1) > LINKS:
            return f"{path}: too many symbolic links"
        else:
            target = os.readlink(step)
            parts[:0] = target.split("/")
            reached = "/" if os.path.isabs(target) else reached
    return _open_to_others(reached, passing=False)


def _inside(folder: str) -> str:
    for above, folders, files in os.walk(folder):
        for name in folders + files:
            path = os.path.join(above, name)
            if os.path.islink(path) and os.path.isdir(path):
                return f"{path} is a link to another folder"
            if why := _on_the_way(path):
                return why
    return ""


def _open_to_others(path: str, *, passing: bool) -> str:
    status, user = os.lstat(path), os.geteuid()
    mode = status.st_mode
    if status.st_uid not in (0, user):
        return f"{path} belongs to another user (uid {status.st_uid})"
    # In a folder like /tmp, others can add files but not replace ours.
    if stat.S_ISLNK(mode) or (passing and stat.S_ISDIR(mode) and mode & stat.S_ISVTX):
        return ""
    # Many distributions give each user a group of their own, and a umask that lets it write.
    own_group = user != 0 and status.st_gid == os.getegid()
    if mode & stat.S_IWOTH or (mode & stat.S_IWGRP and not own_group):
        return f"other users can write to {path}"
    return ""
