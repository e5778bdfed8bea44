"""Recognises the files that this node's daemons read. They take them literally, whatever they contain."""

from __future__ import annotations

import os

LOCAL_CONFS = ("/etc/corosync/corosync.conf", "/etc/pve/corosync.conf")
_PACEMAKER_FOLDER = "/var/lib/pacemaker/"


def is_local_conf(path: str) -> bool:
    return os.path.realpath(path) in map(os.path.realpath, LOCAL_CONFS)


def is_local_file(path: str) -> bool:
    """Returns whether a path is a configuration of this node, or a copy or an earlier state next to one."""
    return os.path.realpath(path).startswith((*LOCAL_CONFS, _PACEMAKER_FOLDER))
