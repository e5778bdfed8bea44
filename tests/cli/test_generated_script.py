"""The hook reads `pcs "$@"` in the script that `generate` writes, and in no other."""

import shutil
from pathlib import Path

import pytest

from hadoctor.collect.inputs import folder_search

FIXTURES = Path(__file__).parents[2] / "fixtures"
WEB = FIXTURES / "released/generate/web"
DESCRIPTIONS = [
    WEB / "cluster.toml",
    WEB.with_name("lab") / "cluster.toml",
    *sorted(FIXTURES.glob("descriptions/*.toml")),
]


@pytest.fixture(autouse=True)
def _every_file_is_tracked(monkeypatch):
    monkeypatch.setattr(folder_search, "tracked_files", folder_search.walk)


def add_typo(script):
    text = script.read_text()
    assert "cidr_netmask" in text
    script.write_text(text.replace("cidr_netmask", "cidr_netmsk"))


@pytest.mark.parametrize("path", DESCRIPTIONS, ids=lambda path: f"{path.parent.name}-{path.stem}")
def test_a_generated_folder_passes(cli, path):
    assert cli(f"generate {path} -o out").code == 0
    done = cli("check --pre-commit --count all")
    assert done.code == 0, done.out
    assert "cluster.pcs.sh" not in done.out
    assert "pcs commands (1)" in done.out


def test_only_the_choices_in_cluster_crm_apply_to_the_script(cli, tmp_path):
    folder = shutil.copytree(WEB.with_name("lab"), tmp_path / "lab")
    assert "FEN001" not in cli("check lab/cluster.pcs.sh").out
    (folder / "cluster.crm").unlink()
    assert "FEN001" in cli("check lab/cluster.pcs.sh").out


def test_a_typo_in_a_generated_script_stops_the_commit(cli, tmp_path):
    cli(f"generate {WEB}/cluster.toml -o web")
    add_typo(tmp_path / "web/cluster.pcs.sh")
    done = cli("check --pre-commit")
    assert done.code == 1
    assert "did you mean 'cidr_netmask'?" in done.out


def test_the_script_of_an_earlier_release_is_read_under_any_name(cli, tmp_path):
    add_typo(Path(shutil.copy(WEB / "cluster.pcs.sh", tmp_path / "web.sh")))
    assert cli("check --pre-commit").code == 1


def test_the_arguments_of_another_script_may_have_force(cli, write):
    command = 'pcs "$@" resource create vip ocf:heartbeat:IPaddr2 ip=10.0.0.9 cidr_netmsk=24'
    write({"cluster.pcs.sh": f"#!/bin/sh\n{command}\n"})
    done = cli("check --pre-commit")
    assert done.code == 0
    assert "not read: ./cluster.pcs.sh" in done.out
