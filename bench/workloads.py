"""A small and a large input for each command, under the same file names."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple

from bench import bundle, history, inputs, nodes, plan, tasks, verdict, why
from bench.measure import beside, cpu

FIXTURES = Path(__file__).parent.parent / "fixtures"
_DESCRIPTION = """\
[cluster]
name = "shop"

[fencing]
agent = "none"
"""
_NODE = '[[nodes]]\nname = "n{0}"\naddresses = ["10.0.0.{0}", "10.1.0.{0}"]\n'
_ADDRESS = """\
[[addresses]]
name = "vip{0}"
ip = "10.0.1.{0}"
prefix = 16
services = [{{ name = "web{0}", agent = "systemd:web@{0}" }}]
"""


class Size(NamedTuple):
    nodes: int
    resources: int
    files: int
    """The number of clusters in a directory, and of task files in a role."""
    megabytes: int
    """The size of the logs, and of the unpacked bundle."""


SIZES = {
    "small": Size(nodes=2, resources=10, files=3, megabytes=1),
    "large": Size(nodes=16, resources=300, files=200, megabytes=40),
}


def write_configurations(folder: Path, size: Size) -> None:
    conf = nodes.corosync_conf(size.nodes)
    (folder / "corosync.conf").write_text(conf)
    (folder / "new.conf").write_text(conf.replace("version: 2", "version: 2\n    token: 7000"))
    (folder / "typos.conf").write_text(conf.replace("nodeid:", "nodeId:"))
    (folder / "cluster.crm").write_text(verdict.cluster(size.resources, nodes=2) + why.STOPPED)


def write(folder: Path, size: Size) -> None:
    """Writes the inputs for the commands that need no scheduler."""
    write_configurations(folder, size)
    (folder / "facts").mkdir()
    nodes.save(folder / "facts", size.nodes, size.nodes, size.resources)
    inputs.clusters(folder, size.files)
    history.write_logs(folder, size.megabytes, history.KINDS[0])
    bundle.write_report(folder / "sos.tar.xz", size.megabytes)
    _write_repository(folder / "repository", size)
    _write_description(folder, size)


def write_for_the_scheduler(folder: Path, size: Size) -> None:
    """Adds the CIB of a running cluster, its crm text, and a script that changes it."""
    cib = plan.running_cluster(folder, size.resources)
    shutil.copy(cib, folder / "cib.xml")
    shutil.copy(cib.with_suffix(".crm"), folder / "running.crm")
    (folder / "change.sh").write_text(f"pcs {' '.join(plan.CHANGE)}\n")


def _write_repository(folder: Path, size: Size) -> None:
    tasks.role(folder, size.files)
    shutil.copytree(FIXTURES / "tutorial", folder / "site")
    (folder / "cluster.crm").write_text(verdict.cluster(size.resources, size.nodes))
    for git in (["git", "init"], ["git", "add", "."]):
        subprocess.run(git, cwd=folder, capture_output=True, check=True)


def _write_description(folder: Path, size: Size) -> None:
    """Also generates its directory, with which `--diff` compares."""
    tables = [_NODE.format(number + 1) for number in range(size.nodes)]
    tables += (_ADDRESS.format(number + 1) for number in range(size.resources // 2))
    (folder / "shop.toml").write_text("\n".join([_DESCRIPTION, *tables]))
    generate = [*beside("hadoctor"), "generate", "shop.toml", "-o", "generated"]
    cpu(generate, folder=folder, exit_codes=(0,))
