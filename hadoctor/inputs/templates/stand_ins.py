"""Values to put in the place of placeholders: plausible for their option, and others in each reading."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache

from hadoctor.inputs.language import CONF

_BY_NAME = (
    (r"ring|ringnumber|linknumber", ("{link}",)),
    (r"transport", ("knet", "udpu", "udp")),
    (r"nodeid", ("{n}", "1{n}", "2{n}", "3{n}")),
    (r"version", ("2",)),
    (r"expected_votes", ("2", "3", "1", "5")),
    (r"mcastaddr", ("239.77.{reading}.{n}",)),
    (r"bindnetaddr|network", ("10.{reading}.{n}.0",)),
    (
        r"ringX_addr|memberaddr|host",
        ("10.{reading}.0.{n}", "10.{reading}.0.{n}", "host{reading}-{n}"),
    ),
    (r"ip|ipaddr|addr|ipv4|host_list", ("10.{reading}.1.{n}",)),
    (r"cidr_netmask", ("24", "16")),
    (r"score", ("INFINITY", "100", "-INFINITY", "-50")),
    (r"interval", ("1{n}s", "0", "6{n}s", "12{n}s")),
    (r"timeout", ("600s", "20s", "3600s", "90s")),
    (r"fstype", ("xfs", "gfs2", "nfs", "ext4")),
    (r"device|directory|config(?:file)?|binfile|datadir|logfile", ("/path{reading}/{n}",)),
)
_TIMES = ("60s", "5s", "600s", "0")
_BY_TYPE = {
    "BOOLEAN": ("true", "false"),
    "INTEGER": ("2", "1", "3", "10"),
    "POSITIVE": ("2", "1", "3", "10"),
    "SCORE": ("100", "0", "INFINITY", "1"),
    "INTERVAL": _TIMES,
    "TIMEOUT": _TIMES,
    "SIGNED_TIMEOUT": _TIMES,
}


@lru_cache(maxsize=1024)
def values(key: str, kind: str) -> Sequence[str]:
    """Empty if the option takes any text."""
    named = next((found for name, found in _BY_NAME if re.fullmatch(name, key)), ())
    return named or (_of_corosync(key) if kind == CONF else _of_pacemaker(key))


def _of_corosync(key: str) -> Sequence[str]:
    from hadoctor.model.option import Kind
    from hadoctor.model.options import OPTIONS

    option = next((one for one in reversed(OPTIONS) if one.key == key and not one.dead), None)
    if option is None or option.words:
        return option.words if option else ()
    if option.kind.bounds is None:
        return ("/path{reading}/{n}",) if option.kind is Kind.PATH else ()
    usual = int(option.default) if option.default.isdigit() else 4000 * (option.unit == "ms")
    low, high = option.low or 0, option.high or option.kind.bounds[1]
    numbers = (usual, usual * 10, usual // 2, usual * 3) if usual > 1 else (1, 0)
    return [str(min(high, max(low, number))) for number in numbers]


def _of_pacemaker(key: str) -> Sequence[str]:
    from hadoctor.model.pacemaker.options import OPTIONS

    option = next((one for one in OPTIONS if key in (one.name, *one.legacy)), None)
    return (option.words or _BY_TYPE.get(option.type.name, ())) if option else ()


class StandIns:
    """Those of one reading. The same placeholder always gets the same."""

    def __init__(self, reading: int) -> None:
        self.reading = reading
        self.names: dict[str, str] = {}
        """The placeholder behind each made-up name."""
        self._numbers: dict[object, int] = {}

    def _number(self, *key: object) -> int:
        return self._numbers.setdefault(key, len(self._numbers) + 1)

    def value(self, choices: Sequence[str], text: str, rounds: tuple[int, ...]) -> str:
        number = self._number(text, rounds)
        # Two switches are not always on or off together.
        turn = (self.reading, self.reading // 2, self.reading + self.reading // 2)[number % 3]
        chosen = choices[(turn if len(choices) == 2 else self.reading) % len(choices)]
        link = rounds[-1] if rounds else (number + self.reading) % 8
        return chosen.format(n=number, reading=self.reading + 201, link=link)

    def word(self, text: str, rounds: tuple[int, ...], *, name: bool) -> str:
        """`name`: it only names something, so a message may quote the placeholder instead."""
        word = f"z{'qv'[not name]}{chr(ord('a') + self.reading)}{self._number(text, rounds)}z"
        if name:
            self.names[word] = text
        return word
