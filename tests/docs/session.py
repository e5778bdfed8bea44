"""Runs commands of the manual in a scratch folder; hadoctor runs in this process."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path
from shutil import copytree
from tempfile import mkdtemp

from tests.cli.here import hadoctor

from .examples import PASTED, provide
from .pages import Command, shows
from .words import Part, needs_cluster, parts

_HARMLESS = re.compile(
    r"(cat|cp|diff|echo|grep|head|install|ls|mkdir|mv|printf|rm|sed|tail|touch"
    r"|git (-c \S+ )*(add|commit|init|show|update-ref))\b|python3 -$"
)


class Session:
    def __init__(self, parent: Path) -> None:
        self.top = self.folder = Path(mkdtemp(dir=parent))

    def copy(self) -> Session:
        """With the same files, to try something without consequences."""
        other = Session(self.top.parent)
        copytree(self.top, other.top, dirs_exist_ok=True)
        return other

    def type(self, command: Command) -> None:
        """Fails unless the command works, and prints what the page shows."""
        assert not needs_cluster(command.text), "this must not run outside the lab"
        provide(f"{command.text} {command.stdin or ''}", self.top)
        stdin, screen = command.stdin, ""
        for part in parts(command.text):
            done = self._run(part, stdin)
            worked = done.returncode == 0 or (done.returncode == 1 and part.may_find)
            assert worked, f"exit code {done.returncode}: {done.stdout}{done.stderr}"
            stdin = done.stdout if part.then == "|" else None
            screen += done.stderr if part.then == "|" else done.stdout + done.stderr
        assert not command.shown or shows(command.shown, screen), f"it prints:\n{screen}"

    def _run(self, part: Part, stdin: str | None) -> subprocess.CompletedProcess[str]:
        if part.arguments is not None:
            return self._hadoctor(part, stdin)
        if part.words[0] == "cd":
            self.folder = (self.folder / part.words[1]).resolve(strict=True)
            assert self.folder.is_relative_to(self.top)
            return subprocess.CompletedProcess(part.words, 0, "", "")
        assert _HARMLESS.match(part.text), "mark the block, or add this to tests/docs/elsewhere.py"
        return subprocess.run(
            ["bash", "-c", part.text],
            input=stdin or "",
            cwd=self.folder,
            capture_output=True,
            text=True,
        )

    def _hadoctor(self, part: Part, stdin: str | None) -> subprocess.CompletedProcess[str]:
        files = {sign: self.folder / name for sign, name in part.redirections.items()}
        if stdin is None:
            stdin = files.get("<", PASTED).read_text() if "-" in part.arguments else ""
        done = hadoctor(*part.arguments, stdin=stdin, cwd=self.folder)
        if ">" in files:
            files[">"].write_text(done.stdout)
            done.stdout = ""
        return done
