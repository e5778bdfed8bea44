"""An existing cluster becomes its description, and anything that is lost is reported."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from hadoctor.collect.inputs.files import subjects_at_paths
from hadoctor.generate.files import generate
from hadoctor.generate.from_existing import ImportedCluster, describe_existing_cluster
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.toml_text import to_toml
from hadoctor.target import DEFAULT_TARGETS
from tests.generated import rounds

from .descriptions import sound

TUTORIAL = Path(__file__).parents[2] / "fixtures" / "tutorial"
CONF = """\
totem {
    version: 2
    cluster_name: a name with blanks
    transport: knet
    token: 5000
}
nodelist {
    node {
        ring0_addr: one.example
        nodeid: 7
    }
    node {
        ring0_addr: 10.0.0.2
        nodeid: 9
    }
}
quorum {
    provider: corosync_votequorum
}
"""


def started(folder: Path) -> ImportedCluster:
    found = describe_existing_cluster(subjects_at_paths([str(folder)], DEFAULT_TARGETS))
    assert isinstance(found, ImportedCluster), found
    return found


def test_the_tutorial() -> None:
    found = started(TUTORIAL)
    assert found.data == {
        "cluster": {"name": "lbcluster"},
        "nodes": [
            {"name": "primary", "id": 1, "addresses": ["2.0.0.1"]},
            {"name": "secondary", "id": 2, "addresses": ["2.0.0.2"]},
        ],
        "addresses": [{"name": "virtual_public_ip", "ip": "1.0.0.3"}],
    }
    assert any("cluster-2" in one for one in found.dropped_parts)


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(0, rounds(21), 3))
def test_what_was_generated_comes_back(seed: int, tmp_path: Path) -> None:
    """A generated folder contains its whole description, except for host settings and deliberate
    choices."""
    data = sound(seed)
    first = generate(read_description(to_toml(data)))
    for name, text in first.files.items():
        (tmp_path / name).write_bytes(text)
    found = started(tmp_path)
    again: dict[str, Any] = {**found.data, "cluster": data["cluster"], "host": data["host"]}
    again.setdefault("fencing", {"agent": "none"})
    for one in again.get("addresses", []):
        one.setdefault("services", [])
    second = generate(read_description(to_toml(again)))
    for name in ("corosync.conf", "cluster.crm", "hosts", "cluster.pcs.sh"):
        assert second.files[name] == first.files[name], (seed, name, found.dropped_parts)


def test_names_and_settings(tmp_path: Path) -> None:
    (tmp_path / "corosync.conf").write_text(CONF)
    (tmp_path / "hosts").write_text("127.0.0.1 localhost\n10.0.0.1 one.example\n")
    found = started(tmp_path)
    assert found.data["cluster"]["name"] == "cluster"
    assert found.data["nodes"] == [
        {"name": "one.example", "id": 7, "addresses": ["10.0.0.1"]},
        {"name": "node2", "id": 9, "addresses": ["10.0.0.2"]},
    ]
    told = "\n".join(found.dropped_parts)
    assert "'a name with blanks'" in told
    assert "totem.token 5000" in told
    assert "unencrypted traffic" in told


def test_an_address_that_nothing_tells(tmp_path: Path) -> None:
    (tmp_path / "corosync.conf").write_text(CONF)
    found = started(tmp_path)
    assert found.data["nodes"][0]["addresses"] == []
    assert "the address of 'one.example': cannot be resolved here" in found.dropped_parts


def test_what_is_no_floating_address(tmp_path: Path) -> None:
    (tmp_path / "corosync.conf").write_text(CONF)
    (tmp_path / "cluster.crm").write_text(
        "primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=24 lvs_support=true\n"
        "primitive web nginx meta migration-threshold=2\n"
        "primitive fs Filesystem params device=/dev/sdb1 directory=/srv fstype=xfs\n"
        "group all web vip\n"
        "primitive st-a stonith:fence_xvm params pcmk_host_list=a pcmk_host_check=static-list\n"
        "primitive st-all stonith:fence_xvm params pcmk_host_list='a b'\n"
        "location somewhere all 50: a\n"
        "property cluster-recheck-interval=5min\n"
    )
    found = started(tmp_path)
    (address,) = found.data["addresses"]
    assert (address["name"], address["group"], address["prefix"]) == ("vip", "all", 24)
    assert address["services"] == [{"name": "web", "agent": "ocf:heartbeat:nginx"}]
    assert found.data["fencing"] == {"agent": "fence_xvm", "nodes": {"a": {}}}
    told = "\n".join(found.dropped_parts)
    for words in (
        *("resource 'fs'", "order in group 'all'", "lvs_support true", "migration-threshold 2"),
        *("fence device 'st-all'", "name of fence device 'st-a'", "pcmk_host_check"),
        *("constraint 'somewhere'", "cluster-recheck-interval 5min"),
    ):
        assert words in told


@pytest.mark.parametrize(
    ("devices", "nodes"),
    [
        (["pcmk_host_map=a:1", "pcmk_host_map=b:2"], {"a": {"plug": "1"}, "b": {"plug": "2"}}),
        (["pcmk_host_map='a:1;b:2,3'"], {"a": {"plug": "1"}, "b": {"plug": "2,3"}}),
        (["pcmk_host_map=a:1 plug=7"], {"a": {"plug": "7"}}),
        (["pcmk_host_map=a:1 pcmk_host_argument=switch"], {"a": {"switch": "1"}}),
        (["pcmk_host_list='a b' pcmk_host_map=b:2"], {"a": {}, "b": {"plug": "2"}}),
    ],
)
def test_a_host_map_becomes_the_plug_of_each_node(tmp_path, devices, nodes):
    (tmp_path / "corosync.conf").write_text(CONF)
    lines = (
        f"primitive pdu{number} stonith:fence_apc params {parameters}\n"
        for number, parameters in enumerate(devices)
    )
    (tmp_path / "cluster.crm").write_text("".join(lines))
    assert started(tmp_path).data["fencing"] == {"agent": "fence_apc", "nodes": nodes}


def test_nothing_there(tmp_path: Path) -> None:
    assert isinstance(
        describe_existing_cluster(subjects_at_paths([str(tmp_path)], DEFAULT_TARGETS)), str
    )


def test_addresses_in_one_group(tmp_path: Path) -> None:
    """For example IPv4 and IPv6 addresses of one service."""
    (tmp_path / "corosync.conf").write_text(CONF.replace("one.example", "10.0.0.1"))
    (tmp_path / "cluster.crm").write_text(
        "primitive four IPaddr2 params ip=10.0.0.9\nprimitive six IPaddr2 params ip=fd00::9\n"
        "primitive web systemd:web\ngroup all four six web\n"
    )
    found = started(tmp_path)
    made = generate(read_description(to_toml({**found.data, "fencing": {"agent": "fence_xvm"}})))
    assert made.blocking_findings == ()
    assert b"\ngroup all four six web\n" in made.files["cluster.crm"]
    assert b"resource group add all four six web\n" in made.files["cluster.pcs.sh"]


@pytest.mark.parametrize(
    ("release", "name"), [("2.1", "stonith-enabled"), ("3.0", "fencing-enabled")]
)
def test_a_switch_that_is_written_anew(release: str, name: str, tmp_path: Path) -> None:
    """With the name that the release uses for it."""
    (tmp_path / "corosync.conf").write_text(CONF)
    (tmp_path / "web.crm").write_text(f"property {name}=true placement-strategy=balanced\n")
    found = describe_existing_cluster(
        subjects_at_paths([str(tmp_path)], DEFAULT_TARGETS.with_("pacemaker", release))
    )
    assert isinstance(found, ImportedCluster)
    assert [one for one in found.dropped_parts if one.startswith("property")] == [
        "property placement-strategy balanced"
    ]
