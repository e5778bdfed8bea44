"""The settings of SBD in /etc/sysconfig/sbd or /etc/default/sbd, as its service reads them.

systemd reads the file as the environment of sbd and of Pacemaker: lines NAME=value, with or without
quotes, of which the last one applies. Defaults are those of sbd(8).
"""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.source import Source, Span

WATCHDOG_TIMEOUT = 5_000
"""The default of SBD_WATCHDOG_TIMEOUT in milliseconds."""
# Every check of a corosync.conf loads this module, so patterns and imports wait until they are needed.
_LINE = rb"(?m)^[ \t]*(SBD_[A-Z_]+)[ \t]*=([^\r\n]*)"
_QUOTED = r"""(?s)(["'])(.*)\1"""
_OPTIONS = "czC:DPRTWZhvw:d:n:p:1:2:3:4:5:t:I:F:S:s:r:"
"""The options of sbd 1.5.2, for getopt(3)."""
NO_WATCHDOG = "/dev/null"
"""The value of SBD_WATCHDOG_DEV that disables the watchdog."""


class Variable(NamedTuple):
    name: str
    value: str
    at: Span
    """The value without its quotes; the line if it is empty."""


class Sbd(NamedTuple):
    source: Source
    variables: dict[str, Variable]

    def get(self, name: str) -> Variable | None:
        """A variable with a value that is not empty."""
        found = self.variables.get(name)
        return found if found is not None and found.value else None

    @property
    def devices(self) -> tuple[str, ...]:
        """The disks in SBD_DEVICE or, with priority, in SBD_OPTS. Without disks SBD uses only the
        watchdog."""
        found = self.get("SBD_DEVICE")
        names = found.value.split(";") if found is not None else ()
        given = (value for name, value in self._options if name == "-d")
        return tuple(given) or tuple(name.strip() for name in names if name.strip())

    @property
    def _options(self) -> list[tuple[str, str]]:
        """The options for sbd in SBD_OPTS; none if one of them is invalid."""
        from getopt import GetoptError, getopt

        found = self.get("SBD_OPTS")
        try:
            return getopt(found.value.split() if found is not None else [], _OPTIONS)[0]
        except GetoptError:
            return []

    def delay(self, msgwait: int | None) -> int | None:
        """SBD_DELAY_START in seconds: how long sbd waits before it starts. `msgwait` is that of the first
        disk, which applies if there are disks. None means unknown, for both."""
        from hadoctor.model.pacemaker import values

        found = self.get("SBD_DELAY_START")
        if found is None:
            return 0
        if values.boolean(found.value) is not True:
            return (values.milliseconds(found.value) or 0) // 1000
        return msgwait if self.devices else 2 * self.watchdog_timeout // 1000

    def slot(self, hostname: str) -> str:
        """The name under which this host reads messages on the disks."""
        given = [value for name, value in self._options if name == "-n"]
        return given[-1] if given else hostname.lower()

    @property
    def clean_start(self) -> bool:
        """Whether sbd does not start if there is an unread message for its node."""
        given = [value for name, value in self._options if name == "-S"]
        if given:
            return given[-1].isdecimal() and int(given[-1]) > 0
        found = self.get("SBD_STARTMODE")
        return found is not None and found.value == "clean"

    @property
    def watchdog_timeout(self) -> int:
        """Milliseconds after which the watchdog resets a node. With disks, the time in their headers
        applies instead."""
        from hadoctor.model.pacemaker import values

        found = self.get("SBD_WATCHDOG_TIMEOUT")
        size = values.milliseconds(found.value) if found is not None else None
        return size or WATCHDOG_TIMEOUT


def read(source: Source) -> Sbd:
    found: dict[str, Variable] = {}
    for match in re.finditer(_LINE, source.data):
        name, text = match[1].decode(), match[2].decode("latin-1")
        start = match.end(2) - len(text.lstrip(" \t"))
        text = text.strip(" \t")
        end = start + len(text)
        quoted = re.fullmatch(_QUOTED, text)
        if quoted:
            start, end, text = start + 1, end - 1, quoted[2]
        at = source.span(start, end) if text else source.span(match.start(1), match.end(2))
        found[name] = Variable(name, text, at)
    return Sbd(source, found)
