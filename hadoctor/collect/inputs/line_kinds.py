"""Tells the kinds of lines in a text before any reader has seen it: log lines, prompts, and others that stand
for themselves."""

from __future__ import annotations

import re

from hadoctor.collect.inputs.terminal_marks import SHELL_PROMPT
from hadoctor.facts.logs.timestamps import MONTH

TIME = (
    rf"(?:(?:{MONTH})\.? {{1,5}}\d\d? |(?:[A-Z][a-z]{{2}} )?2\d{{3}}[-/]\d\d[-/]\d\d[ T_])"
    r"\d\d:\d\d:\d\d(?! 2\d{3}\b|$)|[12]\d{9}\.\d{6} "
)
"""The time with which a log line begins. A time with a year after it is part of a message."""
LOG_LINE = re.compile(rf"(?:[\w.-]{{1,40}}\([\w.:-]{{1,200}}\)\[\d+\]:\s+)?(?:{TIME})")
"""The beginning of a log line. Older agents write their name before the time."""
OWN_LINE = re.compile(
    rf"{SHELL_PROMPT}|\s*$| {{16}}|-- |░░|```|~~~|\{{(?:code|noformat)|\[/?(?i:code)|#|\$ |\.\.\.$|\[\.\.\."
    r"|[A-Z][A-Za-z ]{3,40}:$|\[ *\d+\.\d{6}\] |[\w.-]{1,80} ?# |[\w.]{1,40} ?\{$|\}$"
    r"|(?:sudo )?(?:pcs|crm) [a-z]"
)
"""A line that is never the rest of a wrapped one: a prompt, a command, a comment, a blank line, a further
line of a message in the journal, a remark of journalctl, markup, a gap, a heading, a line of dmesg, or a
brace."""
