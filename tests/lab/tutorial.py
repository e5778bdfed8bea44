"""The tutorial's site: two hosts that were set up with an editor and crm, word for word.

Its only login is `ADMIN`, with a password for ssh and sudo. Nobody has a key or knows a host key, and root
cannot log in."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from . import mishaps
from .administrator import sh
from .by_hand import install
from .cluster import Cluster
from .faults import CONF, KEY
from .lab import Lab
from .layout import LIMIT, blank, everywhere
from .plan import FLOATING, Plan
from .services import NGINX
from .terminal import ADMIN, PASSWORD

HOSTS = ["primary", "secondary"]
"""The tutorial's corosync.conf has these names for the nodes."""
OTHER_HOSTS = ["lb-a", "lb-b"]
"""The tutorial never sets a host name, so its reader may well have these."""
_OPTIONS = {"links": 2, "chrony": True, "fencing": False}
"""chrony stands in for the tutorial's ntp."""
PASSWORD_ACCOUNT = f"""
useradd --create-home --shell /bin/bash --groups sudo {ADMIN}
echo {ADMIN}:{PASSWORD} | chpasswd
rm -f /root/.ssh/*
"""
TUTORIAL = Path(__file__).parents[2] / "fixtures" / "tutorial"
_ADD_NGINX = f"""crm configure <<END
primitive nginx-ip ocf:heartbeat:IPaddr2 params ip={NGINX.address} cidr_netmask=32 \
  op monitor interval=30s
primitive {NGINX.resource} ocf:heartbeat:nginx params configfile={NGINX.config} \
  op start timeout=40s op stop timeout=60s op monitor interval=10s timeout=30s
group web virtual_public_ip nginx-ip {NGINX.resource}
commit
END"""
"""The lab's clients expect nginx at an address of its own."""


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


def _files(hosts: Sequence[str] = HOSTS) -> dict[str, str]:
    files = {CONF: mishaps.SAMPLE}
    for number, host in enumerate(hosts, 1):
        files[f"n{number}:/etc/hostname"] = f"{host}\n"
        files[f"n{number}:/etc/hosts"] = from_the_tutorial("hosts").replace("primary", host)
    return files


def site_plan(hosts: Sequence[str] = HOSTS) -> Plan:
    files = _files(hosts) | {"/etc/ssh/sshd_config.d/no-root.conf": "PermitRootLogin no\n"}
    return Plan(blank=True, full=True, pacemaker=True, desk=True, files=files, **_OPTIONS)


def set_up_site(cluster: Cluster) -> None:
    """Makes the site from the running hosts of `site_plan`."""
    everywhere(cluster, PASSWORD_ACCOUNT)
    for node in cluster.nodes:
        install(node)
    follow_the_tutorial(cluster)


def _options(plan: Plan) -> dict[str, Any]:
    return {name: value for name, value in plan._asdict().items() if name != "stack"}


@contextmanager
def tutorial_site(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(wait=False, **_options(site_plan())) as cluster:
        set_up_site(cluster)
        yield cluster


def shared_web_site(lab: Lab) -> Cluster:
    """Returns the site at work, with nginx. Its hosts have other names than its nodes."""
    return lab.shared(_set_up_web_site, **_web_site_options())


@contextmanager
def web_site(lab: Lab) -> Iterator[Cluster]:
    """Yields the same site, for a test that does not leave it as it was."""
    with lab.cluster(wait=False, **_web_site_options()) as cluster:
        _set_up_web_site(cluster)
        yield cluster


def _web_site_options() -> dict[str, Any]:
    return _options(site_plan(OTHER_HOSTS)._replace(unames=tuple(HOSTS), services=(NGINX.name,)))


def _set_up_web_site(cluster: Cluster) -> None:
    """The user restarts the daemons, so that they read the tutorial's files, and adds nginx with crm."""
    set_up_site(cluster)
    everywhere(cluster, mishaps.STOP)
    everywhere(cluster, mishaps.START)
    both_online = f"until crm_mon -1 | grep -qF 'Online: [ {' '.join(HOSTS)} ]'; do sleep 1; done"
    sh(cluster.nodes[0], both_online, _ADD_NGINX)
    cluster.wait_sound(LIMIT)


@contextmanager
def tutorial_cluster(lab: Lab) -> Iterator[Cluster]:
    """Yields the same cluster for scripts, which cannot type a password: the desk has a key for root."""
    with blank(lab, HOSTS, _files(), **_OPTIONS) as cluster:
        follow_the_tutorial(cluster)
        yield cluster
