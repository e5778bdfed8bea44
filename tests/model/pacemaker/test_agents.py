"""The facts about agents: fast to look up, and equal to what the agents themselves report."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.agents import agent, names, ocf_providers, suggest_agent
from tests.agents import lines, metadata, package

DATA = Path(agents.__file__).parent / "metadata"
INSTALLED = {
    "ocf:heartbeat:IPaddr2": "/usr/lib/ocf/resource.d/heartbeat/IPaddr2",
    "ocf:heartbeat:Filesystem": "/usr/lib/ocf/resource.d/heartbeat/Filesystem",
    "ocf:heartbeat:pgsql": "/usr/lib/ocf/resource.d/heartbeat/pgsql",
    "ocf:pacemaker:Stateful": "/usr/lib/ocf/resource.d/pacemaker/Stateful",
    "ocf:pacemaker:ping": "/usr/lib/ocf/resource.d/pacemaker/ping",
    "stonith:fence_ipmilan": "/usr/sbin/fence_ipmilan",
}


def test_an_agent() -> None:
    found = agent("ocf", "heartbeat", "IPaddr2")
    assert found is not None
    assert found.name == "ocf:heartbeat:IPaddr2"
    assert found.parameters["ip"].required
    assert found.parameters["ip"].unique
    assert found.parameters["clusterip_hash"].default == "sourceip-sourceport"
    assert not found.promotable
    advice = found.declared_action("monitor")
    assert advice is not None
    assert (advice.interval, advice.timeout) == ("10s", "20s")


def test_what_agents_can() -> None:
    for cls, provider, type, can in (
        ("ocf", "linbit", "drbd", "promotable"),
        ("ocf", "pacemaker", "Stateful", "promotable"),
        ("ocf", "heartbeat", "VirtualDomain", "migratable"),
        ("stonith", "", "fence_scsi", "unfencing"),
    ):
        found = agent(cls, provider, type)
        assert found is not None
        assert getattr(found, can), found.name
    stateful = agent("ocf", "pacemaker", "Stateful")
    assert stateful is not None
    advice = stateful.declared_action("monitor", "unpromoted")
    assert advice is not None
    assert advice.interval == "11s"


def test_fence_agents() -> None:
    found = agent("stonith", "", "fence_ipmilan")
    assert found is not None
    assert found.parameters["ip"].obsoletes == "ipaddr"
    assert found.parameters["ipaddr"].deprecated
    assert "password" in found.parameters["auth"].words
    assert not found.parameters["action"].required
    assert found.takes_parameter("pcmk_host_list")
    assert not found.takes_parameter("pcmk-host-list")
    address = agent("ocf", "heartbeat", "IPaddr2")
    assert address is not None
    assert not address.takes_parameter("pcmk_host_list")


@pytest.mark.parametrize(
    "name",
    [
        ("ocf", "heartbeat", "nothing"),
        ("ocf", "", "IPaddr2"),
        ("ocf", "../metadata/ocf-heartbeat", "IPaddr2"),
        ("ocf", "heartbeat", "IPaddr2\tresource-agents\nparameter"),
        ("ocf", "heartbeat", ""),
        ("systemd", "", "nginx"),
        ("stonith", "", "external/homemade"),
    ],
)
def test_nothing_is_known(name: tuple[str, str, str]) -> None:
    assert agent(*name) is None


def test_releases_are_merged() -> None:
    found = agent("ocf", "heartbeat", "aws-vpc-move-ip")
    assert found.parameters["auth_type"].since
    assert found.parameters["routing_table"].required
    assert not found.parameters["interface"].required
    assert len(agents.releases("ocf", "suse", "SAPHanaTopology")) == 3
    assert agent("ocf", "suse", "SAPHanaTopology").takes_parameter("SAPHanaFilter")


def test_copies() -> None:
    shipped, own = agent("ocf", "heartbeat", "SAPHana"), agent("ocf", "acme", "IPaddr2")
    assert (shipped.copied_from, shipped.is_presumed_copy, shipped.promotable) == (
        "ocf:suse:SAPHana",
        False,
        True,
    )
    assert own.label == "ocf:acme:IPaddr2 (checked as ocf:heartbeat:IPaddr2)"
    assert agent("ocf", "pacemaker", "IPaddr2") is None


def test_providers() -> None:
    assert ocf_providers("IPaddr2") == ("heartbeat",)
    assert ocf_providers("Dummy") == ("heartbeat", "pacemaker")
    assert ocf_providers("ping") == ("pacemaker",)
    assert ocf_providers("drbd") == ()  # it belongs to a package that not every node has
    assert ocf_providers("dummy") == ("heartbeat", "pacemaker")
    assert ocf_providers("a\nb") == ()


def test_misspelt() -> None:
    assert suggest_agent("ocf", "heartbeat", "ipaddr2") == "ocf:heartbeat:IPaddr2"
    assert suggest_agent("ocf", "heartbeat", "Filesytem") == "ocf:heartbeat:Filesystem"
    assert suggest_agent("ocf", "heartbeat", "ping") == "ocf:pacemaker:ping"
    assert suggest_agent("ocf", "pacemaker", "dummy") == "ocf:pacemaker:Dummy"
    assert suggest_agent("stonith", "", "fence_impilan") == "stonith:fence_ipmilan"
    assert suggest_agent("stonith", "", "external/homemade") is None
    assert suggest_agent("systemd", "", "nginx") is None


def test_every_agent_can_be_read() -> None:
    known = list(names())
    assert len(known) > 310
    for name in known:
        cls, *middle, type = name.split(":")
        found = agent(cls, "".join(middle), type)
        assert found is not None
        assert found.name == name
        assert found.package.count(" ") == 1


def test_the_tables_are_small_and_hold_no_prose() -> None:
    files = list(DATA.rglob("*.tsv"))
    assert sum(path.stat().st_size for path in files) < 1_000_000
    for path in files:
        for line in path.read_text(encoding="utf-8").splitlines():
            assert re.match(r"(from|agent|parameter|action|end)(\t|$)", line), path
            assert len(line) < 1000, path


def test_the_packages_are_named() -> None:
    known = {agents.SOURCE_PACKAGES} | {
        line.removeprefix("from\t")
        for path in DATA.glob("*.tsv")
        for line in path.read_text(encoding="utf-8").splitlines()
        if line.startswith("from\t")
    }
    for part in agents.SOURCE_PACKAGES.split(" and ")[0].split(", "):
        assert part in known


@pytest.mark.real
@pytest.mark.parametrize("name", INSTALLED)
def test_as_the_installed_agent_says(name: str) -> None:
    program = Path(INSTALLED[name])
    if not program.exists():
        pytest.skip("the agent is not installed")
    cls, *middle, type = name.split(":")
    found = agent(cls, "".join(middle), type)
    assert found is not None
    if package(program) != found.package:
        pytest.skip(f"installed is {package(program)}, the facts are of {found.package}")
    tree = metadata(program, fence=cls == "stonith")
    assert tree is not None
    rows = list(lines(tree))
    table = DATA / ("stonith.tsv" if cls == "stonith" else f"ocf-{middle[0]}.tsv")
    text = "".join("\t".join(row).rstrip("\t") + "\n" for row in rows)
    assert f"\nagent\t{type}\t{found.package.split()[0]}\n{text}" in table.read_text(
        encoding="utf-8"
    )


@pytest.mark.real
@pytest.mark.parametrize(
    ("type", "taken", "ignored"),
    [
        ("fence_compute", "auth-url record-only", "auth-uri pcmk-host-list"),
        ("fence_ipmilan", "password-script power-timeout", "passwd-script ip-port"),
    ],
)
def test_a_fence_agent_takes_names_with_dashes(type, taken, ignored):
    given = f"{taken} {ignored}".split()
    found = agent("stonith", "", type)
    assert [name for name in given if not found.takes_parameter(name)] == ignored.split()
    program = Path("/usr/sbin", type)
    if not program.exists():
        pytest.skip("the agent is not installed")
    options = "action=metadata\n" + "".join(f"{name}=1\n" for name in given)
    said = subprocess.run([program], input=options, capture_output=True, text=True, check=True)
    assert re.findall(r"Ignoring unknown option '(.+)=", said.stderr) == ignored.split()


def test_other_agents_do_not_take_names_with_dashes():
    assert not agent("stonith", "", "fence_xvm").takes_parameter("key-file")
    assert not agent("ocf", "heartbeat", "IPaddr2").takes_parameter("cidr-netmask")
