"""Tells whether another user could have put a file in place, or could change it."""

from __future__ import annotations

import os
import stat

MAX_LINKS = 40
"""As many symbolic links as Linux follows in a path."""


def why_open_to_others(path: str, *, with_content: bool = False, user: int | None = None) -> str:
    """Returns why a path is open to users other than this one and root; empty if it is not. Every folder
    and link on the way counts, and with `with_content` so does everything in the folder. `user` takes
    the place of this user."""
    user = os.geteuid() if user is None else user
    try:
        return _path_exposure(path, user) or (_content_exposure(path, user) if with_content else "")
    except OSError as error:
        return f"{error.filename or path}: {(error.strerror or str(error)).lower()}"


def _path_exposure(path: str, user: int) -> str:
    """Returns why a path is open to other users. Follows it name by name, as the kernel does, so that the
    targets of links are checked too."""
    parts = (path if os.path.isabs(path) else os.path.join(os.getcwd(), path)).split("/")
    reached, links = "/", 0
    while parts:
        step = os.path.normpath(os.path.join(reached, parts.pop(0)))
        if why := _open_to_others(step, user, is_on_the_way=True):
            return why
        if not os.path.islink(step):
            reached = step
        elif (links := links + 1) > MAX_LINKS:
            return f"{path}: too many symbolic links"
        else:
            target = os.readlink(step)
            parts[:0] = target.split("/")
            reached = "/" if os.path.isabs(target) else reached
    return _open_to_others(reached, user, is_on_the_way=False)


def _content_exposure(folder: str, user: int) -> str:
    for above, folders, files in os.walk(folder):
        for name in folders + files:
            path = os.path.join(above, name)
            if os.path.islink(path) and os.path.isdir(path):
                return f"{path} is a link to another folder"
            if why := _path_exposure(path, user):
                return why
    return ""


def _open_to_others(path: str, user: int, *, is_on_the_way: bool) -> str:
    """Returns why one file or folder is open to other users; empty if it is not."""
    status = os.lstat(path)
    mode = status.st_mode
    if status.st_uid not in (0, user):
        return f"{path} belongs to another user (uid {status.st_uid})"
    # The mode of a link means nothing. In a sticky folder like /tmp, others can add files but not replace
    # ours.
    if stat.S_ISLNK(mode) or (is_on_the_way and stat.S_ISDIR(mode) and mode & stat.S_ISVTX):
        return ""
    # Many distributions give each user a group of their own, and a umask that lets it write. So write
    # access for that group is accepted, except for root.
    own_group = user != 0 and status.st_gid == os.getegid()
    if mode & stat.S_IWOTH or (mode & stat.S_IWGRP and not own_group):
        return f"other users can write to {path}"
    return ""
