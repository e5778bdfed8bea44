"""Finds the program that a command finally runs, behind wrappers such as sudo, ssh or a shell."""

from __future__ import annotations

import re
from collections.abc import Container, Sequence
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.inputs.embedded.shell_expansion import Argument

SHELL = "sh"
ASSIGNMENT = re.compile(r"([A-Za-z_]\w*)(\+|\[.{0,80}\])?=", re.ASCII)


class _Wrapper(NamedTuple):
    """The command-line syntax of a program that runs another one."""

    letters_with_value: str = ""
    """The short options that take a value."""
    operands: int = 0
    """The number of arguments between its options and the command."""
    shell: bool = False
    """Whether a shell reads the command again."""


_CONTAINER = _Wrapper("euw", 2)
"""The syntax of `docker exec` and the like. The two operands are `exec` and the container."""
_WRAPPERS = {
    **dict.fromkeys(("command", "exec", "nohup", "time", "setsid"), _Wrapper()),
    **dict.fromkeys(("docker", "podman", "lxc", "incus", "multipass"), _CONTAINER),
    "sudo": _Wrapper("CDghpRrTtUu"),
    "doas": _Wrapper("Cu"),
    "env": _Wrapper("Cu"),
    "nice": _Wrapper("n"),
    "timeout": _Wrapper("ks", 1),
    "chroot": _Wrapper("", 1),
    "sshpass": _Wrapper("dfpP"),
    "eval": _Wrapper(shell=True),
    "ssh": _Wrapper("BbcDEeFIiJLlmOoPpQRSWw", 1, shell=True),
    "pdsh": _Wrapper("fglRtuwx", shell=True),
    "clush": _Wrapper("fgltuwx", shell=True),
}
_SHELLS = ("sh", "bash", "dash", "ksh", "zsh", "su", "runuser", "vagrant")
_OWN_WRAPPER = (
    r"(?i)(?!.*(?:echo|print|log|say|msg|info|warn|err|die|dry|expect|assert|fail|not|undo))"
    r"(?:retry|[a-z]+[_-][\w-]+)"
)
"""The name of a site's own function or script, unless it suggests that the command is not simply run."""
_SHORT_WRAPPER = r"run[a-z]*|try"
"""Further names of a site's own function. Outside a script, they may begin a sentence."""
_PCS_BEGINNINGS = ("-f", "cluster", "constraint", "property", "resource", "stonith")
_LONG_WITH_VALUE = ("--user", "--group", "--env", "--workdir", "--signal", "--kill-after")
_PROGRAM_VARIABLE = re.compile(
    r"(?i)\$\{?_?(pcs|crm|sudo|ssh)(?:_?(?:bin|cmd|command|exe|exec|path))?(?::?[-=].*)?\}?"
    r"|(?:\$\(|`)(?:which|command -v|type -p) (pcs|crm)[)`]"
)
"""A word that stands for a program, such as `$PCS_BIN` or `$(which pcs)`."""


class Program(NamedTuple):
    """The program that a command runs. For SHELL, the arguments are its script; without any, it reads
    standard input."""

    name: str
    arguments: Sequence[Argument]
    word: Argument | None = None
    """The word that names the program."""


def final_program(words: Sequence[Argument], functions: Container[str] | None) -> Program:
    """Returns the program that a command finally runs, skipping wrappers such as sudo and ssh. `functions`
    are those that the script has defined; None if the text is not a script."""
    at, may_open_shell = 0, False
    while at < len(words):
        word, name = words[at], _program_name(words[at].text)
        at += 1
        if name in _SHELLS:
            return _shell_program(words[at:])
        if wrapper := _WRAPPERS.get(name):
            if wrapper is _CONTAINER and [word.text for word in words[at : at + 1]] != ["exec"]:
                return Program(name, words[at:], word)
            at, may_open_shell = _after_options(words, at, wrapper), name in ("sudo", "chroot")
            if wrapper.shell:
                return Program(SHELL, _remote_command(words[at:]))
        elif _is_own_wrapper(name, functions) and (skipped := _words_before_pcs(words[at:])) >= 0:
            at += skipped
        elif not ASSIGNMENT.match(word.text) and (word.is_fully_expanded or name in ("pcs", "crm")):
            return Program(name, words[at:], word)
        # Other words with an unknown value are skipped as possible wrappers. One such as `$ECHO` only
        # prints the command.
        elif (
            not word.is_fully_expanded
            and not ASSIGNMENT.match(word.text)
            and "echo" in name.lower()
        ):
            break
    # Without a command, sudo (with -i or -s) and chroot start a shell that reads standard input.
    return Program(SHELL if may_open_shell else "", ())


def _is_own_wrapper(name: str, functions: Container[str] | None) -> bool:
    # A script's own `run` or `try` is followed instead, as it may only print or allow a failure.
    is_from_other_file = functions is not None and name not in functions
    return bool(
        re.fullmatch(_OWN_WRAPPER, name)
        or (is_from_other_file and re.fullmatch(_SHORT_WRAPPER, name))
    )


def _words_before_pcs(words: Sequence[Argument]) -> int:
    """Returns how many words, such as a node's name, come before a pcs command; -1 if there is none."""
    for at, (word, following) in enumerate(pairwise(words[:5])):
        if word.text == "pcs" and following.text in _PCS_BEGINNINGS:
            return at
    return -1


def _program_name(text: str) -> str:
    match = _PROGRAM_VARIABLE.fullmatch(text)
    return (match[1] or match[2]).lower() if match else text.rpartition("/")[2]


def _after_options(words: Sequence[Argument], at: int, wrapper: _Wrapper) -> int:
    """Returns the index of the first word after the options and operands of a wrapper, which begin at
    `at`."""
    operands = wrapper.operands
    while at < len(words):
        text = words[at].text
        if text.startswith("--"):
            at += text in _LONG_WITH_VALUE
        elif text.startswith("-"):
            letters = [n for n, letter in enumerate(text) if letter in wrapper.letters_with_value]
            # The value is the next word only if the first letter that takes one ends this word: `-u root`,
            # but not `-uroot`.
            at += letters[:1] == [len(text) - 1]
        elif operands:
            operands -= 1
        else:
            break
        at += 1
    return at


def _remote_command(words: Sequence[Argument]) -> Sequence[Argument]:
    """Returns the words of the remote command. Skips words that may still be options or the host, as in
    `ssh $OPTIONS $HOST pcs …`."""
    for at, word in enumerate(words[:3]):
        if word.is_fully_expanded and not re.fullmatch(r"[\w.-]+@[\w.-]+", word.text):
            return words[at:] if re.match(r"\s*(?:sudo|pcs|crm)\b", word.text) else words
    return words


def _shell_program(words: Sequence[Argument]) -> Program:
    """Returns the program for a shell with these arguments. Its script is the word after `-c`, if any."""
    for at, word in enumerate(words):
        if re.fullmatch(r"-[a-z]*c|--command", word.text):
            return Program(SHELL, words[at + 1 : at + 2])
    return Program(SHELL, ())
