"""Debian's packages of the services, installed into a layer that only nodes with services see.

The layer is the upper half of an overlay of this machine's root, so apt installs as usual and the machine
stays unchanged. It is kept in a disk image, because overlayfs rejects a layer that is inside another one.
`python -m tests.lab.service_layer` creates it, as root.
"""

from __future__ import annotations

import fcntl
import hashlib
import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests.stacks.stack import CACHE

from .inside import ENVIRONMENT

PACKAGES = """
    apache2 haproxy mariadb-server nginx postgresql redis-server resource-agents-paf curl kmod
    """.split()
IMAGE = CACHE / "services.img"
STAMP = IMAGE.with_suffix(".stamp")
INSTALL = Path(__file__).with_name("service_layer.sh")
PASSWORD = "tangerine-Kx81"
"""Of the databases' user `app`, and of Redis. hadoctor must never print it."""
COVERED = ("/var/lib/dpkg/status", "/etc/passwd", "/etc/group")
"""The layer hides these files of the machine, so it is created again when they change."""


def why_not() -> str | None:
    """The reason why nodes cannot have services here, or None."""
    return None if STAMP.exists() else "the services are not installed: run `make services` as root"


def postgresql_release() -> str:
    """E.g. "15"; it is part of PostgreSQL's paths. Empty if the layer does not exist."""
    return "" if why_not() else STAMP.read_text().split()[-1]


def mount(work: Path) -> Path:
    """Mounts the image in a supervisor's folder, and returns the layer."""
    (folder := work / "services").mkdir()
    subprocess.run(["mount", "-o", "loop,ro", IMAGE, folder], check=True)
    return folder / "root"


def shared_disk(work: Path) -> str:
    """A folder with the device that holds MariaDB's data until this process ends. Call `mount` first."""
    (folder := work / "shared").mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", folder], check=True)
    file = shutil.copy(work / "services/shared.img", folder)
    device = subprocess.check_output(["losetup", "--find", "--show", file], text=True).strip()
    # The kernel postpones the detaching of an open device, so it also goes if we are killed.
    os.open(device, os.O_RDONLY)
    subprocess.run(["losetup", "--detach", device], check=True)
    return f"{work}/services/devices/{os.minor(os.stat(device).st_rdev)}"


def create() -> None:
    """Does nothing if the cache has a current layer. An image only gets its name when it is complete."""
    sources = b"".join(Path(path).read_bytes() for path in (INSTALL, *COVERED))
    stamp = hashlib.sha256(sources + " ".join([PASSWORD, *PACKAGES]).encode()).hexdigest()
    CACHE.mkdir(parents=True, exist_ok=True)
    with IMAGE.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if IMAGE.exists() and STAMP.exists() and STAMP.read_text().startswith(stamp):
            return
        print(f"installing the services into {IMAGE}", flush=True)
        new = IMAGE.with_suffix(".new")
        new.unlink(missing_ok=True)
        release = subprocess.check_output(
            ["unshare", "--mount", "sh", INSTALL, new, *PACKAGES],
            stdin=subprocess.DEVNULL,
            env=os.environ | ENVIRONMENT | {"PASSWORD": PASSWORD},
            text=True,
        )
        new.rename(IMAGE)
        STAMP.write_text(f"{stamp} {release}")


if __name__ == "__main__":
    try:
        create()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"the services were not installed: {error}")
