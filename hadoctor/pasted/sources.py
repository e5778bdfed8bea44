"""The nodes in whatever is given to `diagnose`: a bundle, saved facts or any other text."""

from __future__ import annotations

import time
from collections.abc import Iterator

from hadoctor.bundle import nodes
from hadoctor.bundle.nodes import Capture
from hadoctor.facts.subject import Input
from hadoctor.inputs.reading import read_bytes, read_stdin
from hadoctor.pasted.nodes import captures
from hadoctor.source import shown


def read(path: str) -> Iterator[Capture | Input]:
    no_bundle: list[Capture | Input] = [Input(path, "unknown", nodes.NO_BUNDLE)]
    found = no_bundle if path == "-" else list(nodes.read(path))
    if found == no_bundle:
        data = read_stdin() if path == "-" else read_bytes(path)
        if isinstance(data, bytes):
            found = list(captures(path, shown(data), time.time())) or found
    yield from found
