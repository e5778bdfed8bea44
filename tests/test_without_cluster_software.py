"""`make test` must pass on a machine without the cluster's software, and pytest imports every file."""

import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.packages.namespace import OVERLAYS, isolated
from tests.required import require
from tests.stacks.stack import CACHE, CHECKOUT

pytestmark = [pytest.mark.real, pytest.mark.every_part]

PACKAGES = tuple(
    "corosync pacemaker crmsh pcs sbd resource-agents fence-agents cluster-glue".split()
)
"""The beginnings of their names."""
FOLDERS = ("/etc/corosync", "/var/lib/pacemaker", "/usr/lib/ocf", "/usr/share/pacemaker")


def cluster_files():
    """Returns the files of the installed cluster packages: programs, modules, agents and schemas."""
    listed = subprocess.check_output(["dpkg-query", "-Wf", "${Package}\n"], text=True).split()
    packages = [name for name in listed if name.startswith(PACKAGES)]
    paths = subprocess.getoutput(shlex.join(["dpkg-query", "--listfiles", *packages])).splitlines()
    # Only these folders have an overlay. /sbin and /lib may be links into /usr.
    files = (
        Path(path).parent.resolve() / Path(path).name for path in paths if path.startswith("/")
    )
    return [file for file in files if file.parts[1:2] in (("usr",), ("etc",)) and not file.is_dir()]


def test_all_tests_can_be_collected(tmp_path):
    require(None if shutil.which("dpkg-query") else "needs dpkg to find the cluster's files")
    (tmp_path / "files").write_text("\0".join(map(str, cluster_files())))
    cache, checkout, python = map(shlex.quote, map(str, (CACHE, CHECKOUT, sys.executable)))
    isolated(
        f"""{OVERLAYS}
        xargs -0 rm -f <files
        rm -rf {" ".join(FOLDERS)}
        test ! -d {cache} || mount -t tmpfs none {cache}
        test -z "$(for name in corosync crm crm_simulate pcs sbd; do command -v $name || :; done)"
        cd {checkout}
        env -u CI {python} -m pytest --collect-only -qq -p no:cacheprovider >&2
        """,
        tmp_path,
    )
