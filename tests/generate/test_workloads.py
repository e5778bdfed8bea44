"""Descriptions of SAP, SQL Server and DRBD clusters, and of platforms."""

import random
import re
from itertools import product

import pytest

from hadoctor.generate.crm_script import crm_script
from hadoctor.generate.files import generate
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.reading.values import DescriptionError
from hadoctor.generate.toml_text import to_toml
from hadoctor.util.toml import tomllib
from tests.generated import rounds

from .descriptions import FIREWALLS
from .workloads import KINDS, PLATFORMS, described, text

VARIANTS = (
    {},
    {"host": {"distribution": "rhel", "firewall": "firewalld"}, "versions": {"pacemaker": "2.0"}},
    {"versions": {"pacemaker": "3.0", "crmsh": "5"}, "quorum": {"device": "10.2.0.1"}},
)


def files(cluster, *allow):
    made = generate(cluster, allow)
    assert [f"{one.code} {one.finding.message}" for one in made.blocking_findings] == []
    assert not made.check_errors
    return {name: data.decode() for name, data in made.files.items()}


@pytest.mark.sweep
@pytest.mark.parametrize(("kind", "platform", "tables"), list(product(KINDS, PLATFORMS, VARIANTS)))
def test_no_rule_finds_anything(kind, platform, tables):
    if kind == "hana-classic" and "quorum" in tables:
        # No release has both these agents and Pacemaker 3.
        tables = {"quorum": tables["quorum"]}
    made = files(described(kind, platform, **tables))
    ignored = re.findall(r"ignore-file\[(.*)\]", made["cluster.crm"] + made["corosync.conf"])
    assert ignored == (["OPS003"] if kind == "s4hana" else [])
    assert "## Prepare outside the cluster" in made["README.md"]


@pytest.mark.parametrize("kind", KINDS)
def test_sbd(kind):
    fencing = {"agent": "fence_sbd", "parameters": {"devices": "/dev/disk/by-id/sbd"}}
    assert "watchdog" in files(described(kind, fencing=fencing))["README.md"]


@pytest.mark.parametrize("firewall", FIREWALLS[1:])
def test_the_firewall_admits_replication_and_probes(firewall):
    made = files(described("hana", "azure", host={"distribution": "suse", "firewall": firewall}))
    rules = made[
        {"nftables": "nftables.conf", "iptables": "rules.v4"}.get(firewall, f"{firewall}.sh")
    ]
    assert re.search(r"10\.1\.0\.2\b.*41000[-:]41099", rules)
    assert "62500" in rules


def web(platform):
    data = tomllib.loads(text("hana", platform))
    address = {
        key: one
        for key, one in data.pop("hana").items()
        if key not in ("sid", "instance", "agents")
    }
    return data | {"addresses": [{**address, "services": [{"agent": "systemd:nginx"}]}]}


@pytest.mark.parametrize(
    ("platform", "agent"), [("azure", "azure-lb"), ("aws", "aws-vpc-move-ip"), ("gcp", "anything")]
)
def test_ordinary_addresses_on_a_platform(platform, agent):
    data = web(platform)
    data["cluster"]["platform"] = platform
    assert agent in files(read_description(to_toml(data)))["cluster.crm"]


@pytest.mark.parametrize("platform", PLATFORMS[1:])
def test_a_description_from_before_platforms_keeps_its_settings(platform):
    data = web(platform) | {"addresses": [{"ip": "10.0.0.9", "prefix": 24, "services": []}]}
    made = files(read_description(to_toml(data)), "RES015")
    assert "token:" not in made["corosync.conf"]
    assert "cidr_netmask=24" in made["cluster.crm"]


@pytest.mark.parametrize(
    ("kind", "platform", "old", "new", "at", "message"),
    [
        ("hana", "none", '"HA1"', '"ha1"', '"ha1"', "a capital letter"),
        ("hana", "none", '"10"', "10", "10", "two digits in quotes"),
        ("hana", "none", 'agents = "angi"', "", "hana]", "needs 'agents'"),
        ("hana", "none", '"suse"', '"debian"', "distribution", "'suse' or 'rhel'"),
        ("hana", "none", "[hana]", "[hanna]", "hanna", "did you mean 'hana'"),
        ("hana", "none", "sid =", "parameters.SID = 1\nsid =", "parameters.SID", "remove SID"),
        (
            "hana",
            "none",
            "sid =",
            "parameters.AUTOMATIC_REGISTER = 1\nsid =",
            "parameters.AUTO",
            "AUTOMATED_",
        ),
        ("hana", "none", "sid =", "probe_port = 1\nsid =", "probe_port", "only for"),
        ("hana", "none", '.100"', '.100"\n[sqlserver]', "sqlserver]", "a cluster for each"),
        ("hana", "none", "n2", "hana", "nodes]]", "generated resource"),
        ("hana", "azure", "probe_port = 62500", "", "hana]", "needs 'probe_port'"),
        ("hana", "azure", "[cluster]", '[cluster]\nplatform = "gcp"', '"gcp"', "fences on azure"),
        ("hana", "gcp", "sid =", "prefix = 24\nsid =", "24", "must be 32"),
        ("hana", "aws", 'plug = "i-1"', "", "fencing.nodes.n2", "instance id"),
        ("s4hana", "none", '"10"', '"00"', '"00"', "same instance"),
        ("s4hana", "none", ".101", ".100", '"10.0.0.100"', "'ascs-ip' already"),
        ("s4hana", "none", "en2ers", "n1", '"n1"', "is a node"),
        ("s4hana", "azure", "62501", "62500", "62500", "probe port of 'ascs-ip'"),
        ("drbd_postgresql", "none", "version = 15", "", "drbd_postgresql]", "'version'"),
        (
            "drbd_postgresql",
            "none",
            "= 15",
            '= 15\ndirectory = "/srv"',
            '"/srv"',
            "not be replicated",
        ),
    ],
)
def test_a_mistake_is_reported_once_at_its_place(kind, platform, old, new, at, message):
    wrong = text(kind, platform).replace(old, new)
    with pytest.raises(DescriptionError) as raised:
        read_description(wrong)
    (problem,) = raised.value.problems
    assert message in problem.message
    assert wrong.splitlines()[problem.line - 1][problem.column - 1 :].lstrip("[").startswith(at)


@pytest.mark.parametrize(
    ("kind", "count"), [("hana", 3), ("drbd_postgresql", 3), ("sqlserver", 2), ("s4hana", 1)]
)
def test_the_wrong_number_of_nodes(kind, count):
    nodes = [{"name": f"n{n}", "addresses": [f"10.0.0.{n + 1}"]} for n in range(count)]
    with pytest.raises(DescriptionError, match=f"nodes.*, not {count}"):
        described(kind, nodes=nodes, fencing={"agent": "none"})


def test_garbled_values_cause_no_crash():
    dice = random.Random(1)
    junk = ('""', "[]", "{}", "[[1]]", "true", "-1", "1.5", '"a b"', '"\\n"', "1979-05-27", '"x"')
    for _ in range(rounds(150)):
        lines = text(dice.choice(KINDS), dice.choice(PLATFORMS)).splitlines()
        at = dice.randrange(len(lines))
        lines[at] = f"{lines[at].partition(' =')[0].strip('[]')} = {dice.choice(junk)}"
        try:
            cluster = read_description("\n".join(lines))
        except DescriptionError:
            continue
        assert "rsc_defaults" in crm_script(cluster)
