"""A script that bash does not run as it was meant gets a finding. Sessions and documents stay forgiven."""

import os
import re
import shutil
import subprocess
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

import hadoctor
from tests.collect.inputs.test_forms import fixed
from tests.growth import assert_linear
from tests.patience import ends
from tests.required import require, require_crm
from tests.scheduler.plan.planning import CLUSTER, plan  # noqa: F401 a fixture
from tests.scheduler.verdict import available
from tests.shell.available import QUICK_START

# ruff: noqa: F811 pytest passes fixtures by name
FIXTURES = Path(__file__).parents[3] / "fixtures/damaged-scripts"
BASH = "#!/bin/bash\n"
PCS = "pcs -f cib.xml resource create d ocf:pacemaker:Dummy"
CRM = "crm -F configure primitive d ocf:pacemaker:Dummy"
INPUT = "crm -F configure <<EOF\nprimitive d ocf:pacemaker:Dummy \\\n params fake=1\ncommit\nEOF\n"
DASH, SPACE, OPEN, CLOSE = "\u2013", "\u00a0", "\u201c", "\u201d"
CIB = """\
<cib validate-with="pacemaker-3.7" crm_feature_set="3.0.14" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>
"""
# The script as it was meant, what is replaced in it and by what, and a word of the finding if there is one.
CASES = [
    (f"{BASH}{PCS} \\\n fake=1\n", "\\", "\\ ", "backslash"),
    (f"{BASH}{CRM} \\\n params fake=1\n", "\\", "\\\t", "backslash"),
    (f'{BASH}run() {{ "$@"; }}\nrun {PCS} \\\n fake=1\n', "\\", "\\ ", "backslash"),
    (f"{BASH}bash <<'E'\n{PCS} \\\n fake=1\nE\n", "\\", "\\ ", "backslash"),
    (f"{BASH}{CRM}\n", "\n", "\r\n", "CRLF"),
    (f"{PCS} fake=1\n", "\n", "\r\n", "CRLF"),
    (f"{CRM} \\\n params fake=1\n", "\n", "\r\r\n", "CRLF"),
    (f"if true; then\n{CRM}\nfi\n", "\n", "\r\n", "CRLF"),
    (f"{BASH}{PCS} --group g\n", "--", DASH, "dash"),
    (f"{BASH}bash -c '{PCS} --group g'\n", "--", DASH, "dash"),
    (f"{BASH}{CRM} meta target-role=Stopped\n", "t-r", f"t{DASH}r", "dash"),
    (f"{BASH}{CRM} params fake=1\n", " params", f"{SPACE}params", "no-break"),
    (f"{BASH}{PCS}\n", "pcs ", f"pcs{SPACE}", "no-break"),
    (f'{BASH}{PCS} fake="a b"\n', '"a b"', f"{OPEN}a b{CLOSE}", "quote"),
    (f'{BASH}{CRM} params fake="a"\n', '"a"', f"{OPEN}a{CLOSE}", "quote"),
    (f"{CRM} params fake=1\n", "\n", "\r\n", ""),
    (f"{PCS} fake=1 # one\n", "\n", "\r\n", ""),
    (f"{PCS} fake=1 || true\n", "\n", "\r\n", ""),
    (INPUT, "\n", "\r\n", ""),
    (INPUT, "\\", "\\ ", ""),
    (f"{BASH}{PCS} # it's - one\n", "'s -", f"\u2019s {DASH}", ""),
    (f'{BASH}echo "pcs"\n{PCS}\n', '"pcs"', f"{OPEN}pcs{CLOSE}", ""),
]
# The same for mistakes that only a person can correct.
CUT_SHORT = [
    (f"{BASH}{PCS} 'fake=n1:1;n2:2'\n", "'", "", "semicolon"),
    (f"{BASH}{PCS} \\\n  fake=1\n", "\\", "\\ # one", "comment"),
    (f"{BASH}{PCS} \\\n  fake=1\n", " \\", "", "not continued"),
    (f"{BASH}{PCS} \\\n  fake=1 meta priority=1\n", "\\", "\\\n", "not continued"),
    (f"{BASH}{CRM} \\\nparams fake=1\n", " \\", "", "not continued"),
    (f"{BASH}if true; then\n{PCS}\nfi\n", "fi\n", "", "'fi' is missing"),
    (f"{BASH}for n in 1; do\n{PCS}\ndone\n", "done\n", "", "'done' is missing"),
    (f"{BASH}{PCS}\ntrue\n", "\ntrue", "; true", ""),
    (f"{BASH}{PCS}\ntrue\n", "true", "count=1", ""),
    (f"{BASH}case a in\na) {PCS}\n   true\n   ;;\nesac\n", "true", "count=1", ""),
]


def damage(text, name="setup.sh"):
    report = hadoctor.check(text=text, name=name)
    assert not report.broken
    assert not report.unreadable
    return [one.finding.message for one in report.findings if one.code in ("PCM001", "PCM270")]


@cache
def stored(text):
    """Returns the resources that the real programs store when the script is run."""
    with TemporaryDirectory() as folder:
        cib, script = Path(folder, "cib.xml"), Path(folder, "setup.sh")
        cib.write_text(CIB)
        script.write_bytes(text.encode())
        script.chmod(0o755)
        subprocess.run(
            ["bash", "-c", "./setup.sh"],
            cwd=folder,
            env={**os.environ, "CIB_file": str(cib), **QUICK_START},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            check=False,
        )
        return re.findall(r"(?s)<resources>.*</resources>", cib.read_text())


@pytest.mark.parametrize(("meant", "old", "new", "word"), CASES)
def test_the_cause_is_named_and_fixed(meant, old, new, word):
    text = meant.replace(old, new)
    assert [word in message for message in damage(text)] == [True] * bool(word)
    assert not damage(meant)
    if word:
        assert fixed(text.encode(), "setup.sh") == fixed(meant.encode(), "setup.sh")


@pytest.mark.real
@pytest.mark.parametrize(
    ("meant", "old", "new", "word"),
    [*CASES, *CUT_SHORT],
)
def test_bash_agrees(meant, old, new, word):
    require_crm()
    require(None if shutil.which("pcs") and shutil.which("crm") else "pcs or crm is not installed")
    expected = stored(meant)
    assert expected
    assert (stored(meant.replace(old, new)) != expected) == bool(word)


@pytest.mark.parametrize(
    ("text", "word"),
    [
        (f"{BASH}[root@n1 ~]# {PCS}\n", "prompt"),
        (f"{BASH}pcs resource \\\n> create d ocf:pacemaker:Dummy\n", "prompt"),
        (f'{BASH}{PCS} fake="a\n', "not closed"),
        (f"{BASH}{PCS}\npcs constraint location d rule (defined a or defined b)\n", "parenthesis"),
        (f"{BASH}{PCS} \\ \npcs resource enable d\n", "backslash"),
        (f"{BASH}{PCS} passwd={OPEN}a{CLOSE}\n", "quote"),
        (f"{BASH}{PCS} fake=a\uff1breboot\n", "full-width"),
    ],
)
def test_what_is_only_a_guess_is_not_written(text, word):
    assert [word in message for message in damage(text)] == [True]
    assert fixed(text.encode(), "setup.sh") == text.encode()


@pytest.mark.parametrize(("meant", "old", "new", "word"), CUT_SHORT)
def test_a_command_that_the_shell_cuts_short(meant, old, new, word):
    assert any(word in message for message in damage(meant.replace(old, new))) == bool(word)
    assert not damage(meant)


def test_an_indented_end_marker():
    text = INPUT.replace("\nEOF", "\n  EOF")
    assert ["end marker" in message for message in damage(text)] == [True]
    assert fixed(text.encode(), "setup.sh") == fixed(INPUT.encode(), "setup.sh")
    assert not damage(INPUT.replace("\nEOF", "\n\tEOF").replace("<<", "<<-"))


def test_a_script_in_another_encoding():
    assert ["UTF-16" in message for message in damage(f"{BASH}{PCS}\n".encode("utf-16"))] == [True]
    assert ["byte order" in message for message in damage(f"\ufeff{BASH}{PCS}\n")] == [True]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("session.txt", f"{PCS} \\ \r\n {DASH}group g\r\n"),
        ("session.sh", f"[root@n1 ~]# {PCS} \\ \n> {DASH}group g\n"),
        ("session.sh", f"# {PCS} {DASH}group g\n"),
        ("guide.md", f"```sh\n{BASH}{PCS} \\ \n {DASH}group g\n```\n"),
        ("setup.sh.j2", f"{BASH}{PCS} \\\n fake={{{{ a }}}}\n".replace("\n", "\r\n")),
        ("setup.sh", f'{BASH}{PCS} fake="a {DASH} {OPEN}b{CLOSE}" description=it\u2019s\n'),
        ("setup.sh", f"{BASH}ssh n1 \"{PCS} fake='it\u2019s'\"\n"),
        ("setup.sh", f'{BASH}{PCS} description="for pcs {DASH} only"\n'),
        ("setup.sh", f"{BASH}{PCS}\npcs cluster cib \\\n > copy.xml\n"),
        ("setup.sh", f"{BASH}printf '\x1b[1m'\n{PCS}\n"),
    ],
)
def test_what_is_not_reported(name, text):
    assert not damage(text, name)


def test_each_program_has_its_rule():
    text = f"{BASH}{CRM} \\ \n params fake=1\n{PCS.replace(' d ', ' e ')} {DASH}group g\n"
    errors = hadoctor.check(text=text, name="setup.sh").findings
    found = {(one.code, one.finding.at.line) for one in errors}
    assert found >= {("PCM001", 2), ("PCM270", 4)}


@pytest.mark.real
@pytest.mark.parametrize("path", sorted(FIXTURES.glob("*.sh")), ids=lambda path: path.name)
def test_plan_rejects_what_check_reports(path, plan):
    available.require()
    text = path.read_bytes().decode()
    (cause,) = damage(text)
    done = plan(text, (FIXTURES / "old.crm").read_text(), name="change.sh")
    assert (done.code, done.actions) == (3, [])
    assert cause in str(done.pacemaker["rejected"])


@pytest.mark.real
def test_plan_still_predicts_the_other_commands(plan):
    available.require()
    done = plan(f"{BASH}crm resource stop \\ \n web\npcs resource disable app\n")
    assert (done.code, done.actions) == (3, ["stop app n2"])


def test_a_backslash_at_the_end_of_the_text():
    assert not damage(f"{PCS} \\", "session.txt")


@pytest.mark.sweep
@pytest.mark.parametrize("piece", ["\r", '="', DASH, "\\ \n", "\\ \r", '\\"', " '", "key"])
def test_the_work_for_a_long_line_grows_linearly(piece):
    def prepare(count):
        text = f"{BASH}{PCS} {DASH} {piece * count}x\n"
        return lambda: hadoctor.check(text=text, name="setup.sh")

    assert_linear(prepare, 100, 400)
    # The counted calls do not show a regular expression that backtracks.
    with ends():
        prepare(20_000)()
