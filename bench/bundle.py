"""A real sos report, padded with logs and small files."""

from __future__ import annotations

import io
import random
import tarfile
from pathlib import Path

from bench.measure import beside, cpu, cpu_and_memory

REPORT = Path(__file__).parent.parent / "fixtures/bundles/fenced-sos2.tar.xz"
LOGS = {
    "sos_commands/logs/journalctl_--no-pager": 100,
    "sos_commands/logs/journalctl_--no-pager_--boot": 80,
    "var/log/messages": 25,
    "var/log/pacemaker/pacemaker.log": 25,
    "var/log/corosync/corosync.log": 25,
}
"""In MB, for a report of `MEGABYTES`."""
MEGABYTES = 300


def large_report(folder: Path) -> tuple[dict[str, float], float]:
    """CPU seconds, and the MB of memory that hadoctor needs."""
    path = folder / "sosreport.tar.xz"
    write_report(path, MEGABYTES)
    seconds, memory = cpu_and_memory([*beside("hadoctor"), "diagnose", str(path)])
    return {"tar -t": cpu(["tar", "-tf", str(path)]), "hadoctor": seconds}, memory


def write_report(path: Path, megabytes: int) -> None:
    """Writes a report that unpacks to about this size, and has 100 small files for each MB."""
    chance = random.Random(1)
    with tarfile.open(REPORT) as small, tarfile.open(path, "w:xz", preset=0) as large:
        top, lines = small.getnames()[0].partition("/")[0], {}

        def add(name: str, data: bytes) -> None:
            info = tarfile.TarInfo(f"{top}/{name}")
            info.size = len(data)
            large.addfile(info, io.BytesIO(data))

        for one in small:
            name, file = one.name.partition("/")[2], small.extractfile(one) if one.isreg() else None
            if file and name in LOGS:
                lines[name] = file.readlines()
            else:
                large.addfile(one, file)
        for name, share in LOGS.items():
            real = lines.get(name) or lines[next(iter(LOGS))]
            size = share * megabytes * 10**6 // MEGABYTES
            count = size * len(real) // sum(map(len, real))
            add(name, b"".join(chance.choices(real, k=count)))
        for number in range(100 * megabytes):
            add(f"sys/devices/{number}/uevent", chance.randbytes(75).hex().encode() * 10)
