"""Worlds with a few fixed answers, for the tests of probes."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping
from typing import Any

from hadoctor.collect.probe.world import ProcessInfo
from hadoctor.facts.serialize import dump
from tests.collect.probe.frozen import Frozen

CONF = """\
totem {
    version: 2
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: alpha
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: beta
        nodeid: 2
    }
}
"""
ADDRESSES = """\
[{"ifindex": 2, "ifname": "eth1", "flags": ["UP", "LOWER_UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
"""


def world(
    files: Mapping[str, str | bytes] = {},
    commands: Mapping[str, str | tuple[int, str, str]] = {},
    folders: Mapping[str, tuple[str, ...]] = {},
    stats: Mapping[str, tuple[Any, ...]] = {},
    spaces: Mapping[str, tuple[Any, ...]] = {},
    names: Mapping[str, tuple[str, ...]] = {},
    now: float = 1_700_000_000.0,
    links: Mapping[str, str] = {},
    processes: Iterable[ProcessInfo] = (),
    measures: Iterable[Any] = (),
) -> Frozen:
    """`commands`: their output, or (code, out, err), by the command line, with words separated by
    blanks (or NUL). A file that can be read also exists for other queries."""
    missing = "does not exist"

    class Absent(dict[str, Any]):
        def get(self, key: str, default: Any = None) -> Any:
            return super().get(key, {"unknown": f"{key} {missing}"})

    raw = {path: text.encode() if isinstance(text, str) else text for path, text in files.items()}
    encoded = {path: base64.b64encode(data).decode() for path, data in raw.items()}
    plain = {path: ("file", 0o644, "root", "root", len(data), now) for path, data in raw.items()}
    return Frozen(
        {
            "now": now,
            "root": True,
            "read": Absent(encoded),
            "tail": Absent(encoded),
            "stat": Absent({**plain, **stats}),
            "names": Absent(folders),
            "space": Absent(spaces),
            "run": {
                command if "\0" in command else command.replace(" ", "\0"): (0, said, "")
                if isinstance(said, str)
                else said
                for command, said in commands.items()
            },
            "resolve": dict(names),
            "real": dict(links),
            "processes": {str(one.pid): dump(one) for one in processes},
            "measure": {type(one).__name__: dump(one) for one in measures},
        }
    )
