"""The steps describe what is visible on the nodes, in the right order."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from hadoctor.generate.files import generate
from hadoctor.generate.reading.cluster import read_description

from .test_read import GOOD
from .workloads import PLATFORMS
from .workloads import text as description


def steps(text: str) -> str:
    made = generate(read_description(text))
    assert made.blocking_findings == ()
    return made.files["README.md"].decode()


def test_what_was_chosen_is_what_diagnose_will_say() -> None:
    said = steps(GOOD)
    assert "finds nothing but FEN001, QUO005." in said
    fenced = GOOD.replace('"none"', '"fence_xvm"')
    assert "on every node finds nothing.\n" in steps(fenced)


def test_a_service_is_stopped_before_the_cluster_starts_it() -> None:
    address = '[[addresses]]\nip = "10.0.0.9"\nservices = [{ agent = "systemd:web" }]\n[fencing]'
    said = steps(GOOD.replace("[fencing]", address))
    order = (
        "systemctl stop web\n",
        "load update",
        "maintenance-mode --update false",
        "everything `Started`",
    )
    places = [said.index(words) for words in order]
    assert places == sorted(places)
    assert "hadoctor drill --ignore FEN001,QUO005\n" in said


@pytest.mark.real
def test_the_first_step_creates_a_key_only_once(tmp_path: Path) -> None:
    command, key = steps(GOOD).split("```")[1].removeprefix("sh"), tmp_path / "authkey"
    subprocess.run(["sh", "-ec", command], cwd=tmp_path, check=True)
    first = key.read_bytes()
    subprocess.run(["sh", "-ec", command], cwd=tmp_path, check=True)
    assert (key.read_bytes(), len(first), key.stat().st_mode & 0o777) == (first, 256, 0o400)


def test_each_command_is_there_with_pcs_too() -> None:
    """RHEL has no crm shell, so `crm` is only mentioned together with an alternative."""
    text = steps(GOOD.replace('"none"', '"fence_xvm"'))
    lines = [line for line in text.splitlines() if re.search(r"[` ]crm ", line)]
    assert lines
    assert all("with pcs" in line for line in lines)


@pytest.mark.parametrize("platform", PLATFORMS)
def test_the_settings_that_a_platform_needs_on_the_nodes(platform: str) -> None:
    readme = steps(description("s4hana", platform))
    assert ("net.ipv4.tcp_timestamps = 0" in readme) == (platform == "azure")
    assert ("/etc/default/instance_configs.cfg" in readme) == (platform == "gcp")


def test_later_changes_say_what_a_new_node_needs() -> None:
    later = steps(GOOD).partition("## Later changes")[2]
    needs = ("firewalls of all nodes", "fence device", "disabled", "docs/nodes.md")
    assert [words for words in needs if words not in later] == []


def test_a_node_is_only_fenced_after_its_drill() -> None:
    said = steps(GOOD.replace('"none"', '"fence_xvm"'))
    (line,) = (row.strip() for row in said.splitlines() if "stonith_admin --reboot" in row)
    assert re.fullmatch(r"hadoctor drill --keep-standby (\S+) && stonith_admin --reboot \1", line)
    assert "crm_standby" not in said
