"""A hook that stops for findings that may be older than the commit shows how to record them."""

import re
import subprocess

import pytest

from hadoctor.collect.inputs import folder_search
from hadoctor.diagnosis import check

MISTAKE = "#!/bin/sh\npcs resource creat a ocf:heartbeat:Dummy\n"
ADVICE = "#!/bin/sh\npcs property set stonith-enabled=false\n"
WRITE = "hadoctor check --write-baseline hadoctor-baseline.json --pre-commit"
SETTING = 'baseline = "hadoctor-baseline.json"'


@pytest.fixture
def _new_files_are_staged(monkeypatch):
    def untouched(paths):
        return frozenset(path for path in paths if "new" not in path)

    monkeypatch.setattr(folder_search, "tracked_files", folder_search.walk)
    monkeypatch.setattr(check, "untouched_by_commit", untouched)
    # The commit adds lines to new.sh, and all of newly-added.sh.
    committed = {"./new.sh": frozenset({b"#!/bin/sh"})}
    monkeypatch.setattr(check, "committed_lines", committed.get)


def printed_command(out):
    (command,) = re.findall(r"(?m)^ +(hadoctor check --write-baseline .*)$", out)
    return command


@pytest.mark.usefixtures("_new_files_are_staged")
class TestWithoutGit:
    @pytest.mark.parametrize(
        ("options", "repeated"),
        [
            ("", ""),
            ("-v", ""),
            ("--count all --target pcs=0.11", " --target pcs=0.11 --count all"),
            ("site", " site"),
        ],
    )
    def test_the_printed_steps_let_the_commit_pass(self, cli, write, options, repeated):
        write({"site/old.sh": MISTAKE, "site/off.sh": ADVICE})
        done = cli(f"check --pre-commit {options}")
        assert done.code == 1
        assert printed_command(done.out) == WRITE + repeated
        assert SETTING in done.out
        assert done.out.endswith(" the commit\n")
        assert cli(printed_command(done.out).removeprefix("hadoctor ")).code == 0
        write({"hadoctor.toml": f"{SETTING}\n"})
        assert cli(f"check --pre-commit {options}").code == 0

    def test_advice_in_the_commit_does_not_hide_the_steps(self, cli, write):
        write({"a/old.sh": MISTAKE, "b/new.sh": ADVICE})
        assert printed_command(cli("check --pre-commit").out) == WRITE

    @pytest.mark.parametrize(
        "files", [{"newly-added.sh": MISTAKE}, {"new.sh": MISTAKE, "old.sh": MISTAKE}]
    )
    def test_inherited_findings_get_the_steps_until_there_is_a_baseline(self, cli, write, files):
        write(files)
        assert printed_command(cli("check --pre-commit").out) == WRITE
        cli(WRITE.removeprefix("hadoctor "))
        write({"hadoctor.toml": f"{SETTING}\n", "newer.sh": MISTAKE.replace(" a ", " b ")})
        done = cli("check --pre-commit")
        assert (done.code, "--write-baseline" in done.out) == (1, False)

    def test_an_unreadable_file_does_not_hide_the_steps(self, cli, write):
        write({"old.sh": MISTAKE, "cib.xml": ""})
        done = cli("check --pre-commit")
        assert (printed_command(done.out), 'exclude = ["cib.xml"]' in done.err) == (WRITE, True)
        refused = cli(WRITE.removeprefix("hadoctor ")).err
        assert ("not written" in refused, "exclude = " in refused) == (True, True)

    def test_the_steps_name_the_settings_file_in_use(self, cli, write):
        write({"old.sh": MISTAKE, "pyproject.toml": "[tool.hadoctor]\n"})
        assert "below [tool.hadoctor] in pyproject.toml" in cli("check --pre-commit").out

    def test_a_new_baseline_comes_with_the_line_for_the_settings(self, cli, write, monkeypatch):
        root = write({"site/old.sh": MISTAKE, "hadoctor.toml": ""})
        monkeypatch.chdir(root / "site")
        line = 'baseline = "site/known.json"\n'
        assert cli("check . --write-baseline known.json").err.endswith(
            f"../hadoctor.toml:\n  {line}"
        )
        write({"hadoctor.toml": line})
        assert cli("check .").code == 0
        assert "to use" not in cli("check . --write-baseline known.json").err
        assert "change baseline in" in cli("check . --write-baseline other.json").err
        assert "--baseline b.json" in cli("check . --write-baseline b.json --no-config").err

    @pytest.mark.parametrize("files", [{"new.sh": MISTAKE}, {"old.sh": ADVICE}])
    def test_a_new_mistake_or_a_commit_that_passes_gets_no_steps(self, cli, write, files):
        write(files)
        assert "baseline" not in cli("check --pre-commit").out

    def test_a_new_line_that_breaks_an_old_one_gets_no_steps(self, cli, write, monkeypatch):
        old = "node 1: n1\nnode 2: n2\nproperty stonith-enabled=true\n"
        device = "primitive f stonith:fence_xvm params pcmk_host_list=n1 op monitor interval=60s\n"
        monkeypatch.setattr(check, "committed_lines", lambda _: set(old.encode().splitlines()))
        write({"new.crm": old + device})
        out = cli("check --pre-commit").out
        assert "new.crm:2:9: error FEN009" in out
        assert "baseline" not in out

    def test_an_existing_baseline_is_written_again(self, cli, write):
        write({"off.sh": ADVICE})
        cli("check --pre-commit --write-baseline known.json")
        write({"old.sh": MISTAKE, "hadoctor.toml": 'baseline = "known.json"\n'})
        out = cli("check --pre-commit").out
        assert printed_command(out).endswith("known.json --pre-commit")
        assert "hadoctor.toml" not in out

    def test_a_first_run_without_a_commit(self, cli, write, monkeypatch):
        monkeypatch.setattr(check, "untouched_by_commit", lambda paths: None)
        write({"site/old.sh": MISTAKE})
        out = cli("check --pre-commit").out
        assert "would block every commit" in out
        assert "baseline" not in cli("check --pre-commit site").out
        cli(printed_command(out).removeprefix("hadoctor "))
        write({"hadoctor.toml": f"{SETTING}\n", "later.sh": MISTAKE.replace(" a ", " b ")})
        later = cli("check --pre-commit")
        assert later.code == 1
        assert "--write-baseline" not in later.out

    def test_a_hook_without_settings_needs_the_option(self, cli, write):
        write({"old.sh": MISTAKE})
        out = cli("check --pre-commit --no-config").out
        assert printed_command(out) == f"{WRITE} --no-config"
        assert "--baseline hadoctor-baseline.json" in out


def git(arguments):
    identity = "-c user.name=x -c user.email=x@example.org"
    subprocess.run(f"git {identity} {arguments}".split(), check=True, capture_output=True)


@pytest.mark.real
def test_only_a_mistake_on_a_changed_line_gets_no_steps(cli, write):
    write({"site/setup.sh": MISTAKE})
    git("init")
    git("add .")
    assert printed_command(cli("check --pre-commit").out) == WRITE
    git("commit -m inherited")
    write({"site/setup.sh": f"{MISTAKE}# a comment\n"})
    git("add .")
    assert printed_command(cli("check --pre-commit").out) == WRITE
    write({"site/setup.sh": MISTAKE.replace("creat", "craete")})
    git("add .")
    done = cli("check --pre-commit")
    assert (done.code, "baseline" in done.out) == (1, False)


@pytest.mark.real
def test_the_commit_that_adds_the_hook(cli, write):
    write({"old.sh": MISTAKE})
    for arguments in ("init", "add .", "commit -m old"):
        git(arguments)
    assert printed_command(cli("check --pre-commit").out) == WRITE
    write({".pre-commit-config.yaml": "repos: []\n"})
    git("add .")
    cli(printed_command(cli("check --pre-commit").out).removeprefix("hadoctor "))
    write({"hadoctor.toml": f"{SETTING}\n"})
    git("add .")
    assert cli("check --pre-commit").code == 0
