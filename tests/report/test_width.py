"""A piped diagnosis fits into 120 columns, and its commands can still be pasted."""

import io
import subprocess
from pathlib import Path

import pytest

from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options
from hadoctor.command import commands_in, instruction, sh
from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import all_rules, select_rules
from hadoctor.report import diagnosis
from hadoctor.report.command_rows import with_command_rows
from hadoctor.report.terminal import PAGE_WIDTH, write_terminal
from hadoctor.report.text import HANG, width
from hadoctor.report.wrap import wrapped
from tests.diagnosis.recorded import FOLDER, board_of, diagnosed, recorded, with_causes
from tests.rules.cases import examples

FIXTURES = Path(__file__).parents[2] / "fixtures"


@pytest.fixture(autouse=True)
def usual_width(monkeypatch):
    monkeypatch.delenv("HADOCTOR_WIDTH")


def piped(found, **options):
    stream = io.StringIO()
    diagnosis.render_diagnosis(found, stream, **options)
    return stream.getvalue()


def too_long(text):
    return [line for line in text.splitlines() if width(line) > PAGE_WIDTH]


@pytest.mark.sweep
@pytest.mark.parametrize("name", sorted(one.stem for one in FOLDER.glob("*.json")))
def test_clusters(name):
    found = diagnosed(recorded(name))
    assert too_long(piped(found) + piped(found, verbose=True)) == []


def test_the_width_can_be_chosen(monkeypatch):
    found = diagnosed(recorded("cut-off"))
    usual = piped(found, verbose=True)
    monkeypatch.setenv("HADOCTOR_WIDTH", "0")
    whole = piped(found, verbose=True)
    assert too_long(whole)
    assert whole.split() == usual.split()


def rows(text, columns):
    line = [("plain", "  = fix: "), HANG, ("plain", text)]
    return ["".join(part for _, part in row) for row in wrapped(with_command_rows([line]), columns)]


@pytest.mark.parametrize("form", ["see '{}'", "run '{}' there", "n1's log ('{}'); go on"])
@pytest.mark.parametrize("command", ["crm_resource --cleanup -r web", "hadoctor history a b"])
def test_a_quotation_stays_on_one_line(form, command):
    for filler in range(30):
        shown = rows("x " * filler + form.format(command), 50)
        assert any(command in row for row in shown), shown
        assert max(map(len, shown)) <= 50


@pytest.mark.real
@pytest.mark.parametrize("columns", range(40, 90, 7))
def test_the_shell_reads_a_long_command_as_it_was(columns):
    names = ["two  blanks", "a; b: c, (d)", "it's", "tab\t x", *(f"node-{n}" for n in range(12))]
    command = sh("crm_node {}", names)
    shown = rows(instruction("do this, which takes a while; then", command), columns)
    assert shown[-1].strip() == command
    pasted = "\n".join(shown).partition("then:")[2]
    script = 'crm_node() { printf "%s\\n" "$@"; }\n' + pasted
    ran = subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=True)
    assert ran.stdout.splitlines() == names


def of_input(capsys, *paths):
    for verbose in (False, True):
        with pytest.raises(SystemExit):
            run_diagnose(Options(verbose=verbose), bundles=[str(one) for one in paths])
    return capsys.readouterr().out


@pytest.mark.sweep
@pytest.mark.parametrize(
    "name",
    [
        str(one.relative_to(FIXTURES))
        for pattern in ("pasted/*/paste.txt", "bundles/*-crmsh5.tar.xz", "bundles/*-sos*.tar.xz")
        for one in sorted(FIXTURES.glob(pattern))
    ],
)
def test_pasted_text_and_bundles(name, capsys, monkeypatch):
    monkeypatch.chdir(FIXTURES)
    shown = of_input(capsys, name)
    assert shown
    assert too_long(shown) == []


@pytest.mark.slow
def test_the_finding_of_each_rule(tmp_path):
    wrong = []
    for rule in all_rules():
        example = examples(rule, "Bad")[0]
        report = run_example(example, select_rules((rule.code,)), tmp_path / rule.code)
        stream = io.StringIO()
        for verbose in (False, True):
            write_terminal(
                board_of(with_causes(*report.findings), verbose),
                stream,
                pipe_width=PAGE_WIDTH,
            )
        # A command is never wrapped, so that it can be pasted.
        fixes = (reported.finding.fix for reported in report.findings)
        commands = {command for fix in fixes if fix for command in commands_in(fix.title)}
        wrong += (line for line in too_long(stream.getvalue()) if line.strip() not in commands)
    assert wrong == []
