"""Chooses the values to put in the place of placeholders: plausible for their option, and different in
each reading."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache

from hadoctor.collect.inputs.notations import CONF

_VALUES_BY_NAME = (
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
    (r"device|directory|config(?:file)?|binfile|datadir|pgdata|logfile", ("/path{reading}/{n}",)),
)
"""Sample values by a pattern for the option's name. `StandIns.value` fills in the fields in braces."""
_TIMES = ("60s", "5s", "600s", "0")
_VALUES_BY_TYPE = {
    "BOOLEAN": ("true", "false"),
    "INTEGER": ("2", "1", "3", "10"),
    "POSITIVE": ("2", "1", "3", "10"),
    "SCORE": ("100", "0", "INFINITY", "1"),
    "INTERVAL": _TIMES,
    "TIMEOUT": _TIMES,
    "SIGNED_TIMEOUT": _TIMES,
}


@lru_cache(maxsize=1024)
def sample_values(key: str, kind: str) -> Sequence[str]:
    """Returns plausible values for an option; none if it takes any text."""
    named = next((samples for name, samples in _VALUES_BY_NAME if re.fullmatch(name, key)), ())
    return named or (_corosync_values(key) if kind == CONF else _pacemaker_values(key))


def _corosync_values(key: str) -> Sequence[str]:
    from hadoctor.model.option import Kind
    from hadoctor.model.options import OPTIONS

    option = next(
        (option for option in reversed(OPTIONS) if option.key == key and not option.why_ignored),
        None,
    )
    if option is None or option.words:
        return option.words if option else ()
    if option.kind.bounds is None:
        return ("/path{reading}/{n}",) if option.kind is Kind.PATH else ()
    # The samples vary around the default. A time without a numeric default gets 4000 ms, anything else 0.
    fallback = 4000 if option.unit == "ms" else 0
    usual = int(option.default) if option.default.isdigit() else fallback
    low, high = option.low or 0, option.high or option.kind.bounds[1]
    numbers = (usual, usual * 10, usual // 2, usual * 3) if usual > 1 else (1, 0)
    return [str(min(high, max(low, number))) for number in numbers]


def _pacemaker_values(key: str) -> Sequence[str]:
    from hadoctor.model.pacemaker.options import OPTIONS

    option = next((option for option in OPTIONS if key in (option.name, *option.old_names)), None)
    return (option.words or _VALUES_BY_TYPE.get(option.type.name, ())) if option else ()


class StandIns:
    """The stand-in values of one reading. The same placeholder always gets the same value."""

    def __init__(self, reading: int) -> None:
        self.reading = reading
        """The number of the reading."""
        self.names: dict[str, str] = {}
        """The placeholder behind each made-up name."""
        self._numbers: dict[object, int] = {}

    def _number(self, *key: object) -> int:
        return self._numbers.setdefault(key, len(self._numbers) + 1)

    def value(self, samples: Sequence[str], text: str, iterations: tuple[int, ...]) -> str:
        """Returns one of `samples` for the placeholder `text`. `iterations` has the numbers of the
        loops around it."""
        number = self._number(text, iterations)
        # Options with two values follow one of three sequences, so that two switches are not always on or
        # off together.
        turn = (self.reading, self.reading // 2, self.reading + self.reading // 2)[number % 3]
        chosen = samples[(turn if len(samples) == 2 else self.reading) % len(samples)]
        # corosync has 8 links. Adding 201 gives the number of the reading three digits, as in 10.201.0.1.
        link = iterations[-1] % 8 if iterations else (number + self.reading) % 8
        return chosen.format(n=number, reading=self.reading + 201, link=link)

    def word(self, text: str, iterations: tuple[int, ...], *, name: bool) -> str:
        """Returns a made-up word for a placeholder. With `name`, the word only names something, so a
        message may quote the placeholder instead."""
        # A name begins with `zq`, and any other word with `zv`. `engine/template_agreement.py` finds the
        # names in messages, and puts the placeholders back.
        word = f"z{'q' if name else 'v'}{chr(ord('a') + self.reading)}{self._number(text, iterations)}z"
        if name:
            self.names[word] = text
        return word
