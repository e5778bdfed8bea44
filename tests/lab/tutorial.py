"""The tutorial's site: two hosts that were set up with an editor and crm, word for word.

Its only login is `ADMIN`, with a password for ssh and sudo. Nobody has a key or knows a host key, and root
cannot log in."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from . import mishaps
from .by_hand import install
from .cluster import Cluster
from .faults import CONF, KEY
from .lab import Lab
from .layout import LIMIT, blank, everywhere
from .plan import FLOATING, Plan
from .terminal import ADMIN, PASSWORD

HOSTS = ["primary", "secondary"]
_OPTIONS = {"links": 2, "chrony": True, "fencing": False}
"""chrony stands in for the tutorial's ntp."""
PASSWORD_ACCOUNT = f"""
useradd --create-home --shell /bin/bash --groups sudo {ADMIN}
echo {ADMIN}:{PASSWORD} | chpasswd
rm -f /root/.ssh/*
"""
TUTORIAL = Path(__file__).parents[2] / "fixtures" / "tutorial"


def from_the_tutorial(name: str) -> str:
    """Only the addresses are the lab's: eth0 is the public network, and eth1 the private one."""
    text = (TUTORIAL / name).read_text(encoding="utf-8")
    return text.replace("2.0.0.", "10.10.1.").replace("1.0.0.3", FLOATING)


def follow_the_tutorial(cluster: Cluster) -> None:
    """The packages start their sample cluster, so the tutorial's commands to start it do nothing."""
    primary, secondary = cluster.nodes
    everywhere(cluster, from_the_tutorial("firewall.sh"))
    everywhere(cluster, "systemctl enable --now corosync pacemaker")
    primary.run("corosync-keygen", check=True)
    key = primary.run("base64", "-w0", KEY, check=True).out
    secondary.sh(f"echo {key} | base64 -d > {KEY}; chown root: {KEY}; chmod 400 {KEY}", check=True)
    for node in cluster.nodes:
        node.run("mkdir", "-p", "/etc/corosync/service.d", check=True)
        node.write(CONF, from_the_tutorial("corosync.conf"))
        node.write("/etc/corosync/service.d/pcmk", from_the_tutorial("service.d/pcmk"))
        node.write("/etc/default/corosync", from_the_tutorial("default/corosync"))
    everywhere(
        cluster,
        "service corosync start; update-rc.d pacemaker defaults 20 01; service pacemaker start;"
        " until crm_mon -1 | grep -q Online:; do sleep 1; done",
    )
    primary.sh(f"set -e; {from_the_tutorial('crm.sh')}", timeout=LIMIT, check=True)
    primary.run("crm_resource", "--wait", timeout=LIMIT, check=True)


def _files() -> dict[str, str]:
    files = {CONF: mishaps.SAMPLE}
    for number, host in enumerate(HOSTS, 1):
        files[f"n{number}:/etc/hostname"] = f"{host}\n"
        files[f"n{number}:/etc/hosts"] = from_the_tutorial("hosts").replace("primary", host)
    return files


def site_plan() -> Plan:
    files = _files() | {"/etc/ssh/sshd_config.d/no-root.conf": "PermitRootLogin no\n"}
    return Plan(blank=True, full=True, pacemaker=True, desk=True, files=files, **_OPTIONS)


def set_up_site(cluster: Cluster) -> None:
    """Makes the site from the running hosts of `site_plan`."""
    everywhere(cluster, PASSWORD_ACCOUNT)
    for node in cluster.nodes:
        install(node)
    follow_the_tutorial(cluster)


@contextmanager
def tutorial_site(lab: Lab) -> Iterator[Cluster]:
    options = site_plan()._asdict()
    del options["stack"]
    with lab.cluster(wait=False, **options) as cluster:
        set_up_site(cluster)
        yield cluster


@contextmanager
def tutorial_cluster(lab: Lab) -> Iterator[Cluster]:
    """Yields the same cluster for scripts, which cannot type a password: the desk has a key for root."""
    with blank(lab, HOSTS, _files(), **_OPTIONS) as cluster:
        follow_the_tutorial(cluster)
        yield cluster
