"""`check --fix` only fixes the findings that its report shows, and names each fix."""

from pathlib import Path

import pytest

from tests.distributions import FIXTURES

CONF = (FIXTURES / "fixes" / "corosync-2.conf").read_text()
CRM = (FIXTURES / "fixes" / "pacemaker-1.crm").read_text()
TEXTS = {"corosync.conf": CONF, "cluster.crm": CRM}
BROKEN = CONF.replace("version: 2", 'version: "2"')


@pytest.mark.parametrize("name", TEXTS)
@pytest.mark.parametrize(
    "options", ["--fix", "--diff", "--fix --unsafe-fixes", "--fix --pre-commit", "--fix --ask"]
)
def test_a_file_without_errors_or_warnings_stays_the_same(cli, write, name, options):
    write({name: TEXTS[name], "hadoctor.toml": 'select = ["COR", "TOT", "RES"]'})
    done = cli(f"check {options} {name}")
    assert (done.code, done.err, Path(name).read_text()) == (0, "", TEXTS[name])


@pytest.mark.parametrize(
    ("options", "changed"),
    [
        *((option, [*TEXTS]) for option in ("-v", "--full", "--pedantic", "--fail-on info")),
        ("--select TOT007", ["corosync.conf"]),
        ("--target corosync=3.1", ["corosync.conf"]),
        ("--target pacemaker=2.1", ["cluster.crm"]),
        ("--target debian12", [*TEXTS]),
    ],
)
def test_info_findings_are_fixed_on_request(cli, write, options, changed):
    write(TEXTS)
    cli(f"check --fix {options} {' '.join(TEXTS)}")
    assert [name for name in TEXTS if Path(name).read_text() != TEXTS[name]] == changed


def test_an_error_is_fixed_alone_and_named(cli, write):
    write({"corosync.conf": BROKEN})
    fix, summary = cli("check --fix corosync.conf").err.splitlines()
    assert Path("corosync.conf").read_text() == CONF
    assert fix.startswith("corosync.conf: COR006: fixed: ")
    assert summary.startswith("changed 1 file")


def test_the_report_names_the_option_that_fixes_its_info_findings(cli, write):
    write(TEXTS)
    assert "can be fixed with --fix -v" in cli("check -v cluster.crm").out


def test_a_fix_that_is_held_back_is_named_once(cli, write):
    write({"corosync.conf": (FIXTURES / "fixes" / "long-comment.conf").read_text()})
    notes = cli("check --fix -v corosync.conf").err
    assert notes.count("NET002") == 1
    assert "no lines are removed" in notes


def test_a_refused_fix_is_not_offered_again(cli, write):
    setup = "pcs cluster setup web n1 n2 n3\npcs resource create a ocf:heartbeat:Dummy\n"
    fencing = "pcs stonith create f fence_xvm\n"
    write({"a.sh": f"{setup}{fencing}pcs property set no-quorum-policy=ingore\n"})
    assert "--unsafe-fixes" in cli("check a.sh").out
    done = cli("check --fix --unsafe-fixes a.sh")
    assert "PCM003: not fixed" in done.err
    assert "--unsafe-fixes" not in done.out
