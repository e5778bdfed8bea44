"""RES005 rejects the addresses that the agent rejects: its own validate-all decides where it is installed."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from hadoctor.engine.registry import find_rule
from hadoctor.finding import Severity
from hadoctor.model.pacemaker.floating_addresses import dotted_mask_length
from tests.examples import check

AGENT = Path("/usr/lib/ocf/resource.d/heartbeat/IPaddr2")
REFUSED = 6
"""OCF_ERR_CONFIGURED."""
CASES = (
    ("10.0.0.9", "24", False),
    ("10.0.0.9/24", "", True),
    ("10.0.0.300", "24", True),
    ("0.0.0.0", "24", True),
    ("010.0.0.1", "24", True),
    ("10.0.0", "24", True),
    ("host.example", "24", True),
    ("10.0.0.9", "33", True),
    ("10.0.0.9", "0", True),
    ("10.0.0.9", "/24", True),
    ("10.0.0.9", "255.255.255.0", False),
    ("10.0.0.9", "255.255.0.255", True),
    ("2001:db8::9", "64", False),
    ("2001:db8::9", "129", True),
)


def severities(ip: str, more: str = "") -> list[Severity]:
    rule = find_rule("RES005")
    assert rule is not None
    text = f'primitive vip IPaddr2 params ip="{ip}"{more}\n'
    return [one.severity for one in check(text, name="vip.crm", rules=(rule,)).findings]


@pytest.mark.parametrize(("ip", "mask", "refused"), CASES)
def test_what_is_refused(ip: str, mask: str, refused: bool) -> None:
    more = f" cidr_netmask={mask}" if mask else ""
    assert (Severity.ERROR in severities(ip, more)) is refused


@pytest.mark.real
@pytest.mark.skipif(not AGENT.exists(), reason="the agent is not installed")
@pytest.mark.parametrize(("ip", "mask", "refused"), CASES)
def test_the_agent_says_so(ip: str, mask: str, refused: bool) -> None:
    environment = {
        **os.environ,
        "OCF_ROOT": "/usr/lib/ocf",
        "OCF_RESOURCE_INSTANCE": "vip",
        "OCF_RESKEY_ip": ip,
        **({"OCF_RESKEY_cidr_netmask": mask} if mask else {}),
    }
    done = subprocess.run(
        [str(AGENT), "validate-all"], env=environment, capture_output=True, check=False
    )
    assert (done.returncode == REFUSED) is refused, done.stderr.decode()


@pytest.mark.parametrize("ip", ["$VIP", "x.x.x.x", "10.xx.xx.9", "<vip>", "******"])
def test_what_somebody_made_unreadable_is_no_fault(ip: str) -> None:
    assert severities(ip) == []


def test_masks() -> None:
    assert dotted_mask_length("255.255.255.0") == 24
    assert dotted_mask_length("255.255.255.255") == 32
    assert dotted_mask_length("255.0.255.0") is None
    assert dotted_mask_length("256.0.0.0") is None
