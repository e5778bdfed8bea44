"""The finding about an address that this host lacks says why it is missing."""

import json

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.engine.registry import select_rules
from tests.collect.probe.worlds import CONF
from tests.diagnosis.recorded import alone

UP = ["UP", "LOWER_UP"]
LEASE = {"family": "inet", "local": "10.0.0.77", "prefixlen": 24, "dynamic": True}


def finding(flags=UP, addresses=(), **stored):
    interfaces = [{"ifname": "eth1", "flags": flags, "addr_info": addresses}]
    unapplied = {"address": "10.0.0.1", "path": "/etc/a", "interface": "eth1", **stored}
    node = {
        "format": "hadoctor-facts-1",
        "node": "alpha",
        "taken": 1.0,
        "texts": {
            "corosync.conf": {"origin": "corosync.conf", "text": CONF},
            "ip-addr.json": {"origin": "ip -j addr", "text": json.dumps(interfaces)},
        },
        "facts": {
            "Identity": {"hostname": "alpha"},
            "Names": {"answers": []},
            "NextBoot": {"unapplied_addresses": [unapplied] if stored else []},
        },
    }
    report = alone(load_facts(json.dumps(node).encode()), select_rules(["NET031"])).report
    (reported,) = report.findings
    return reported.finding


@pytest.mark.parametrize(
    ("state", "reason", "advice"),
    [
        ({"flags": ["UP", "NO-CARRIER"], "unit": ""}, "eth1 has no carrier", "cable"),
        ({"flags": [], "unit": "networking.service"}, "eth1 is down", "ifup --force eth1"),
        ({"interface": "ens9"}, "ens9 does not exist", "renamed"),
        ({"unit": "a.service", "unit_state": "inactive"}, "is not running", "start a.service"),
        ({"unit": "a.service", "unit_state": "failed"}, "has failed", "journalctl -u a.service"),
        ({"unit": "systemd-networkd.service"}, "eth1 does not have it", "networkctl reconfigure"),
        ({"addresses": [LEASE]}, "10.0.0.77 from DHCP", "static address"),
        ({}, "is not an address of this host", "give this host the address"),
    ],
)
def test_the_interface_and_its_owner_give_the_reason(state, reason, advice):
    result = finding(**state)
    assert reason in result.message
    assert advice in result.fix.title
