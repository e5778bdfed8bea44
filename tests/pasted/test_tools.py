"""The readers of the tools beside Pacemaker's: with and without the command, and without indentation."""

import json
import re
from pathlib import Path

import pytest

from hadoctor.cli.observe import run_diagnose
from hadoctor.cli.parsed import Options

FIXTURES = Path(__file__).parents[2] / "fixtures"
_, *PIECES = re.split(r"(?m)^=== (.*)\n", (FIXTURES / "pasted/tools.txt").read_text())
CASES = dict(zip(PIECES[::2], PIECES[1::2], strict=True))
FORMS = {
    "typed": lambda text: text,
    "bare": lambda text: re.sub(r"(?m)^root@.*\n", "", text),
    "flat": lambda text: "\n".join(" ".join(line.split()) for line in text.splitlines()),
}


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("title", CASES)
def test_output_gives_its_findings(title, form, tmp_path):
    _, codes, phrase = (one.strip() for one in title.split("|"))
    (tmp_path / "paste.txt").write_text(FORMS[form](CASES[title]))
    options = Options(paths=(), no_config=True, output=(f"json={tmp_path}/report.json",))
    with pytest.raises(SystemExit) as ended:
        run_diagnose(options, None, [f"{tmp_path}/paste.txt"])
    assert ended.value.code in (0, 1)
    findings = json.loads((tmp_path / "report.json").read_text())["findings"]
    problems = [one for one in findings if one["severity"] != "info"]
    messages = "\n".join(one["message"] for one in problems)
    assert {one["code"] for one in problems} == set(codes.split()), messages
    assert phrase in messages
