"""What changed and what differs, in each format."""

import io
import json

import pytest
from jsonschema import Draft202012Validator

from hadoctor.hint import Hint, HintKind
from hadoctor.report import diagnosis, html
from hadoctor.report import json as json_format
from hadoctor.report.json_lines import render_json_lines
from tests.diagnosis.recorded import diagnosed, recorded
from tests.diagnosis.test_cause import found
from tests.report.test_json import SCHEMA

DIFF = ("-10.0.0.2 n2", *(f"+10.0.0.{number} n2" for number in range(10, 19)))
EDIT = Hint(HintKind.CHANGE, "/etc/hosts was edited 40 s before", "n2", DIFF, 1700000000.0)
REBOOT = Hint(HintKind.CHANGE, "the host was rebooted 3 min before", "n2")
MTU = Hint(HintKind.DIFFERENCE, "eth0 has MTU 1400, the others 1500", "n2")


def with_leads(code, *leads):
    made = diagnosed(recorded("one-way"))
    cause = made.report.causes[0]
    cause = cause._replace(finding=found(code)._replace(on=("n2",)), consequences=(), leads=leads)
    return made._replace(report=made.report._replace(causes=(cause,), findings=cause.findings))


def terminal(made, **options):
    stream = io.StringIO()
    diagnosis.render_diagnosis(made, stream, **options)
    return stream.getvalue()


def written(render, made):
    stream = io.StringIO()
    render(made.report, stream, made)
    return stream.getvalue()


def test_a_symptom_has_its_leads_under_titles():
    shown = terminal(with_leads("RUN029", EDIT, REBOOT))
    assert "  what changed:\n      on n2: /etc/hosts was edited 40 s before\n        -10.0" in shown
    assert "(+4 lines with -v)\n      on n2: the host was rebooted 3 min before\n" in shown
    shown = terminal(with_leads("RUN029", MTU, REBOOT))
    assert "  what differs:\n      on n2: eth0 has MTU 1400, the others 1500\n" in shown


def test_a_defect_has_only_the_best_lead_of_each_kind():
    made = with_leads("FW001", EDIT, MTU, REBOOT)
    shown = terminal(made)
    assert "  = changed: on n2: /etc/hosts was edited 40 s before\n" in shown
    assert "  = differs: on n2: eth0" in shown
    assert "rebooted" not in shown
    assert DIFF[2] not in shown
    assert all(text in terminal(made, verbose=True) for text in (*DIFF, REBOOT.text))


def test_a_lead_about_something_else_needs_verbose():
    made = with_leads("RUN029", REBOOT._replace(is_related=False))
    assert "changed" not in terminal(made)
    assert REBOOT.text in terminal(made, verbose=True)
    assert "<details><summary><b>What changed:" in written(html.render, made)


def test_json_has_the_leads_at_their_cause():
    made = with_leads("RUN029", EDIT)
    document = json.loads(written(json_format.render_json, made))
    Draft202012Validator(SCHEMA).validate(document)
    first, *others = document["findings"]
    assert first["leads"] == [
        {
            "kind": "change",
            "text": EDIT.text,
            "node": "n2",
            "details": list(DIFF),
            "time": EDIT.time,
        }
    ]
    assert not any("leads" in one for one in others)
    assert json.loads(written(render_json_lines, made).splitlines()[0])["leads"] == first["leads"]


@pytest.mark.parametrize(("code", "start"), [("RUN029", "<details open>"), ("FW001", "<details>")])
def test_the_page_opens_the_leads_of_a_symptom(code, start):
    page = written(html.render, with_leads(code, EDIT))
    assert f"{start}<summary><b>What changed:</b></summary><ul><li>on n2: /etc/hosts" in page
    assert DIFF[-1] in page


def test_text_stays_text_and_secrets_stay_secret():
    details = (
        '+<nvpair id="a" name="passwd" value="Hunter2a"/>',
        "-password: Hunter2b",
        "+    token: 3000",
        "+<script>\x1b[2J\nerror \udcff",
    )
    lead = Hint(HintKind.CHANGE, "<script>\x1b[2J set passwd=Hunter2c", "\x1b[2J", details)
    made = with_leads("RUN029", lead)
    page = written(html.render, made)
    for text in (terminal(made), page, written(json_format.render_json, made)):
        assert "token: 3000" in text
        assert "Hunter2" not in text
        assert "\x1b" not in text
    assert page.count("&lt;script&gt;") == 2
