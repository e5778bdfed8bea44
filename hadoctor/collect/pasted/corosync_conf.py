"""Finds a corosync.conf that was pasted together with a Pacemaker configuration."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.inputs.files import subjects_in_text
from hadoctor.collect.inputs.notations import CONF
from hadoctor.facts.subject import Input, Subject
from hadoctor.target import Targets


def pasted_corosync_confs(name: str, data: bytes, targets: Targets) -> Iterator[Subject | Input]:
    """Yields each corosync.conf among the parts of a text. `subjects_in_text` reads only one configuration
    from a text."""
    if b"totem" not in data:
        return
    # The readers of pasted text take long to load.
    from hadoctor.collect.pasted.lines import plain_lines
    from hadoctor.collect.pasted.split import split

    for reader, part in split(plain_lines(data)):
        if reader.config_notation == CONF:
            yield from subjects_in_text(name, part.text.encode(errors="replace"), targets)
