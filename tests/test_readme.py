"""The README gets a new user started, and `make demo` begins the tour. tests/docs types their commands."""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from hadoctor.scheduler import simulate
from tests.cli.here import hadoctor
from tests.docs.pages import ROOT, TOUR, Command, blocks, shows, tokens
from tests.docs.readme import CUT_OFF, REPAIR_COMMAND, REPAIR_OUTPUT
from tests.packages.built import origin
from tests.packages.namespace import OVERLAYS, isolated
from tests.required import require

__all__ = ["origin"]

SHOWN = {
    one.text: one.shown
    for block in blocks(TOUR)
    if block.kind == "transcript"
    for one in block.commands
}
WITHOUT_SCHEDULER = {
    "hadoctor diagnose before/": "…CLU011 '/etc/nginx/nginx.conf' differs between n1 and n2…",
    "hadoctor why nginx facts/": """
        services: nginx is down; nginx-ip is running on n2
        'nginx' is stopped…
        the start of 'nginx' failed on n2 (it logged "unknown directive "worker_conections" in …")
        no simulation was run, so reasons may be missing: crm_simulate … is not installed
        …unknown directive "worker_conections" in /etc/nginx/nginx.conf:8…
        next: hadoctor diagnose facts/
    """,
}
CHECK, HOOK, *QUESTIONS = SHOWN
BLOCKS = sorted(blocks("README.md"))
COMMANDS = [command for block in BLOCKS for command in block.commands]


def starting_with(*beginnings: str) -> list[Command]:
    return [command for command in COMMANDS if command.text.startswith(beginnings)]


(CLONE,) = (command.text for command in starting_with("git clone"))
INSTALL = [command.text for command in starting_with("sudo python3", "sudo ln")]
(FIRST_COMMIT,) = starting_with("git commit")
FIRST_CHECK, TRIAL_OF_HOOK = (command.text for command in starting_with("hadoctor check"))
HOOK_SETTINGS = next(token.content for token in tokens("docs/check.md") if token.info == "yaml")
HOME = "/var/reader"
NEW_USER = f"""
# An overlay hides the files that a container mounts into /etc, and pip needs these two.
cp /etc/hosts /etc/resolv.conf .
{OVERLAYS}
cp --remove-destination hosts resolv.conf /etc
mount -t tmpfs -o mode=755 none /run
mount -t tmpfs none /dev/shm
rm -rf /opt/hadoctor /usr/bin/hadoctor /usr/local/bin/hadoctor /etc/corosync /var/lib/pacemaker
useradd --user-group --create-home --home-dir {HOME} reader
useradd --user-group --create-home --home-dir /var/colleague colleague
echo 'reader ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/reader
echo 'Defaults env_keep += "PIP_* *_proxy *_PROXY"' >>/etc/sudoers.d/reader
git clone --quiet --bare {{origin}} {HOME}/origin.git
cp -r clusters {HOME}
chown -R reader: {HOME}
chmod 700 {HOME}
# The link of 0.8's README, which the install must replace.
ln -s {HOME}/hadoctor/.venv/bin/hadoctor /usr/bin/
"""
"""Gives a machine without hadoctor or a cluster two accounts.

One has sudo, a repository to clone, and cluster files."""


def test_the_first_screen_gets_a_new_user_running() -> None:
    first = [command.text for block in BLOCKS if block.line <= 30 for command in block.commands]
    assert first == [CLONE, "make demo", "make test", ". .venv/bin/activate", FIRST_CHECK]
    assert CUT_OFF.command == "sudo hadoctor diagnose --fix"


def in_a_new_shell(*lines: str, account: str = "reader") -> str:
    """Returns the command by which root lets an account type these lines, with no environment active."""
    # The rest of the environment stays, as it may say where pip finds packages.
    unset = "-u VIRTUAL_ENV -u PYTHONPATH -u PIP_COMPILE -u PYTHONDONTWRITEBYTECODE"
    environment = f"env {unset} HOME=/var/{account}"
    user = f"setpriv --reuid {account} --regid {account} --init-groups"
    script = shlex.quote("\n".join(("cd", *lines)))
    return f"{user} {environment} PATH=/usr/local/bin:/usr/bin:/bin bash -exc {script} 2>&1"


@pytest.mark.real
def test_a_new_user_types_the_first_screen(origin: Path, tmp_path: Path) -> None:
    require(None if shutil.which("sudo") else "needs sudo")
    files = tmp_path / "clusters"
    files.mkdir()
    for name in ("corosync.conf", "cluster.crm", "scripts/web.sh"):
        shutil.copy(ROOT / "fixtures/demo" / name, files)
    (files / ".pre-commit-config.yaml").write_text(HOOK_SETTINGS)
    commit = "git -c user.name=x -c user.email=x@example.org commit --message x"
    steps = {
        "install": in_a_new_shell(CLONE.replace("URL", "origin.git"), *INSTALL),
        "check": in_a_new_shell("cd hadoctor", FIRST_CHECK),
        "upgrade": in_a_new_shell(
            "cd hadoctor",
            """sed -i 's/^__version__ = .*/__version__ = "99.0"/' hadoctor/__init__.py""",
            *INSTALL,
        ),
        "removal": in_a_new_shell("find . -user root >roots", "rm -rf hadoctor"),
        "pre-commit": in_a_new_shell(
            "python3 -m venv tools && tools/bin/pip install pre-commit",
            "cd clusters && git init && ../tools/bin/pre-commit install",
        ),
        "colleague": in_a_new_shell("hadoctor --version", account="colleague"),
        "sound": in_a_new_shell("cd clusters", "git add .pre-commit-config.yaml", commit),
        "typo": in_a_new_shell("cd clusters", "git add web.sh", commit),
        "faulty": in_a_new_shell("cd clusters", "git add --all", commit),
        "hook": in_a_new_shell("cd clusters", TRIAL_OF_HOOK),
        # It must not see the processes or the network of a cluster on this machine.
        "repair": f"unshare --net --pid --fork --mount-proc {in_a_new_shell(CUT_OFF.command)}",
        "root": f"cat {HOME}/roots; find {HOME} -user root",
        "writable": "find -L /usr/bin/hadoctor /opt/hadoctor ! -user root -o -perm /022",
    }
    typed = (
        f'({line}) </dev/null >{name} || echo "exit code $?" >>{name}'
        for name, line in steps.items()
    )
    isolated("\n".join((NEW_USER.format(origin=origin), *typed)), tmp_path, has_network=True)
    printed = {name: (tmp_path / name).read_text() for name in steps}

    for name in ("install", "upgrade", "removal", "pre-commit"):
        assert "exit code" not in printed[name], printed[name]
    assert printed["colleague"].endswith("hadoctor 99.0\n"), printed["colleague"]
    assert printed["writable"] == ""
    assert shows("…hadoctor…Passed…1 file changed…", printed["sound"]), printed["sound"]
    assert shows(f"…{FIRST_COMMIT.shown}exit code 1", printed["typo"]), printed["typo"]
    assert shows("…the commit…exit code 1", printed["faulty"]), printed["faulty"]
    assert "two-nodes.conf:20" in printed["check"], printed["check"]
    for name in ("faulty", "hook"):
        assert "corosync.conf:" in printed[name], printed[name]
    assert "there is no corosync.conf" in printed["repair"], printed["repair"]
    # Root's bytecode in the clone would make `make test` fail, and the user could not delete it.
    assert printed["root"] == ""


def test_the_first_command_works_in_the_clone() -> None:
    done = hadoctor(*FIRST_CHECK.split()[1:], cwd=ROOT)
    assert done.returncode == 1, done.stdout
    assert "1 warning in 1 file" in done.stdout


@pytest.mark.parametrize("page", ["CHANGELOG.md", "docs/install.md"])
def test_other_pages_have_the_same_install(page: str) -> None:
    assert "\n".join(INSTALL) in (ROOT / page).read_text()


def demo(**environment: str) -> str:
    """Runs it with the programs of this run, as `make test` has installed them by the same recipe."""
    programs = Path(sys.executable).parent
    make = ["make", "-s", "demo", f"BIN={programs}", f"--assume-old={programs}/hadoctor"]
    done = subprocess.run(
        make, cwd=ROOT, env=os.environ | environment, capture_output=True, text=True
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.real
def test_the_demo() -> None:
    printed = demo()
    uses = [f"$ {CHECK}", SHOWN[CHECK], f"$ {HOOK}", SHOWN[HOOK], "recorded"]
    uses += [f"{REPAIR_COMMAND}\n{REPAIR_OUTPUT}"]
    questions = [line for line in QUESTIONS if "before/" not in line]
    assert shows("…".join(["", *uses, *questions, ""]), printed), printed
    assert len(printed.splitlines()) <= 65


@pytest.mark.real
def test_the_demo_without_a_git_repository(tmp_path: Path) -> None:
    printed = demo(GIT_DIR=str(tmp_path))
    assert shows("…needs a git repository…unknown parameter 'cidr_netmsk'…", printed), printed


@pytest.mark.parametrize("line", [CHECK, *QUESTIONS])
def test_without_pacemaker(line: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    done = hadoctor(*line.split()[1:], cwd=ROOT / "fixtures" / "demo")
    assert done.returncode in (0, 1), done.stderr
    assert shows((SHOWN | WITHOUT_SCHEDULER)[line], done.stdout), done.stdout
