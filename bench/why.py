"""`hadoctor why` against `crm_resource --why`, for a stopped resource among a hundred."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path

from bench.measure import beside, cpu
from bench.verdict import cluster
from hadoctor.cli.cluster_input import ClusterInput, read_cluster
from hadoctor.scheduler.situation import build_situation

STOPPED = "location nowhere app1 rule -inf: not_defined storage\n"
"""It stops 'app1-web' through an order."""


def runs(folder: Path) -> dict[str, Callable[[], float]]:
    """Empty without crm_resource. Start-up: all that hadoctor does before it asks the scheduler."""
    if not shutil.which("crm_resource"):
        return {}
    (folder / "why.crm").write_text(cluster(100, 3) + STOPPED)
    given, cib = read_cluster([str(folder / "why.crm")]), folder / "why.xml"
    assert isinstance(given, ClusterInput)
    with given.scheduler(120) as scheduler:
        cib.write_bytes(build_situation(scheduler, given.pacemaker, given.file, given.facts).cib)
    why, tool = [*beside("hadoctor"), "why"], ["crm_resource", "--why", "--resource", "app1-web"]
    return {
        "hadoctor why": lambda: cpu([*why, "app1-web", str(cib)]),
        "start-up": lambda: cpu([*why, "app1-web", str(cib), "--not-on", "unknown"]),
        "crm_resource --why": lambda: cpu(tool, {"CIB_file": str(cib)}),
    }
