"""The .deb and the zip on a node that can reach nothing but its peer, with the node's own Python."""

import json
import shutil

import pytest

from tests.packages.built import dist

from .faults import KEY
from .fingerprint import changes
from .fixtures import lab
from .test_remote import wait_for_sshd, written

__all__ = ["dist", "lab"]
pytestmark = pytest.mark.lab

NO_PSUTIL = "rm -rf /usr/lib/python3/dist-packages/psutil"
FORMS = {
    "deb": (
        "dpkg --no-triggers -i /run/h.deb",
        "/usr/bin/hadoctor",
        "dpkg --no-triggers -r hadoctor",
    ),
    "pyz": (NO_PSUTIL, "/run/h.pyz", "rm -r /var/lib/hadoctor"),
}
BLOCK = """nft 'add table inet filter
    add chain inet filter input { type filter hook input priority 0; policy drop; }
    add rule inet filter input iif lo accept'"""
KILLED_DURING_REPAIR = """{0} diagnose --fix --select FW001 --dry-run --output plan=/run/plan
    {0} diagnose --fix --select FW001 --approve /run/plan &
    until nft list ruleset | grep -q hadoctor; do sleep 0.02; done
    kill -STOP $!; pkill -KILL -f 'hadoctor-is-read[y]'; kill -KILL $!
    while pgrep -f 'timer[.]py'; do sleep 0.2; done"""
"""The agent is killed too, so that only the timer can roll the repair back."""


@pytest.mark.parametrize("form", ["pyz", "deb"])
@pytest.mark.exhaustive
def test_from_installation_to_removal(form, lab, dist):
    install, program, remove = FORMS[form]
    with lab.cluster(ssh=True) as cluster:
        node = cluster["n1"]
        wait_for_sshd(cluster.nodes)

        def hadoctor(arguments):
            done = node.sh(f"{program} {arguments}", timeout=120)
            assert done.code in (0, 1), done
            return done.out

        def mode():
            return node.sh(f"stat -c %a {KEY}").out.strip()

        def rules():
            return node.sh("nft list ruleset").out

        shutil.copy(*dist.glob(f"*.{form}"), f"/proc/{node.pid}/root/run/h.{form}")
        node.sh(f"chmod 644 {KEY}; touch /run/mark")
        before = node.fingerprint()
        node.sh(install, timeout=180, check=True)
        assert json.loads(hadoctor("check --format json /etc/corosync/corosync.conf"))["inputs"]
        assert "SEC003" in hadoctor("diagnose --all")
        assert "n2.json" in hadoctor("show facts --all -o /run/facts")
        hadoctor("diagnose --fix --yes --select SEC003")
        assert mode() == "400"
        hadoctor("undo --yes")
        assert mode() == "644"
        assert changes(before, node.fingerprint()) == []

        # The peer blocks too, as the timer leaves the firewall of a node open once it has joined.
        for each in cluster.nodes:
            each.sh(BLOCK, check=True)
        blocking = rules()
        node.sh(KILLED_DURING_REPAIR.format(program), timeout=60, check=True)
        assert rules() == blocking, hadoctor("undo --list")
        assert "hadoctor ended unexpectedly" in hadoctor("undo --list")

        node.sh(f"{remove} && rm /run/h.{form} /run/plan", timeout=60, check=True)
        assert {path for path in written(node) if "/dpkg" not in path} == set()
        assert node.sh("ls -d /usr/*/hadoctor /var/lib/hadoctor /usr/share/doc/hadoctor").out == ""
