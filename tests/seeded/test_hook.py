"""The hook stops each mistake that the real programs confirm and `check FILE` reports.

HADOCTOR_EXAMPLES is the number of confirmed mistakes in each notation, and HADOCTOR_SEED draws others.
If HADOCTOR_JUDGMENTS names a file, the answers of the real programs are kept there for the next run.
"""

from __future__ import annotations

import difflib
import json
import math
import os
import random
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.cli.conftest import cli  # noqa: F401 pytest finds fixtures by name
from tests.daemon.fixtures import oracle  # noqa: F401
from tests.generated import rounds
from tests.shell.fixtures import shell  # noqa: F401

from .judges import CorosyncJudge, CrmJudge, PcsJudge
from .mutations import mutate

pytestmark = pytest.mark.real

FIXTURES = Path(__file__).parents[2] / "fixtures"
SEED = os.environ.get("HADOCTOR_SEED", "1")
JUDGMENTS = Path(os.environ.get("HADOCTOR_JUDGMENTS", os.devnull))
MISTAKES = rounds(6)
MOST_DRAWS = 10 * MISTAKES
USUAL_SHARE = 0.8
LEAST_REPORTED = MISTAKES * USUAL_SHARE - 3 * math.sqrt(MISTAKES * USUAL_SHARE * (1 - USUAL_SHARE))
"""Three standard deviations below the usual number, so that a sample does not miss it by chance."""


class Notation(NamedTuple):
    file: str
    originals: str
    """Patterns of files in fixtures/."""
    judge: Callable
    program: str
    """The fixture that the judge needs."""

    def texts(self) -> list[str]:
        paths = (path for pattern in self.originals.split() for path in FIXTURES.glob(pattern))
        return [path.read_text() for path in sorted(paths)]


NOTATIONS = (
    # Not the file with host names, as only the host could show a mistake in them.
    Notation("corosync.conf", "good/crmsh-*.conf good/*-three-*.conf", CorosyncJudge, "oracle"),
    Notation(
        "cluster.crm",
        "seeded/*.crm vendors/drbd-*.crm vendors/hana-classic.crm vendors/s4-*.crm vendors/sql*.crm",
        CrmJudge,
        "shell",
    ),
    Notation("setup.sh", "seeded/*.sh", PcsJudge, "host_pcs"),
)


class Mistake(NamedTuple):
    kind: str
    original: str
    text: str
    objection: str

    def __str__(self) -> str:
        lines = difflib.unified_diff(self.original.splitlines(), self.text.splitlines(), n=0)
        changes = [f"    {line}" for line in list(lines)[2:] if not line.startswith("@@")]
        return "\n".join([f"{self.kind}; {' '.join(self.objection.split())[:200]}", *changes])


def remembering(judge) -> Callable[[str, str], str | None]:
    records = JUDGMENTS.read_text().splitlines() if JUDGMENTS.exists() else ()
    known = dict(map(json.loads, records))

    def objection(original: str, mutant: str) -> str | None:
        if mutant not in known:
            known[mutant] = judge.objection(original, mutant)
            with JUDGMENTS.open("a") as file:
                print(json.dumps([mutant, known[mutant]]), file=file)
        return known[mutant]

    return objection


def draw_mistakes(notation: Notation, objection) -> Iterator[Mistake]:
    dice, originals, seen = random.Random(f"{SEED} {notation.file}"), notation.texts(), set()
    for _ in range(MOST_DRAWS):
        original = dice.choice(originals)
        kind, text = mutate(original, dice)
        if text not in seen and (reason := objection(original, text)):
            seen.add(text)
            yield Mistake(kind, original, text, reason)
            if len(seen) == MISTAKES:
                return


@pytest.mark.parametrize("notation", NOTATIONS, ids=lambda notation: notation.file)
def test_the_hook_stops_what_check_reports(notation, cli, request, capsys):  # noqa: F811
    file = Path(notation.file)
    file.touch()
    subprocess.run("git init --quiet && git add .", shell=True, check=True)

    def reported_codes() -> list[str]:
        report = json.loads(cli(f"check {file} --format json").out)
        return [item["code"] for item in report["findings"] if item["severity"] != "info"]

    def hook_fails(options: str = "") -> bool:
        code, out, err = cli(f"check --pre-commit {options}")
        assert code in (0, 1), out + err
        return code == 1

    objection = remembering(notation.judge(request.getfixturevalue(notation.program)))
    for original in notation.texts():
        file.write_text(original)
        assert (reported_codes(), hook_fails()) == ([], False), original
        assert objection(original, original) is None, original

    mistakes = list(draw_mistakes(notation, objection))
    reported, stopped, stopped_by_verdict, lines = [], [], [], []
    for mistake in mistakes:
        file.write_text(mistake.text)
        if codes := reported_codes():
            reported.append(mistake)
        if hook_fails():
            stopped.append(mistake)
        elif hook_fails("--verdict"):
            stopped_by_verdict.append(mistake)
            lines.append(f"  only with --verdict {codes}: {mistake}")
        else:
            lines.append(f"  passed {codes}: {mistake}")
    summary = (
        f"{file}, seed {SEED}: {len(mistakes)} confirmed, {len(reported)} reported by check FILE,"
        f" {len(stopped)} stopped by the hook, {len(stopped + stopped_by_verdict)} with --verdict"
    )
    with capsys.disabled():
        print("", summary, *lines, sep="\n")

    assert len(mistakes) == MISTAKES
    assert [str(mistake) for mistake in reported if mistake not in stopped] == []
    assert len(reported) >= LEAST_REPORTED
