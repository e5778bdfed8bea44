"""Whatever is left out of an input is named, and keeps the report from calling the input normal."""

import json
import shutil
from pathlib import Path

import pytest

from hadoctor.collect.pasted.lines import plain_lines
from hadoctor.diagnosis.input_files import read_inputs
from hadoctor.dropped import CUT_OFF_RESOURCE

FIXTURES = Path(__file__).parents[2] / "fixtures"
HEALTHY = (FIXTURES / "pasted/status-healthy/status.txt").read_text()
STRAY = "zebra crossing ahead"
PASTES = sorted(
    path
    for path in (FIXTURES / "pasted").glob("*/*")
    if path.name != "expected" and path.stat().st_size < 3000
)


@pytest.fixture
def run(cli, tmp_path):
    """Runs a command next to the files of fixtures/dropped. Returns its code, its text and its JSON."""
    shutil.copytree(FIXTURES / "dropped", tmp_path, dirs_exist_ok=True)

    def command(line, **files):
        for name, text in files.items():
            Path(name.replace("_", ".")).write_text(text)
        Path("out.json").unlink(missing_ok=True)
        code, out, err = cli(f"{line} --output json=out.json")
        report = json.loads(Path("out.json").read_text()) if Path("out.json").exists() else {}
        return code, " ".join((out + err).split()), report

    return command


def codes(report):
    return sorted(finding["code"] for finding in report["findings"])


def dropped_lines(report):
    return [number for entry in report.get("dropped", ()) for number in entry["lines"]]


@pytest.mark.sweep
@pytest.mark.parametrize("path", PASTES, ids=lambda path: f"{path.parent.name}/{path.name}")
def test_a_line_at_any_place_of_a_paste_is_read_or_recorded(path):
    lines = path.read_bytes().split(b"\n")
    for index in range(0, len(lines), 1 + len(lines) // 12):
        data = b"\n".join((*lines[:index], STRAY.encode(), *lines[index:]))
        restored = plain_lines(data)
        if STRAY not in restored:
            # It was joined to a line that looks wrapped.
            continue
        parts = read_inputs(["-"], data).parts
        # The parser of a configuration reports what it does not know, and log lines are searched for trouble.
        is_read = any(
            STRAY in part.extracted.log
            or (
                STRAY in part.source.part.text
                and (part.source.reader.config_notation or part.has_cib)
            )
            for part in parts
        )
        recorded = [n for part in parts for entry in part.dropped for n in entry.lines]
        is_recorded = any(STRAY in restored[number - 1] for number in recorded)
        assert is_read or is_recorded or not parts, index


def test_an_unknown_line_is_named_and_the_text_is_not_normal(run):
    code, text, report = run("diagnose --no-config p.txt", p_txt=HEALTHY)
    assert (code, "dropped" in report) == (0, False)
    assert "this looks normal" in text
    code, text, report = run("diagnose --no-config p.txt", p_txt=f"{STRAY}\n{STRAY}\n\n{HEALTHY}")
    assert (code, dropped_lines(report)) == (0, [1, 2])
    assert "p.txt: not checked: lines 1-2 (not understood)" in text
    assert "normal" not in text
    assert "no problems" not in text


@pytest.mark.parametrize("format_", ["brief", "sarif", "junit", "github", "nagios", "html"])
def test_every_format_names_a_dropped_line(run, format_):
    _, text, _ = run(f"check --no-config --select FEN stray-word.sh --format {format_}")
    assert "stray-word.sh: not checked: line 2" in text


def test_a_file_of_a_folder_that_is_not_recognised_is_named(run, write):
    write({"case/status.txt": HEALTHY, "case/notes.txt": STRAY})
    code, text, _ = run("diagnose --no-config case")
    assert code == 0
    assert "notes.txt: not checked" in text
    assert "normal" not in text


def test_nodes_past_the_limit_are_named(run):
    code, text, report = run("diagnose --no-config 34-nodes.txt")
    assert code == 3
    assert "the limit is 32, which leaves out n33 and n34" in text
    assert len({entry["node"] for entry in report["recognised"]}) == 32


def test_a_heading_before_pcs_config_hides_nothing(run):
    name = "heading-before-pcs-config.txt"
    _, _, plain = run("check --no-config p.txt", p_txt=Path(name).read_text().partition("\n")[2])
    code, _, report = run(f"check --no-config {name}")
    assert {"OPS001", "OPS002", "OPS005"} <= set(codes(report))
    assert (code, codes(report), dropped_lines(report)) == (1, codes(plain), [1])


def test_a_stray_word_hides_only_its_own_command(run):
    code, text, report = run("check --no-config stray-word.sh")
    assert (code, codes(report), dropped_lines(report)) == (1, ["OPS005"], [2])
    assert "not checked: line 2" in text


PCS = (
    "pcs resource create a ocf:heartbeat:Dummy op monitor interval=10s timeout=1s\n"
    "pcs resource create b ocf:heartbeat:Dummy\n"
)
CRM = "primitive a Dummy op monitor interval=10s timeout=1s\n"


@pytest.mark.parametrize(
    ("name", "text", "is_checked"),
    [
        ("p_sh", PCS + "pcs resource update b fake=1 new address\n", True),
        ("p_sh", PCS + "pcs resource update a fake=1 new address\n", False),
        ("p_sh", PCS + "pcs resource group add g a b\npcs resource update g x=1 y z\n", False),
        ("p_sh", PCS + "pcs resource op defaults updat timeout=60s\n", False),
        ("p_crm", CRM + "primitive b Dummy\nprimitive c Dummy parms x\n", True),
        # The line may be the rest of the statement before it.
        ("p_crm", CRM + "op start timeout=20s\n", False),
    ],
)
def test_a_rule_is_listed_as_skipped_where_an_unread_statement_may_matter(
    run, name, text, is_checked
):
    line = f"check --no-config --select OPS005 {name.replace('_', '.')}"
    _, shown, report = run(line, **{name: text})
    assert codes(report) == (["OPS005"] if is_checked else [])
    assert is_checked or "OPS005" in {skipped["code"] for skipped in report["skipped"]}
    assert "no problems found" not in shown


@pytest.mark.parametrize("command", ["check", "diagnose"])
@pytest.mark.parametrize("name", ["cluster_crm", "paste_txt"])
@pytest.mark.parametrize("content", ["", "\n \n"])
def test_an_empty_file_is_refused(run, command, name, content):
    code, text, _ = run(f"{command} --no-config {name.replace('_', '.')}", **{name: content})
    assert code == 3
    assert "the file is empty" in text


@pytest.mark.parametrize("argument", ["cluster.crm", "."])
def test_crm_text_without_a_statement_does_not_pass_unnoticed(cli, write, argument):
    write({"cluster.crm": "# nothing yet\n"})
    code, out, _ = cli(f"check --no-config {argument}")
    assert code == 3
    assert "has no statement" in out
    assert "no problems found" not in out


def test_a_configuration_alone_is_not_called_normal(run):
    line = "pcs resource create a ocf:heartbeat:Dummy op monitor interval=10s timeout=20s\n"
    code, text, _ = run("diagnose --no-config p.txt", p_txt=line)
    assert code == 0
    assert "only the configuration was checked" in text
    assert "normal" not in text


def test_history_keeps_the_hosts_that_the_watchdog_has_reset(run):
    code, text, report = run("history three-journals.txt")
    assert (code, report["not_read"]) == (1, [])
    for node in ("elm2", "elm3"):
        assert f"{node} was reset by its watchdog, probably in the network outage" in text


def test_history_does_not_blame_an_earlier_outage_for_a_reset(run):
    log = Path("three-journals.txt").read_text().replace("03:25:", "03:45:")
    _, text, _ = run("history p.txt", p_txt=log)
    assert "elm2 was reset by its watchdog" in text
    assert "network outage" not in text


def test_history_names_the_hosts_that_it_leaves_out(run):
    other = "Mar 10 03:25:13 mail kernel: watchdog: watchdog0: watchdog did not stop!\n"
    _, _, report = run("history p.txt", p_txt=Path("three-journals.txt").read_text() + other)
    assert report["not_read"] == ["not read: mail, where no program of a cluster has logged"]


@pytest.mark.parametrize("command", ["check", "diagnose"])
@pytest.mark.parametrize("before", ["", "# pcs resource config vip\n", "Resources:\n"])
def test_output_of_pcs_that_ends_in_its_only_resource_is_cut_off(run, command, before):
    text = (FIXTURES / "dropped/resource-without-operations.txt").read_text()
    code, out, _ = run(f"{command} --no-config p.txt", p_txt=before + text)
    assert code == 0
    assert CUT_OFF_RESOURCE in " ".join(out.split())
