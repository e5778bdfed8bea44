"""`hadoctor plan`, against making the change on a copy with pcs and asking crm_simulate."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

from bench.measure import beside, cpu, cpu_after_start
from bench.verdict import cluster

CHANGE = ["resource", "update", "app1-ip", "ip=10.2.0.1"]
HEAD = (
    '<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"'
    ' dc-uuid="1">'
)


def runs(folder: Path) -> dict[str, Callable[[], float]]:
    """Empty without pcs and crm_simulate."""
    if not (shutil.which("pcs") and shutil.which("crm_simulate")):
        return {}
    cib, copy, change = running_cluster(folder, 20), folder / "plan.copy", folder / "plan.sh"
    change.write_text(f"pcs {' '.join(CHANGE)}\n")

    def by_hand() -> float:
        shutil.copy(cib, copy)
        changed = cpu(["pcs", "-f", str(copy), *CHANGE, "--force"])
        return changed + cpu(["crm_simulate", f"-x{copy}", "--run"])

    return {"hadoctor plan": _plan(change, cib), "pcs -f, then crm_simulate": by_hand}


def scripts(folder: Path, *, pushed: bool) -> dict[str, Callable[[], float]]:
    """Scripts of 10 and 100 commands that each change an address; empty without crm_simulate.

    Each command is a commit of its own, unless the script edits a file that is `pushed` at the end."""
    if not shutil.which("crm_simulate"):
        return {}
    cib, pcs, found = running_cluster(folder, 20), "pcs -f new.xml" if pushed else "pcs", {}
    for count in (10, 100):
        lines = [f"{pcs} resource update app{n % 4 + 1}-ip ip=10.2.0.{n + 1}" for n in range(count)]
        if pushed:
            lines = ["pcs cluster cib new.xml", *lines, "pcs cluster cib-push new.xml --config"]
        script = folder / f"{count}.sh"
        script.write_text("\n".join(lines) + "\n")
        found[f"{count} commands"] = _plan(script, cib)
    return found


def stops(folder: Path) -> dict[str, Callable[[], float]]:
    """The stop of a node with 30 and with 300 resources in the cluster; empty without crm_simulate."""
    if not shutil.which("crm_simulate"):
        return {}
    warm_up, few, many = (
        ["plan", "--stop", "node1", "--against", str(running_cluster(folder, resources))]
        for resources in (10, 30, 300)
    )
    return {
        "30 resources": lambda: cpu_after_start(warm_up, few, "on return"),
        "300 resources": lambda: cpu_after_start(warm_up, many, "on return"),
    }


def drift_checks(folder: Path, resources: int) -> dict[str, Callable[[], float]]:
    """A cluster that matches its crm text; empty without crm_diff.

    crm_diff gets the same CIB twice, as it cannot read crm text. The CIB has no status, because crm_simulate
    needs minutes to start 1,000 resources."""
    if not shutil.which("crm_diff"):
        return {}
    warm_up, check = (
        ["plan", str(cib.with_suffix(".crm")), "--against", str(cib), "--fail-on", "change"]
        for cib in (stopped_cluster(folder, 5), stopped_cluster(folder, resources))
    )
    return {
        "hadoctor plan": lambda: cpu([*beside("hadoctor"), *check]),
        "without start-up": lambda: cpu_after_start(warm_up, check, "matches the files"),
        "crm_diff": lambda: cpu(["crm_diff", "--original", check[3], "--new", check[3]]),
    }


def _plan(change: Path, cib: Path) -> Callable[[], float]:
    return lambda: cpu([*beside("hadoctor"), "plan", str(change), "--against", str(cib)])


def stopped_cluster(folder: Path, resources: int) -> Path:
    """The CIB of two nodes without a status. Its crm text has the same name, with the suffix .crm."""
    text, down = (folder / f"plan{resources}.{end}" for end in ("crm", "cib"))
    text.write_text(cluster(resources, nodes=2))
    convert = [*beside("hadoctor"), "convert", str(text), "--to", "cib"]
    configuration = subprocess.run(convert, capture_output=True, text=True, check=True).stdout
    down.write_text(f"{HEAD}{configuration}<status/></cib>")
    return down


def running_cluster(folder: Path, resources: int) -> Path:
    """The CIB of two nodes that run the resources."""
    down, cib = stopped_cluster(folder, resources), folder / f"plan{resources}.xml"
    cpu(["crm_simulate", f"-x{down}", "-unode1", "-unode2", "--simulate", f"--save-output={cib}"])
    return cib
