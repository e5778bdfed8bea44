"""A folder that an earlier release has generated is still ours: its description is read, its key kept, and
the rest brought up to date."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.cli.here import hadoctor

RELEASED = Path(__file__).parents[2] / "fixtures" / "released"


def cluster_files(folder: Path) -> dict[str, str]:
    """Returns what defines the cluster: its files, and the variables at the top of each install script."""
    return {
        path.name: path.read_text().partition("\nusage() {")[0]
        for path in folder.iterdir()
        if path.name not in ("README.md", "SHA256SUMS", "authkey")
    }


def test_a_description_gives_the_same_cluster_and_no_key(tmp_path: Path) -> None:
    """It has services with known ports, which its firewall does not open."""
    released = RELEASED / "ad235615/generate/shop"
    assert (
        hadoctor("generate", f"{released}/cluster.toml", "-o", "shop", cwd=tmp_path).returncode == 0
    )
    files = cluster_files(tmp_path / "shop")
    # This file is new, and does nothing until it is copied to a folder of site rules.
    assert "request = " in files.pop("services.toml")
    assert files == cluster_files(released)
    assert not (tmp_path / "shop/authkey").exists()


@pytest.mark.real
@pytest.mark.parametrize(
    "name", ["generate/web", "generate/lab", "5dcbf26/generate/web", "ad235615/generate/shop"]
)
def test_a_folder_is_generated_again(name: str, tmp_path: Path) -> None:
    folder = tmp_path / "folder"
    shutil.copytree(RELEASED / name, folder)
    command = (sys.executable, "-m", "hadoctor", "generate", folder / "cluster.toml", "-o", folder)
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    added = {"services.toml"} if name.endswith("shop") else set()
    assert {path.name for path in folder.iterdir()} == added | {
        path.name for path in (RELEASED / name).iterdir()
    }
    for kept in ("authkey", "cluster.toml", "hosts"):
        if (folder / kept).exists():
            assert (folder / kept).read_bytes() == (RELEASED / name / kept).read_bytes()
    sums = subprocess.run(["sha256sum", "--check", "--quiet", "SHA256SUMS"], cwd=folder)
    assert sums.returncode == 0


@pytest.mark.sweep
@pytest.mark.parametrize(
    "name", ["generate/web", "generate/lab", "5dcbf26/generate/web", "ad235615/generate/shop"]
)
def test_diff_passes_an_untouched_folder(name: str) -> None:
    done = hadoctor("generate", "cluster.toml", "--diff", ".", cwd=RELEASED / name)
    assert (done.returncode, "README.md" in done.stdout) == (0, True)


@pytest.mark.sweep
@pytest.mark.parametrize("records_description", [True, False])
@pytest.mark.parametrize("edited", ["cluster.toml", "corosync.conf", "install-n1.sh"])
def test_diff_fails_after_an_edit(edited: str, records_description: bool, tmp_path: Path) -> None:
    folder = shutil.copytree(RELEASED / "ad235615/generate/shop", tmp_path / "shop")
    command = "generate", "cluster.toml", "--diff", "."
    if not records_description:
        lines = (folder / "SHA256SUMS").read_text().splitlines(keepends=True)
        (folder / "SHA256SUMS").write_text(
            "".join(line for line in lines if "cluster.toml" not in line)
        )
        assert hadoctor(*command, cwd=folder).returncode == 0
    (folder / edited).write_text((folder / edited).read_text().replace("shop", "store"))
    assert hadoctor(*command, cwd=folder).returncode == 1
