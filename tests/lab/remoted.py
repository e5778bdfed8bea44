"""pacemaker-remoted, the daemon of remote nodes and guests. Its package conflicts with Pacemaker's, so
it is not installed on this machine. Only the computers in `Plan.remotes` get the program."""

from __future__ import annotations

import io
import subprocess
import tarfile
from pathlib import Path

PROGRAM = "/usr/sbin/pacemaker-remoted"
KEY = "/etc/pacemaker/authkey"
PACKAGES = Path(__file__).parents[2] / ".venv" / "debian"
"""This is where `make` puts the packages that it does not install."""
_PACKAGE = "pacemaker-remote_*.deb"


def why_not() -> str | None:
    """Returns the reason why there can be no remote nodes here, or None."""
    return (
        None
        if any(PACKAGES.glob(_PACKAGE))
        else f"no {_PACKAGE} in {PACKAGES}: run `make programs`"
    )


def program() -> bytes:
    files = subprocess.check_output(["dpkg", "--fsys-tarfile", max(PACKAGES.glob(_PACKAGE))])
    with tarfile.open(fileobj=io.BytesIO(files)) as archive:
        return archive.extractfile(f".{PROGRAM}").read()
