"""The state of units: `systemctl status`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.facts.node.daemons import Daemons
from hadoctor.facts.node.services import Service
from hadoctor.pasted.part import Answers, Part, Reader
from hadoctor.probe.services import read_service
from hadoctor.probe.unit_failure import telling

_HEAD = r"[ \t]{0,40}(?:[^\w\s]{1,3} |x )?([\w@:.-]{1,200})\.service(?: - .*| *$)"
_LOG = r" {0,40}(?:\w{2,5}\.? {1,2}\d\d?|\d{4}-\d\d-\d\d)[ T]\d\d:\d\d:\d\d\S{0,20} (\S+) \S+: "
_PROPERTIES = {
    "LoadState": r"Loaded: ([\w-]+)",
    "UnitFileState": r"Loaded: (?:loaded \([^;\n]{1,300}; |(?=masked))([\w-]+)",
    "ActiveState": r"Active: (\w+)",
    "SubState": r"Active: \w+ \(([\w-]+)\)",
    "Result": r"Active: .{0,60}\(Result: ([\w-]+)\)",
    "ExecMainStatus": r"(?:Main PID: \d+|Process: \d+ ExecStart=.{0,300}) \(code=exited, status=(\d{1,3})",
}
_UNMET = r"(?m)^ ?Condition: start condition (?:failed|unmet)"


def _status(part: Part) -> Iterator[Answers]:
    typed = re.search(r"status (?:-\S+ )*(\w[\w@:-]*)|service (\S+) status", part.command)
    before, *rest = re.split(f"(?m)^{_HEAD}", part.text)
    loaded = re.search(r"/([\w@:.-]{1,200})\.service;", before)
    first = loaded[1] if loaded else (typed[1] or typed[2]) if typed else ""
    for name, text in zip((first, *rest[::2]), (before, *rest[1::2]), strict=True):
        logged = [found for line in text.splitlines() if (found := re.match(_LOG, line))]
        for found in logged:
            yield Answers(found[1], log=f"{found.string.strip()}\n")
        unit = _service(name, text, [found.string.strip() for found in logged])
        if name and unit.active:
            node = logged[0][1] if logged and not part.node else ""
            yield Answers(node, facts={Daemons: Daemons(units=(unit,))})


def _service(name: str, text: str, logged: list[str]) -> Service:
    text = "\n".join(" ".join(line.split()) for line in text.splitlines())
    found = {key: re.search(f"(?m)^{pattern}", text) for key, pattern in _PROPERTIES.items()}
    unit = read_service(name, {key: one[1] for key, one in found.items() if one})
    own = [line for line in logged if " systemd[" not in line]
    return unit._replace(
        origin=sh("systemctl status -- {}", name),
        unmet_condition=re.search(_UNMET, text) is not None,
        last_lines=telling(own) if unit.result or unit.gave_up else (),
    )


READERS = (
    Reader(
        "systemctl status",
        rf"{_HEAD}|\s{{0,40}}Loaded: (?:loaded|masked|bad-setting) \(",
        r"\s{0,40}(?:(?:Loaded|Active|Docs|Process|Main PID|Tasks|Memory|Mem peak|CPU|CGroup|Drop-In"
        r"|Condition|Status|Invocation|Duration|TriggeredBy|Cntrl PID|Control|IO|IP): |man:|https?://\S+$"
        rf"|[├└│]|[|`]-|Condition\w+=|Hint: Some lines|Warning: )|{_LOG}",
        _status,
        r"systemctl (?:-\S+ ){0,4}status\b|service \S+ status",
    ),
)
