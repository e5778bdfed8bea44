"""Reads the pasted output of `systemctl status`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.collect.probe.systemd.cluster_units import read_service
from hadoctor.collect.probe.systemd.unit_failures import UNMET_SETTING, lines_to_quote
from hadoctor.command import sh
from hadoctor.facts.node.daemon_status import Daemons
from hadoctor.facts.node.services import Service

_UNIT_HEADING = r"[ \t]{0,40}(?:[^\w\s]{1,3} |x )?([\w@:.-]{1,200})\.service(?: - .*| *$)"
_JOURNAL_LINE = (
    r" {0,40}(?:\w{2,5}\.? {1,2}\d\d?|\d{4}-\d\d-\d\d)[ T]\d\d:\d\d:\d\d\S{0,20} (\S+) \S+: "
)
_PROPERTIES = {
    "LoadState": r"Loaded: ([\w-]+)",
    "UnitFileState": r"Loaded: (?:loaded \([^;\n]{1,300}; |(?=masked))([\w-]+)",
    "ActiveState": r"Active: (\w+)",
    "SubState": r"Active: \w+ \(([\w-]+)\)",
    "Result": r"Active: .{0,60}\(Result: ([\w-]+)\)",
    "ExecMainStatus": r"(?:Main PID: \S+|Process: \S+ ExecStart=.{0,300}) \(code=exited, status=(\d{1,3})",
}
_UNMET_CONDITION = r"(?m)^ ?(?:Condition|Assert): start (?:condition|assertion) (?:failed|unmet)"
_KILLED = r"(?m)^Main PID: \S+ \(code=(?:killed|dumped), signal=(\w{1,10})"


def _read_systemctl_status(part: PastedPart) -> Iterator[PastedNodeData]:
    in_command = re.search(r"status (?:-\S+ )*(\w[\w@:-]*)|service (\S+) status", part.command)
    # The split gives the text before the first heading, and then each unit's name followed by its text.
    before, *sections = re.split(f"(?m)^{_UNIT_HEADING}", part.text)
    # If the first heading is cut off, the `Loaded:` line or the command names the unit.
    loaded = re.search(r"/([\w@:.-]{1,200})\.service;", before)
    first_unit = loaded[1] if loaded else (in_command[1] or in_command[2]) if in_command else ""
    for name, text in zip((first_unit, *sections[::2]), (before, *sections[1::2]), strict=True):
        logged = [match for line in text.splitlines() if (match := re.match(_JOURNAL_LINE, line))]
        for match in logged:
            yield PastedNodeData(match[1], log=f"{match.string.strip()}\n")
        unit = _parse_service(name, text, [match.string.strip() for match in logged])
        if name and unit.active_state:
            node = logged[0][1] if logged and not part.node else ""
            yield PastedNodeData(node, facts={Daemons: Daemons(units=(unit,))})


def _parse_service(name: str, text: str, logged: list[str]) -> Service:
    """Parses the status of one unit. `logged` has the journal lines that are printed below it."""
    text = "\n".join(" ".join(line.split()) for line in text.splitlines())
    matches = {key: re.search(f"(?m)^{pattern}", text) for key, pattern in _PROPERTIES.items()}
    unit = read_service(name, {key: match[1] for key, match in matches.items() if match})
    service_lines = [line for line in logged if " systemd[" not in line]
    return unit._replace(
        origin=sh("systemctl status -- {}", name),
        unmet_condition=re.search(_UNMET_CONDITION, text) is not None,
        unmet_setting=unmet[1] if (unmet := UNMET_SETTING.search(text)) else "",
        signal=killed[1] if unit.result and (killed := re.search(_KILLED, text)) else "",
        # Pacemaker exits with 100 after a fatal error, which systemd takes for a success.
        last_lines=lines_to_quote(service_lines) if unit.result or unit.exited_fatally else (),
    )


SYSTEMD_READERS = (
    Reader(
        "systemctl status",
        first_line_pattern=rf"{_UNIT_HEADING}|\s{{0,40}}Loaded: (?:loaded|masked|bad-setting) \(",
        later_line_pattern=(
            r"\s{0,40}(?:(?:Loaded|Active|Docs|Process|Main PID|Tasks|Memory|Mem peak|CPU|CGroup|Drop-In"
            r"|Condition|Status|Invocation|Duration|TriggeredBy|Cntrl PID|Control|IO|IP): |man:|https?://\S+$"
            rf"|[├└│]|[|`]-|Condition\w+=|Hint: Some lines|Warning: )|{_JOURNAL_LINE}"
        ),
        read=_read_systemctl_status,
        command_pattern=r"systemctl (?:-\S+ ){0,4}status\b|service \S+ status",
    ),
)
