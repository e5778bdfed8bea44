"""Recognises what a terminal session leaves in a text: prompts, and the marks of a pager."""

from __future__ import annotations

import re

SHELL_PROMPT = (
    r"(?m)^(?:\[[\w.-]+@[^\]\n]{1,80}\] ?[$#]|[\w.-]+@[\w.-]+(?:[: ][~/][^\s$#]*)? ?[$#%>]"
    r"|[\w.-]+:[~/][^\s$#]* ?[$#]|(?:ba)?sh-[\d.]+[$#]|PS [A-Z]:[^>\n]*>|\$)(?: [^\r\n]*|(?=\r?$))"
)
PARALLEL_SHELL = re.compile(r"\b(?:pdsh|clush)(?: -[wgxl] ?\S+| -\S+)* +['\"]?(?:sudo )?([^'\"]*)")
"""A command that runs on several hosts. Group 1 is what they run."""
WRAP_WIDTHS = range(40, 301)
"""The widths of terminals and mails. A longer limit is that of a logger, which cuts only rare lines."""


def has_pager_mark(line: str) -> bool:
    """Returns whether a line ends in a '>' that is not part of a tag, an arrow or a prompt."""
    return (
        line.endswith(">")
        and len(line) in WRAP_WIDTHS
        and line.count(" ") > 2
        and line[-2] not in "-=/\"'>?"
        and line.rfind("<") <= line.rfind(">", 0, -1)
    )
