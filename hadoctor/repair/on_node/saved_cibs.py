"""Keeps copies of a node's CIB, which only root can read. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

import os

from hadoctor.collect.probe.system import System
from hadoctor.facts import Missing, Unknown
from hadoctor.repair.on_node import disk
from hadoctor.repair.on_node.journal import STATE_DIR
from hadoctor.repair.work.refusal import RefusedError

PACEMAKER_FOLDER = "/var/lib/pacemaker/cib"
SAVED_FOLDER = f"{STATE_DIR}/cib"
EMPTY_CIB = f"{SAVED_FOLDER}/empty.xml"
LOST_CIB = f"{SAVED_FOLDER}/lost.xml"
"""The CIB of a node that has waited for the others, if resources were gone after its join."""
RESTORE = "cibadmin --replace --scope configuration --xml-file"


def save_cib() -> str:
    """Saves the CIB, and returns the path of the copy; empty if the node has none. Raises RefusedError."""
    system = System()
    live = system.run("cibadmin", "--query")
    if isinstance(live, Unknown) or not live.ok:
        data = system.read(f"{PACEMAKER_FOLDER}/cib.xml")
    else:
        data = live.out.encode()
    if isinstance(data, Unknown):
        if data.kind is Missing.NO_FILE:
            return ""
        raise RefusedError(f"the CIB cannot be saved: {data.why}")
    # The name depends on the configuration alone, so that equal copies do not pile up.
    configuration = data.partition(b"<configuration")[2].partition(b"</configuration>")[0]
    return _write(f"{SAVED_FOLDER}/{disk.digest(configuration)[:12]}.xml", data)


def prepare_empty_cib() -> None:
    """Writes the CIB that takes the place of one that is set aside."""
    empty = System().run("cibadmin", "--empty")
    if isinstance(empty, Unknown) or not empty.ok:
        raise RefusedError("cibadmin --empty has failed")
    _write(EMPTY_CIB, empty.out.encode())


def _write(path: str, data: bytes) -> str:
    with disk.os_errors(SAVED_FOLDER):
        os.makedirs(SAVED_FOLDER, 0o700, exist_ok=True)
    disk.put_file(path, ".new", data, disk.FileAttributes(0o600, os.geteuid(), os.getegid()))
    return path
