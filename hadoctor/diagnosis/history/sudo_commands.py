"""Reads from the logs which commands people ran with sudo."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.merged_events import merge_events
from hadoctor.facts.logs.events import NodeLog
from hadoctor.facts.logs.incidents import Line, Step


class SudoCommand(NamedTuple):
    """A command that a person ran with sudo."""

    time: float
    node: str
    user: str
    text: str
    """The command line, without the directory of the program and without passwords."""
    tool: str
    """The name of the program."""
    line: Line

    @property
    def words(self) -> list[str]:
        return self.text.replace("=", " ").split()

    def step(self) -> Step:
        text = f"{self.user} ran: {self.text}"
        return Step(self.time, self.node, "command", text, (self.line,), shows_cause=True)


def sudo_commands(logs: Sequence[NodeLog]) -> list[SudoCommand]:
    """Returns the commands that were run with sudo, in order of time."""
    parsed = []
    for event in merge_events(logs, {"sudo"}):
        path, blank, arguments = event.get("command").partition(" ")
        tool = path.rpartition("/")[2]
        text = tool + blank + arguments
        parsed.append(
            SudoCommand(
                time=event.time,
                node=event.node,
                user=event.get("user"),
                text=text,
                tool=tool,
                line=event.line,
            )
        )
    return parsed
