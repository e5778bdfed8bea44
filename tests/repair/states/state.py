"""The states. The model and the lab make them in the same way: edit the files of a sound cluster, and then
leave each daemon running, restart it or stop it."""

from __future__ import annotations

import re
from itertools import product
from typing import NamedTuple

EDITS = {
    "two_node wrong": lambda text: (
        re.sub(r" *two_node: 1\n", "", text)
        if "two_node" in text
        else text.replace("quorum {\n", "quorum {\ntwo_node: 1\n")
    ),
    "misspelt key": lambda text: text.replace("token:", "tokn:"),
    "no-break spaces": lambda text: re.sub(r"(?m)^ *(?=\w+: |node )", "\u00a0\u00a0", text),
    "unit": lambda text: re.sub(r"token: (\d+)000", r"token: \1s", text),
    "address": lambda text: re.sub(r"(ring0_addr: [\d.]+)\.2\n", r"\1.202\n", text),
    "token": lambda text: re.sub(r"token: \d+", "token: 7000", text),
    "port": lambda text: text.replace(
        "totem {\n", "totem {\ninterface {\nlinknumber: 0\nmcastport: 5600\n}\n"
    ),
    "brace": lambda text: text.rpartition("}")[0],
    "empty": lambda text: "",
}
KEY_FAULTS = ("new key", "no key")
CLOSED_PORT = "closed port"
DROP_RULE = "-A INPUT -p udp -m udp --dport 5405 -j DROP"
"""The rule of iptables that closes it."""
RUNS, RESTARTS, STOPS = "runs", "restarts", "stops"


class State(NamedTuple):
    size: int
    faults: tuple[str, ...]
    everywhere: bool
    """Whether all nodes have the faults, and not only n2."""
    others: str
    n2: str
    has_newer_cib: bool = False
    """Whether n2 has an empty CIB with a higher version."""

    def __str__(self) -> str:
        place = f" on {'all' if self.everywhere else 'n2'}" if self.faults else "sound files"
        cib = ", newer CIB" if self.has_newer_cib else ""
        return f"{self.size} nodes, {' and '.join(self.faults)}{place}, n1 {self.others}, n2 {self.n2}{cib}"

    @property
    def names(self) -> tuple[str, ...]:
        return ("n1", "n2", "n3")[: self.size]

    def faults_of(self, name: str) -> tuple[str, ...]:
        return self.faults if self.everywhere or name == "n2" else ()

    def daemon_of(self, name: str) -> str:
        return self.n2 if name == "n2" else self.others


_FILES = [
    ((), False),
    *product([(name,) for name in (*EDITS, *KEY_FAULTS, CLOSED_PORT)], (False, True)),
    (("port", "new key"), False),
    (("token", "new key"), True),
    ((CLOSED_PORT, "new key"), False),
]
_ONLY_ON_TWO_NODES = {"misspelt key", "no-break spaces", "unit"}
"""Like "token" and "brace", they give a file that only differs, or that corosync rejects."""
_DAEMONS = [(RUNS, RUNS), (RUNS, RESTARTS), (RESTARTS, RESTARTS), (STOPS, STOPS)]
STATES = [
    *(
        State(size, *files, *daemons)
        for size in (2, 3)
        for files in _FILES
        for daemons in _DAEMONS
        if size == 2 or _ONLY_ON_TWO_NODES.isdisjoint(files[0])
    ),
    *(
        State(size, faults, everywhere, others, STOPS, has_newer_cib)
        for size in (2, 3)
        for faults, everywhere in (((), False), (("new key",), False), (("two_node wrong",), True))
        for others, has_newer_cib in ((RUNS, False), (RUNS, True), (STOPS, True))
    ),
]
