"""For a daemon that is down or does not work, the finding gives the reason that its owner knows: systemd,
chronyd or qnetd. Each fault is made on n1, and its words must be in one finding."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

import pytest

from tests.required import require
from tests.tiers import by_tier, typical

from . import qnetd
from .cluster import Cluster
from .faults import CONF
from .fixtures import lab
from .lab import Lab
from .plan import SERVERS
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab
UNITS = "/run/systemd/system"
CHRONY = "/etc/chrony/chrony.conf"
SAVE = f"cp {CONF} {CHRONY} /root"
RESTORE = f"""systemctl thaw corosync; systemctl cancel; systemctl stop corosync-qdevice 'lab-*'
rm -rf {UNITS}/corosync.service.d {UNITS}/lab-*; systemctl daemon-reload; systemctl reset-failed
cmp -s /root/corosync.conf {CONF} || {{ cp /root/corosync.conf {CONF}; systemctl stop corosync; }}
cmp -s /root/chrony.conf {CHRONY} || {{ cp /root/chrony.conf {CHRONY}; systemctl restart chrony; }}
systemctl start corosync"""


class Fault(NamedTuple):
    name: str
    script: str
    code: str
    words: tuple[str, ...]
    on_other: str = ""
    """What is run on n2 first."""
    typical: bool = False


def unit(name: str, text: str) -> str:
    return f"cat > {UNITS}/{name} <<'END'\n{text}\nEND\n"


def restarted_with(drop_in: str, units: str = "", start: str = "start") -> str:
    return (
        f"systemctl stop corosync; mkdir -p {UNITS}/corosync.service.d\n{units}"
        + unit("corosync.service.d/lab.conf", drop_in)
        + f"systemctl daemon-reload; systemctl {start} corosync"
    )


def chrony_with(*lines: str) -> str:
    return f"printf '%s\\n' {' '.join(map(repr, lines))} > {CHRONY}; systemctl restart chrony"


def with_quorum_device(own: int) -> str:
    """Makes a node number 1 of a cluster of its own, whose quorum device is on n2."""
    return f"""cat > {CONF} <<END
totem {{
version: 2
cluster_name: twin
}}
logging {{
to_syslog: yes
}}
nodelist {{
node {{
ring0_addr: 10.10.0.{own}
nodeid: 1
}}
node {{
ring0_addr: 10.10.0.7{own}
nodeid: 2
}}
}}
quorum {{
provider: corosync_votequorum
device {{
model: net
votes: 1
net {{
host: 10.10.0.2
tls: off
}}
}}
}}
END
systemctl restart corosync; systemctl restart corosync-qdevice; sleep 3"""


ONESHOT = "[Service]\nType=oneshot\nExecStart=/bin/sh -c "
BETWEEN = unit("lab-storage.target", "[Unit]\nRequires=lab-disk.service\nAfter=lab-disk.service")
NEEDS = "[Unit]\nRequires=lab-storage.target\nAfter=lab-storage.target"
HANGS = unit("lab-disk.service", ONESHOT + "'echo waiting for the array; exec sleep 600'")
FAILS = unit("lab-disk.service", ONESHOT + "'echo cannot find the array; sleep 1; exit 3'")
SERVE = (
    'echo COROSYNC_QNETD_OPTIONS=\\"-s off\\" > /etc/default/corosync-qnetd;'
    " systemctl restart corosync-qnetd\n"
)
FAULTS = (
    typical(
        Fault(
            "queued",
            restarted_with(NEEDS, BETWEEN + HANGS, "start --no-block"),
            "RUN017",
            ("waits for lab-disk.service (through lab-storage.target)", "waiting for the array"),
        )
    ),
    Fault(
        "requirement-failed",
        restarted_with(NEEDS, BETWEEN + FAILS),
        "RUN017",
        ("requires lab-disk.service", "exit code 3", "cannot find the array"),
    ),
    Fault(
        "requirement-masked",
        restarted_with(NEEDS, f"{BETWEEN}ln -s /dev/null {UNITS}/lab-disk.service\n"),
        "RUN017",
        ("is masked", "systemctl unmask lab-disk.service"),
    ),
    Fault(
        "requirement-missing",
        restarted_with(NEEDS, BETWEEN),
        "RUN017",
        ("lab-disk.service", "is not installed"),
    ),
    Fault("crashed", "systemctl kill -s SEGV corosync", "RUN017", ("signal SEGV", "coredumpctl")),
    Fault(
        "condition",
        restarted_with("[Unit]\nConditionPathExists=/etc/go"),
        "RUN017",
        ("ConditionPathExists=/etc/go was not met",),
    ),
    Fault(
        "assertion",
        restarted_with("[Unit]\nAssertPathExists=/etc/go"),
        "RUN017",
        ("AssertPathExists=/etc/go was not met",),
    ),
    Fault(
        "command-before",
        restarted_with("[Service]\nExecStartPre=/bin/false\nExecStartPre=/bin/true"),
        "RUN017",
        ("/bin/false ended with exit code 1",),
    ),
    Fault(
        "no-environment",
        restarted_with("[Service]\nEnvironmentFile=/etc/gone"),
        "RUN017",
        ("Failed to load environment files",),
    ),
    Fault(
        "frozen",
        # By default, corosync leaves the control group of its unit, and so cannot be frozen.
        f"printf 'system {{\\nmove_to_root_cgroup: no\\n}}\\n' >> {CONF};"
        " systemctl restart corosync; systemctl freeze corosync",
        "RUN023",
        ("systemctl thaw corosync",),
    ),
    Fault(
        "falsetickers",
        chrony_with(f"server {SERVERS[0]} iburst", f"server {SERVERS[1]} iburst offset 5"),
        "TIM007",
        ("disagree", *SERVERS[:2]),
    ),
    Fault(
        "unresolved",
        chrony_with("server time.invalid iburst"),
        "TIM007",
        ("cannot resolve time.invalid",),
    ),
    Fault(
        "server-unsynchronised",
        chrony_with("server 10.10.0.2 iburst"),
        "TIM007",
        ("not synchronised themselves: 10.10.0.2",),
        chrony_with("allow"),
    ),
    Fault(
        "same-cluster-name",
        with_quorum_device(1),
        "RUN030",
        ("same cluster name", "Duplicate node id"),
        SERVE + with_quorum_device(2),
    ),
)


@pytest.fixture(scope="module")
def cluster(lab: Lab) -> Iterator[Cluster]:
    require(qnetd.why_not())
    with lab.cluster(full=True, chrony=True) as made:
        for node in made.nodes:
            node.sh(SAVE, check=True)
        yield made


@pytest.mark.parametrize(
    "fault",
    by_tier(FAULTS),
    ids=lambda fault: fault.name,
)
def test_the_finding_gives_the_reason(cluster: Cluster, fault: Fault) -> None:
    one, two = cluster.nodes

    def finding() -> str:
        paragraphs = one.hadoctor("diagnose", "-v").out.split("\n\n")
        return " ".join(" ".join(text.split()) for text in paragraphs if f" {fault.code} " in text)

    try:
        two.sh(fault.on_other, timeout=60)
        one.sh(fault.script, timeout=60)
        text = until(finding, lambda text: all(word in text for word in fault.words))
        assert [word for word in fault.words if word not in text] == [], text
    finally:
        for node in cluster.nodes if fault.on_other else (one,):
            node.sh(RESTORE, timeout=60)
