"""The repairs that only a person may allow: --fix applies them on a terminal, but not with --yes."""

from __future__ import annotations

import json
import re
from typing import NamedTuple

import pytest

from tests.tiers import by_tier, typical

from .fixtures import lab
from .lab import Lab
from .mending import Fixed
from .node import Node
from .polling import until
from .procedures.case import COROSYNC, PACEMAKER
from .procedures.host import CHRONY, RELOAD, UNITS
from .terminal import labelled, on_a_terminal

__all__ = ["lab"]
pytestmark = pytest.mark.lab


class Fault(NamedTuple):
    """`inject` and `check` are shell scripts that run on n1. `repair` is a part of the repair's title."""

    name: str
    inject: str
    code: str
    repair: str
    check: str = "true"
    option: str = "--fix"
    typical: bool = False


_DEFAULTS = "/etc/default/corosync"
_RESTART = "systemctl restart corosync"
_SYNCHRONISED = "chronyc waitsync 20 0 0 1"
FAULTS = (
    typical(
        Fault(
            "dead-time-source",
            f"sed -i -e /^server/d -e '$a server 10.10.0.77 iburst' {CHRONY}; systemctl restart chrony",
            "TIM007",
            "use the time sources of n2",
            f"{_SYNCHRONISED} && ! grep '^server 10.10.0.77' {CHRONY}",
        )
    ),
    Fault("masked-chrony", "systemctl mask --now chrony", "TIM005", "unmask", _SYNCHRONISED),
    Fault(
        "rejected-line",
        f"echo nonsense >> {CHRONY}; systemctl restart chrony",
        "TIM005",
        "without the line that it rejects",
        _SYNCHRONISED,
    ),
    Fault(
        "offline-sources",
        "systemctl restart chrony; chronyc offline",
        "TIM007",
        "time sources online",
        _SYNCHRONISED,
    ),
    Fault(
        "time-replies-dropped",
        "iptables -A INPUT -p udp --sport 123 -j DROP",
        "FW100",
        "allow traffic of NTP",
        f"systemctl restart chrony; {_SYNCHRONISED} && iptables -F",
    ),
    Fault(
        "hostname", "hostname other", "SYS027", "set the hostname to n1", "test $(uname -n) = n1"
    ),
    Fault(
        "name-of-a-peer",
        "sed '/n2/s/^[0-9.]*/10.10.1.77/' /etc/hosts > /run/h; cat /run/h > /etc/hosts",
        "NET010",
        "resolve n2",
        "getent hosts n2 | grep 10.10.0.2",
    ),
    Fault(
        "drop-in",
        f"mkdir -p {UNITS}/corosync.service.d; printf '[Service]\\nLimitNOFILE=12\\n'"
        f" > {UNITS}/corosync.service.d/lab.conf; {RELOAD}; {_RESTART}",
        "RUN017",
        "lab.conf permanently, and start corosync",
    ),
    Fault(
        "deleted-script",
        f"mkdir -p {UNITS}/corosync.service.d; printf '[Service]\\nExecStartPre=/opt/gone.sh\\n'"
        f" > {UNITS}/corosync.service.d/lab.conf; {RELOAD}; {_RESTART}",
        "RUN017",
        "lab.conf permanently, and start corosync",
    ),
    Fault(
        "other-file",
        f"echo 'COROSYNC_OPTIONS=\"-c /etc/lab.conf\"' >> {_DEFAULTS}; {_RESTART}",
        "RUN017",
        f"remove the settings in {_DEFAULTS} permanently, and start corosync",
    ),
    Fault(
        "unknown-option",
        f"echo 'COROSYNC_OPTIONS=\"-x\"' >> {_DEFAULTS}; {_RESTART}",
        "SYS009",
        "disable corosync's options",
    ),
    Fault(
        "not-at-boot",
        "systemctl disable corosync pacemaker",
        "CLU020",
        "at boot, like n2",
        "systemctl is-enabled corosync",
        "--fix-cluster",  # The node alone shows no fault, so --fix does not ask the others.
    ),
    Fault(
        "random-drops",
        "iptables -A INPUT -p udp --dport 5405 -m statistic --mode random --probability 0.99 -j DROP",
        "FW001",
        "exempt cluster traffic",
        "iptables -F",
    ),
)


def codes(node: Node) -> set[str]:
    report = json.loads(node.hadoctor("diagnose", "--all", "--format", "json").out)
    return {finding["code"] for finding in report["findings"]}


@pytest.mark.parametrize("fault", by_tier(FAULTS), ids=lambda fault: fault.name)
def test_repaired(lab: Lab, fault: Fault) -> None:
    cluster = lab.shared(**COROSYNC)
    node = cluster.nodes[0]
    try:
        node.sh(fault.inject, timeout=60)
        assert fault.code in until(lambda: codes(node), lambda seen: fault.code in seen, 40)
        scripted = Fixed(node, "--yes", "--allow", "failover")
        assert scripted.states == [], scripted.ran
        session = on_a_terminal(node, "diagnose", fault.option)
        print(session)
        assert fault.repair.lower() in session.accepted.lower()
        node.sh(fault.check, check=True, timeout=40)
        cluster.wait_sound(60)
        assert fault.code not in codes(node)
    except Exception:
        lab.close()  # The fault may still be there.
        raise


@pytest.mark.exhaustive
def test_an_address_on_an_interface_that_no_node_has(lab: Lab) -> None:
    with lab.cluster(**PACEMAKER) as cluster:
        node = cluster.nodes[0]
        node.sh("crm_resource -r vip -p nic -v eth7; crm_resource --wait", timeout=60, check=True)
        scripted = Fixed(node, "--yes", "--allow", "failover")
        assert ("RES014" in scripted.codes, scripted.states) == (True, []), scripted.ran
        session = on_a_terminal(node, "diagnose", "--fix")
        print(session)
        assert "Remove nic=eth7 from 'vip'" in session.accepted
        assert any(
            "vip" in text and "start" in text for text in labelled("effect", session.accepted)
        )
        assert re.search(r"\bvip\b.* running again on n\d\. The cluster works\.", session.text)
        cluster.wait_sound(60)


@pytest.mark.exhaustive
def test_an_address_whose_interface_has_appeared(lab: Lab) -> None:
    with lab.cluster(**PACEMAKER) as cluster:
        node = cluster.nodes[0]

        def copies() -> int:
            return sum("inet " in one.sh("ip -4 addr show eth7").out for one in cluster.nodes)

        for change in (
            "--meta -p target-role -v Stopped",
            "-p nic -v eth7",
            "--meta -d target-role",
        ):
            node.sh(f"crm_resource -r vip {change}; crm_resource --wait", timeout=60, check=True)
        for one in cluster.nodes:
            one.sh("ip link add eth7 up type veth peer name eth8; ip link set eth8 up", check=True)
        Fixed(node, "--yes", "--allow", "failover")
        assert copies() == 0
        print(on_a_terminal(node, "diagnose", "--fix"))
        assert copies() == 1
