"""Completion in the real shells, and the man page in a real formatter."""

import os
import re
import shutil
import subprocess
import sys

import pexpect
import pytest

from hadoctor.cli import COMMANDS
from hadoctor.cli.help_guides import GUIDES
from tests.required import require
from tests.stacks.stack import CHECKOUT

pytestmark = pytest.mark.real

COMPLETED = {
    "diag": "diagnose",
    "check --fail-o": "check --fail-on",
    "check --format sar": "check --format sarif",
    "check --format=sar": "check --format=sarif",
    "check --select TOT001,cor006": "check --select TOT001,COR006",
    "check --fix only": "check --fix only.conf",
    "--vers": "--version",
    "diagnose --prob": "diagnose --probe",
    "diagnose --compa": "diagnose --compare",
    "diagnose --fix-cl": "diagnose --fix-cluster",
    "hist": "history",
    "history --sin": "history --since",
    "why web --not-o": "why web --not-on",
    "why web only": "why web only.conf",
    "plan only.conf --load rep": "plan only.conf --load replace",
    **{f"{name} --hel": f"{name} --help" for name in COMMANDS},
    "explain totem.token_coe": "explain totem.token_coefficient",
    "explain ocf:heartbeat:Filesy": "explain ocf:heartbeat:Filesystem",
}
SHELLS = {
    "bash --norc": "source {}/bash-completion/completions/hadoctor",
    "zsh -f": "fpath=({}/zsh/vendor-completions $fpath); autoload compinit; compinit -uD",
    "fish --no-config": "source {}/fish/vendor_completions.d/hadoctor.fish",
}


def need(program):
    require(None if shutil.which(program) else f"{program} is not installed")


@pytest.fixture(scope="module")
def share(dist, tmp_path_factory):
    need("dpkg-deb")
    root = tmp_path_factory.mktemp("unpacked")
    subprocess.run(["dpkg-deb", "-x", *dist.glob("*.deb"), root], check=True)
    return root / "usr/share"


@pytest.mark.parametrize("shell", SHELLS)
def test_tab(shell, share, tmp_path):
    need(shell.split()[0])
    (tmp_path / "only.conf").touch()
    (tmp_path / "hadoctor").write_text('#!/bin/sh\necho "<<$*>>"\n')
    (tmp_path / "hadoctor").chmod(0o755)
    env = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "HOME": str(tmp_path), "TERM": "xterm"}
    with pexpect.spawn(shell, cwd=tmp_path, env=env, encoding="utf-8", timeout=60) as terminal:
        terminal.sendline(SHELLS[shell].format(share))
        for typed, completed in COMPLETED.items():
            terminal.sendline(f"hadoctor {typed}\t")
            terminal.expect("<<(.*?)>>")
            assert terminal.match[1].removesuffix("=") == completed, terminal.before


def test_man_page(share):
    need("mandoc")
    command = ["mandoc", "-Tascii", "-Wwarning", share / "man/man1/hadoctor.1.gz"]
    text = re.sub(".\b", "", subprocess.check_output(command, text=True))
    assert "--select CODES" in text
    assert "No findings" in text
    pages = dict(re.findall(r"(?ms)^   hadoctor (\w+) \[OPTIONS\](.*?)(?=^ {0,3}\S)", text))
    assert list(pages) == list(COMMANDS)
    for name, page in {"": text.partition("\nCOMMANDS")[0], **pages}.items():
        groups, examples = GUIDES[name]
        for words in (*groups, *" ".join(groups.values()).split(), *examples.values()):
            assert words in " ".join(page.split()), name


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_install_completion(shell, tmp_path):
    """A new shell completes the words. tests/cli/test_help.py asks the same without a shell."""
    need(shell)
    path = f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}"
    env = {"PATH": path, "HOME": str(tmp_path), "TERM": "xterm", "PYTHONPATH": str(CHECKOUT)}
    # hadoctor looks at its parent, so the shell must not replace itself.
    subprocess.run([shell, "-c", "hadoctor --install-completion && true"], env=env, check=True)
    with pexpect.spawn(shell, cwd=tmp_path, env=env, encoding="utf-8", timeout=60) as terminal:
        terminal.sendline(
            "hadoctor --version \t"
        )  # In zsh, the first Tab only loads typer's script.
        for typed, added in {
            "hist": "ory",
            "diagnose --fix-cl": "uster",
            "plan --ag": "ainst",
        }.items():
            # Ctrl-A goes to the start of the line.
            terminal.sendline(f"hadoctor {typed}\t\x01printf '<%s>' ")
            terminal.expect(f"<{typed.split()[-1]}{added}>")
