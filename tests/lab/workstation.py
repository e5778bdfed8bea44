"""Types the manual's commands on a terminal of the production site's workstation."""

from __future__ import annotations

import pexpect

from tests.docs.pages import blocks

from .cluster import Cluster
from .inside import ENVIRONMENT, Result
from .polling import until
from .production import PASSWORD
from .terminal import LIMIT, check_dialogue, rows_of

_ANSIBLE_PAUSE = "Type yes to apply this plan:"
_BACKSPACE, _CLEAR_LINE = "\x7f", "\x1b[K"
_ANSWERS = {
    r"\[y/N\] ": "y",
    r"type its name \(lab\): ": "lab",
    r"Password for sudo on the nodes: |\[sudo\] password for \w+: |BECOME password: ": PASSWORD,
    _ANSIBLE_PAUSE: "yes",
}


def commands_of(page: str, words: str) -> list[str]:
    """Returns the commands of the page's first block that has these words."""
    for block in blocks(f"docs/{page}"):
        commands = [command.text for command in block.commands]
        if any(words in command for command in commands):
            return commands
    raise LookupError(f"{page} has no command with {words!r}")


def _wait_until_ansible_reads(shell: pexpect.spawn) -> None:
    """After its prompt, Ansible discards what has been typed. Once it reads, it answers a backspace."""

    def clears_line() -> bool:
        shell.send(_BACKSPACE)
        return shell.expect_exact([_CLEAR_LINE, pexpect.TIMEOUT], timeout=0.2) == 0

    assert until(clears_line, bool)


def type_in(cluster: Cluster, command: str) -> Result:
    """Runs a command in the home folder. The user agrees to everything, and knows sudo's password."""
    program, *words = [*cluster.desk.enter(), "bash", "-c", f"cd; {command}"]
    answers = list(_ANSWERS.values())
    sent = ""
    with pexpect.spawn(program, words, env=ENVIRONMENT, encoding="utf-8", timeout=LIMIT) as shell:
        while (prompt := shell.expect([*_ANSWERS, pexpect.EOF])) < len(answers):
            sent += shell.before + shell.after
            if shell.after == _ANSIBLE_PAUSE:
                _wait_until_ansible_reads(shell)
            shell.send(f"{answers[prompt]}\r")
        sent += shell.before
        screen = "\n".join(rows_of(sent))
        code = shell.wait()
    print(f"desk$ {command}\n{screen}[exit code {code}]", flush=True)
    assert PASSWORD not in screen
    check_dialogue(sent)
    return Result(code, screen, "")
