"""Recognises the prompts and typed commands in a pasted text."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

from hadoctor.syntax.shell import PROMPT

_HOST = re.compile(r"@(\w[\w.-]*)|^\[?(\w[\w.-]*)(?::[~/]| [~/])")
"""The host in a prompt such as `root@node1`, `node1:~` or `[node1 ~]`."""
_CRM_PROMPT = re.compile(r"crm\(\w+(?:/([\w.-]+))?\)([\w ]{0,40})# ?")
_WRAPPER = re.compile(r"(?:sudo(?: -\w+)* +)?(?:/(?:usr/)?s?bin/)?")
"""What may precede the name of a command: sudo and the folder of the program."""
_COMMAND = re.compile(
    r"(?:pcs|crm|pvecm|ha-manager|systemctl|journalctl|drbdadm|ip|sbd) +-{0,2}[a-z]"
    r"|(?:crm_|corosync-|cibadmin|stonith_admin)[\w-]*(?: -|\Z)|(?:cat|less|more|tail|head|grep) .*/"
)
_SENTENCE = re.compile(
    r"(?i) (?:is|are|says|shows|gives|the|on|of|output|returns|reports)(?![\w=-])|\.\Z"
)
"""Words and endings that show that a line talks about a command, as in `pcs status shows this`."""


class Prompt(NamedTuple):
    """The host and the command on a line with a shell prompt."""

    node: str
    command: str


def parse_prompt(line: str, is_known: Callable[[str], object]) -> Prompt | None:
    """Parses a line with a prompt, or with only a command. `is_known` tells whether a reader knows a
    command."""
    line = line.lstrip()
    if level := _CRM_PROMPT.match(line):
        return Prompt(level[1] or "", " ".join(f"crm {level[2]} {line[level.end() :]}".split()))
    match = PROMPT.match(line) or re.match(r"(?:[\w.-]{1,80} (?:[~/][\w./-]* )?)?[#$] ?", line)
    prompt_text = match[0] if match else ""
    host = _HOST.search(prompt_text)
    command_line = line[len(prompt_text) :].strip()
    wrapper = _WRAPPER.match(command_line)
    command = command_line[wrapper.end() if wrapper else 0 :]
    # A mail address in angle brackets also ends like a prompt.
    if host and not re.search(r"@[\w.-]+>", prompt_text):
        return Prompt(host[1] or host[2], command)
    command = command.strip("`:")
    if not (_COMMAND.match(command) or is_known(command)) or _SENTENCE.search(command):
        return None
    # Output has labels that are named like commands, as in `sbd: active/enabled`.
    if not prompt_text and re.match(r"\S+:|[^\s=]+=", command):
        return None
    # In a prompt such as `node1#`, the word is the host, unless it names the shell or the user.
    name = re.match(r"([A-Za-z][\w.-]*) ?# ?\Z", prompt_text)
    return Prompt(name[1] if name and not re.match("(?:ba)?sh|root", prompt_text) else "", command)
