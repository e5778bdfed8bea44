"""`diagnose` on each folder in fixtures/pasted. All its files but `expected` are one paste.

The first line of `expected` has the codes of the first causes in their order, or `normal`. Each further
line is `has TEXT` or `not TEXT`, about the report for people, or `quoted TEXT` if only the pasted lines
below the findings have it. A line with `#` credits the source.
"""

import json
import re
from pathlib import Path

import pytest

from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options

FOLDERS = sorted((Path(__file__).parents[3] / "fixtures/pasted").glob("*/expected"))


@pytest.mark.sweep
@pytest.mark.parametrize("expected", FOLDERS, ids=lambda path: path.parent.name)
def test_a_paste_gives_its_causes(expected, tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(expected.parent)
    files = sorted(one.name for one in expected.parent.iterdir() if one != expected)
    options = Options(paths=(), no_config=True, output=(f"json={tmp_path}/report.json",))
    with pytest.raises(SystemExit) as ended:
        run_diagnose(options, None, files)
    out = capsys.readouterr().out
    text = " ".join(out.split())
    claims = " ".join(re.sub(r"(?s)\nlines that look like.*?\n\n", " ", out).split())
    report = json.loads((tmp_path / "report.json").read_text())
    problems = [one for one in report["findings"] if one["severity"] != "info"]
    causes = [one["code"] for one in problems if not one["follows_from"]] or ["normal"]
    first, *others = (line for line in expected.read_text().splitlines() if line[:1] != "#")
    assert causes[: len(first.split())] == first.split(), text
    assert ended.value.code == (first != "normal"), text
    assert "bundle" not in text or "bundle" in "".join(Path(one).read_text() for one in files)
    for line in others:
        word, _, phrase = line.partition(" ")
        if word == "detail":
            # Next to a named cause, the short report quotes no lines.
            assert (phrase in json.dumps(report["quoted"]), phrase in text) == (True, False), line
            continue
        assert (phrase in text) == {"has": True, "quoted": True, "not": False}[word], (line, text)
        assert word != "quoted" or phrase not in claims, (line, text)
