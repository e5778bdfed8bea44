"""There is always an answer, even if tools hang, print nonsense or are missing, and for an ordinary
user: without false findings and tracebacks."""

from __future__ import annotations

import sys
import sysconfig
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.tiers import exhaustive

from .cluster import CHECKOUT, Cluster
from .fixtures import cluster, lab
from .node import Node
from .test_faults import Said

__all__ = ["cluster", "lab"]
pytestmark = pytest.mark.lab
HANGS = "#!/bin/sh\nexec sleep 60\n"
FAILURES = {
    "fails": "#!/bin/sh\necho no >&2; exit 7\n",
    "lies": "#!/bin/sh\nhead -c 5000 /dev/urandom\n",
}
FAKE = "/run/fake"
PACKAGES = (
    "lark typer rich markdown_it mdurl pygments shellingham netaddr psutil annotated_doc".split()
)


@contextmanager
def instead(node: Node, program: str, text: str, mode: int = 0o755) -> Iterator[None]:
    """Replace a program by another one, only on the node."""
    node.write(FAKE, text, mode)
    node.run("mount", "--bind", FAKE, program, check=True)
    try:
        yield
    finally:
        node.run("umount", program, check=True)


@pytest.mark.parametrize("program", ["crm_mon", exhaustive("corosync-cmapctl"), exhaustive("nft")])
@pytest.mark.parametrize("failure", FAILURES)
def test_nothing_false(cluster: Cluster, program: str, failure: str) -> None:
    with instead(cluster["n1"], f"/usr/sbin/{program}", FAILURES[failure]):
        said = Said(cluster["n1"])
    assert not said.codes, said.text
    assert not said.broken
    assert "\n  – " in said.text or "were not checked" in said.text


def test_a_tool_is_missing(cluster: Cluster) -> None:
    with instead(cluster["n1"], "/usr/sbin/crm_mon", "", 0o644):
        said = Said(cluster["n1"])
    assert not said.codes, said.text
    assert "live state unavailable: /usr/sbin/crm_mon is not executable" in said.text


@pytest.mark.exhaustive
def test_corosync_does_not_answer(cluster: Cluster) -> None:
    with instead(cluster["n1"], "/usr/sbin/corosync-cmapctl", HANGS):
        said = Said(cluster["n1"])
    assert said.first == "RUN001", said.text
    assert said.errors == {"RUN001"}


@pytest.mark.exhaustive
def test_an_ordinary_user(cluster: Cluster) -> None:
    one = cluster["n1"]
    version = one.sh("/usr/bin/python3 -c 'import sys; print(sys.version_info[:2])'").out.strip()
    if version != str(sys.version_info[:2]):
        pytest.skip("the packages of this Python are of no use to the system's")
    site = sysconfig.get_path("purelib")
    here = " ".join(
        f"{CHECKOUT}/{name}" for name in ("hadoctor", "rules", "grammars", "pyproject.toml")
    )
    there = " ".join(f"{site}/{name}" for name in PACKAGES)
    # Other users may have no access to this checkout.
    one.sh(
        f"mkdir -p /opt/see && cp -r {here} {there} /opt/see && chmod -R a+rX /opt/see",
        timeout=30,
        check=True,
    )
    user = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups")
    command = (*user, "/usr/bin/python3", "-B", "-m", "hadoctor", "diagnose", "--color", "never")
    done = one.run(*command, timeout=60, env={"PYTHONPATH": "/opt/see", "HOME": "/"})
    assert done.code == 3, done.out + done.err
    assert not done.err
    last = done.out.splitlines()[-1]
    assert last.startswith("not checked: "), done.out
    assert last.count("(") == last.count("(permission denied; run as root)") == 1, done.out
    assert "firewall   not certain: needs root to read the firewall rules" in done.out
    unseen = "corosync quorum pacemaker resources fencing"
    assert f"{unseen} configuration checked, live state unavailable" in done.out
    # The group of the cluster's administrators may ask its daemons.
    group = one.sh("getent group haclient | cut -d: -f3", check=True).out.strip()
    command = (*user[:2], f"--regid={group}", *command[3:])
    done = one.run(*command, timeout=60, env={"PYTHONPATH": "/opt/see", "HOME": "/"})
    has_address = one.sh("crm_resource --locate --quiet -r vip").out.strip() == one.uname
    verdict = "healthy" if has_address else "this node is healthy"
    assert (done.code, done.out.splitlines()[-1].partition(":")[0]) == (0, verdict), done.out
