"""crm text and CIB XML: a dump with many resources against `crm configure verify`, how the time
grows, and a hostile text of 20 MB."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

from bench.measure import beside, cpu, cpu_and_memory

PRIMITIVE = """\
primitive vip{i} IPaddr2 \\
\tparams ip=10.{a}.{b}.{c} cidr_netmask=24 nic=eth0 \\
\top monitor interval=10s timeout=20s \\
\top start timeout=20s interval=0s \\
\top stop timeout=20s interval=0s \\
\tmeta migration-threshold=3 failure-timeout=10min
"""
PROPERTIES = """\
property cib-bootstrap-options: \\
\thave-watchdog=false \\
\tdc-version=2.1.5 \\
\tcluster-infrastructure=corosync \\
\tstonith-enabled=true
"""


def dump(resources: int) -> str:
    """A configuration as `crm configure show` prints it, with a constraint for most resources."""
    parts = ["node 1: n1\n", "node 2: n2\n", "primitive fence stonith:fence_xvm\n"]
    for i in range(resources):
        parts.append(PRIMITIVE.format(i=i, a=i // 65536, b=i // 256 % 256, c=i % 256))
    for i in range(0, resources, 5):
        parts.append(f"location loc{i} vip{i} 100: n1\n")
    for i in range(1, resources, 5):
        parts.append(f"colocation col{i} inf: vip{i} vip{i - 1}\n")
        parts.append(f"order ord{i} Mandatory: vip{i - 1} vip{i}\n")
    return "".join([*parts, PROPERTIES])


def beside_the_shell(folder: Path, resources: int) -> dict[str, Callable[[], float]]:
    """The runs of hadoctor and, if it is installed, of the crm shell."""
    text = folder / "dump.crm"
    text.write_text(dump(resources))
    runs = {"hadoctor check": lambda: cpu(_check(text))}
    if shutil.which("crm"):
        cib = folder / "dump.xml"
        configuration = subprocess.run(
            [*beside("hadoctor"), "convert", str(text), "--to", "cib"],
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        cib.write_text(
            '<cib epoch="1" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.9"'
            f' crm_feature_set="3.16.1">{configuration}<status/></cib>'
        )
        runs["crm configure verify, the same CIB"] = lambda: cpu(
            ["crm", "configure", "verify"], {"CIB_file": str(cib)}
        )
    return runs


def growth(folder: Path) -> dict[str, tuple[float, float]]:
    """CPU seconds and peak memory in MB for 2,000 and 20,000 resources."""
    found = {}
    for resources in (2000, 20000):
        text = folder / f"{resources}.crm"
        text.write_text(dump(resources))
        found[f"{resources} resources"] = min(cpu_and_memory(_check(text)) for _ in range(2))
    return found


def hostile(folder: Path) -> dict[str, tuple[float, float]]:
    """CPU seconds and peak memory in MB for 20 MB of nonsense in both languages."""
    crm = folder / "hostile.crm"
    crm.write_text("primitive p Dummy params " + "a=b " * 5_000_000)
    cib = folder / "hostile.xml"
    cib.write_text("<cib><configuration>" + "<a b='c'/>" * 2_000_000 + "</configuration></cib>")
    return {path.name: cpu_and_memory(_check(path)) for path in (crm, cib)}


def _check(path: Path) -> list[str]:
    return [*beside("hadoctor"), "check", "--format", "brief", str(path)]
