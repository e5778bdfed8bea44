"""`hadoctor history` on large logs against grep, and on a bundle against `crm history`."""

from __future__ import annotations

import gzip
import io
import random
import re
import shutil
import tarfile
import time
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

from bench.measure import beside, cpu, cpu_and_memory, in_turn

FIXTURES = Path(__file__).parent.parent / "fixtures"
INCIDENT = FIXTURES / "incidents/network-cut"
BUSY = FIXTURES / "incidents/failbacks"
REPORT, REPORTED = FIXTURES / "bundles/fenced-crmsh5.tar.xz", "crm5-fenced"
BUNDLES = ("2 MB of logs with ten incidents", "750 lines with one incident")
BEGIN, ENDED = 1_798_236_900, 1_798_300_000
"""Shortly before the logs of INCIDENT begin, and after all logs."""
STAMPS = {"journal.log": "%Y-%m-%dT%H:%M:%S.000000+0000", "pacemaker.log": "%b %d %H:%M:%S.000"}
ROUTINE = {
    "journal.log": (
        "runuser[{n}]: pam_unix(runuser:session): session opened for user postgres(uid=101) by (uid=0)",
        "sshd[{n}]: Accepted publickey for backup from 10.0.{m}.7 port {n} ssh2",
        "systemd[1]: session-{n}.scope: Deactivated successfully.",
        "shop[811]: GET /orders/{h} 200 {m} ms",
    ),
    "pacemaker.log": (
        "pacemaker-based     [103] (cib_process_ping) \tinfo: Reporting our current digest: {h}",
        "pacemaker-controld  [108] (throttle_check_thresholds) \tnotice: High CPU load detected: 14.{n}",
        "pacemaker-controld  [108] (throttle_send_command) \tinfo: New throttle mode: high load (was medium)",
    ),
}
FLOOD = dict.fromkeys(STAMPS, ("corosync[82]:   [TOTEM ] Retransmit List: {n} {m}",))
KINDS = ("routine lines", "only known messages", "the same incident")


def large_logs(folder: Path, megabytes: int, kind: str) -> tuple[dict[str, float], float]:
    """CPU seconds, and the MB of memory that hadoctor needs."""
    files = write_logs(folder, megabytes, kind)
    # With /dev/null as its output, grep would stop at the first match.
    grep = ["sh", "-c", 'grep -c "is down" "$@" | cat', "sh", *map(str, files)]
    seconds, memory = cpu_and_memory([*beside("hadoctor"), "history", str(folder / "logs")])
    return {"grep -c": cpu(grep), "hadoctor history": seconds}, memory


def write_logs(folder: Path, megabytes: int, kind: str) -> list[Path]:
    """Writes the logs of all nodes into `logs`, and returns them. A real incident ends each log."""
    top, files = folder / "logs", []
    sources = [one for one in sorted(INCIDENT.glob("*/*.gz")) if one.stem in STAMPS]
    for source in sources:
        files.append(top / source.parent.name / source.stem)
        files[-1].parent.mkdir(parents=True, exist_ok=True)
        with files[-1].open("w") as file:
            file.writelines(_padded(source, megabytes * 10**6 // len(sources), kind))
    return files


def beside_diagnose(folder: Path, rounds: int, kind: str) -> dict[str, float]:
    """Returns the CPU seconds that `history` and `diagnose` need for the same journal of 60 MB."""
    log = folder / "journal.log"
    with log.open("w") as file:
        file.writelines(_padded(min(INCIDENT.glob("*/journal.log.gz")), 60 * 10**6, kind))
    return in_turn(
        {
            f"hadoctor {name}": partial(cpu, [*beside("hadoctor"), name, str(log)])
            for name in ("history", "diagnose")
        },
        rounds,
    )


def beside_crm(folder: Path, rounds: int, bundle: str) -> dict[str, float]:
    """Both read the same archive, on Debian 13: older crm shells find no transitions in the logs of
    Pacemaker 2, and only print them. Empty without that stack."""
    from tests.stacks.stack import DEBIAN_13

    if DEBIAN_13.why_not():
        return {}
    path, unpacked = folder / f"{REPORTED}.tar.gz", folder / REPORTED
    with tarfile.open(REPORT) as report:
        files = {one.name: file.read() for one in report if (file := report.extractfile(one))}
    if bundle == BUNDLES[0]:
        files = dict(_with_logs(files))
    with tarfile.open(path, "w:gz") as archive:
        top = tarfile.TarInfo(REPORTED)
        top.type, top.mode = tarfile.DIRTYPE, 0o755
        archive.addfile(top)
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mtime = len(data), ENDED
            archive.addfile(entry, io.BytesIO(data))
    script = folder / "commands"
    script.write_text(f"history\nsource {path}\ninfo\nlog\n")
    enter, said = DEBIAN_13.enter(), DEBIAN_13.run("crm", "-f", script)
    if not re.search(r"Transitions:.* \d", said.stdout):
        raise RuntimeError(f"crm history did not read the report:\n{said.stderr}")

    def crm() -> float:
        shutil.rmtree(unpacked, ignore_errors=True)
        return cpu([*enter, "crm", "-f", str(script)], folder=folder) - cpu([*enter, "true"])

    runs = {"hadoctor history": lambda: cpu([*beside("hadoctor"), "history", str(path)])}
    return in_turn({**runs, "crm history": crm}, rounds)


def _with_logs(report: dict[str, bytes]) -> Iterator[tuple[str, bytes]]:
    """The report with the logs of a cluster that had ten incidents."""
    yield f"{REPORTED}/description.txt", report[f"{REPORTED}/description.txt"]
    for log in sorted(BUSY.glob("*/*.gz")):
        node = f"{REPORTED}/{log.parent.name}"
        yield f"{node}/cib.xml", report[f"{REPORTED}/node1/cib.xml"]
        yield f"{node}/{log.stem}", gzip.decompress(log.read_bytes())


def _padded(source: Path, size: int, kind: str) -> Iterator[str]:
    real = gzip.decompress(source.read_bytes()).decode()
    if kind == "the same incident":
        for hours in range(size // len(real), -1, -1):
            then = time.gmtime(BEGIN - hours * 3600)
            text = real.replace("2026-12-25T22", time.strftime("%Y-%m-%dT%H", then))
            yield re.sub("Dec 25 22", time.strftime("%b %d %H", then), text)
        return
    forms = (ROUTINE if kind == "routine lines" else FLOOD)[source.stem]
    yield from _filler(forms, STAMPS[source.stem], source.parent.name, size, BEGIN)
    yield real


def _filler(forms: Sequence[str], stamp: str, node: str, size: int, end: int) -> Iterator[str]:
    """Ten lines a second."""
    chance = random.Random(1)
    lines = [
        chance.choice(forms).format(n=n, m=n % 251, h=chance.randbytes(16).hex()) + "\n"
        for n in range(20_000)
    ]
    line_size = sum(map(len, lines)) // len(lines) + len(stamp) + 8
    for second in range(size // line_size // 10, 0, -1):
        head = f"{time.strftime(stamp, time.gmtime(end - second))} {node} "
        yield head + head.join(chance.choices(lines, k=10))
