"""The rules accept everything that corosync receives from the other nodes, as new packets and as
replies, and nothing from others. Tested with our model of the kernel, which other tests compare
with the real one."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.generate.files import generate
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.toml_text import to_toml
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall import iptables
from hadoctor.model.firewall.corosync_traffic import Host, packets
from hadoctor.model.firewall.exposed_ports import accepted_from_anywhere
from hadoctor.model.firewall.passage import Passage, judge
from hadoctor.model.firewall.ruleset import combine_rulesets
from hadoctor.model.firewall.service_traffic import other_service_packets
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from tests.generated import rounds

from .descriptions import sound

pytestmark = pytest.mark.real


@pytest.mark.parametrize("seed", range(rounds(8)))
@pytest.mark.parametrize("pcsd", [False, True])
def test_nodes_and_nobody_else(seed: int, pcsd: bool) -> None:
    data = sound(seed)
    data["host"] |= {"firewall": "iptables", "pcsd": pcsd}
    files = generate(read_description(to_toml(data))).files
    rules = combine_rulesets(
        iptables.read(files["rules.v4"].decode(), 4), iptables.read(files["rules.v6"].decode(), 6)
    )
    found = corosync_subject(
        Source("corosync.conf", files["corosync.conf"]), DEFAULT_TARGETS.corosync
    )
    corosync = found.facts.get(Corosync)
    assert isinstance(corosync, Corosync)
    for node in corosync.nodes:
        host = Host(node)
        sent = [
            *packets(corosync, host),
            *other_service_packets(corosync, host, pcsd=pcsd, dlm=False),
        ]
        assert sent
        assert {judge(rules, one).passage for one in sent} == {Passage.OPEN}
        assert list(accepted_from_anywhere(rules, sent)) == []


@pytest.mark.parametrize("manager", ["ufw", "firewalld", "nftables", "iptables"])
def test_every_manager_has_the_same(manager: str) -> None:
    for seed in range(rounds(3)):
        data = sound(seed)
        data["host"] |= {"firewall": manager, "open": ["tcp/22", "udp/53"]}
        description = read_description(to_toml(data))
        made = generate(description).files
        names = {"ufw.sh", "firewalld.sh", "nftables.conf", "rules.v4", "rules.v6"} & made.keys()
        text = b"".join(made[name] for name in sorted(names)).decode()
        for node in description.nodes:
            for link, literal in enumerate(node.addresses):
                lines = [line for line in text.split("\n") if f"{literal}" in line]
                assert any(f"{5405 + link}" in line for line in lines), (literal, text)
