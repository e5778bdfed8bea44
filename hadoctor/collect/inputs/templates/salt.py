"""Recognises Salt's templates. They keep the name of the file that they become, so only the state files
(`.sls`) show that they are templates."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from glob import iglob
from itertools import islice

from hadoctor.collect.inputs.file_content import head_of

_MAX_LEVELS = 4
"""How many folders are searched for state files, going upwards. This is enough for a template in
`files/etc/corosync/`."""
_MAX_STATES = 100
_HEAD_SIZE = 65536


def is_rendered_by_salt(path: str) -> bool:
    """Returns whether Salt renders a file as a template: a state file next to it or above it contains both
    its name and `template: jinja`."""
    name = os.fsencode(os.path.basename(path))
    for state in islice(_salt_state_files(path), _MAX_STATES):
        with suppress(OSError):
            text = head_of(state, _HEAD_SIZE)
            if name in text and re.search(rb"template: *[\"']?jinja", text):
                return True
    return False


def _salt_state_files(path: str) -> Iterator[str]:
    folder = os.path.abspath(path)
    for _ in range(_MAX_LEVELS):
        folder = os.path.dirname(folder)
        yield from (os.path.join(folder, name) for name in iglob("*.sls", root_dir=folder))
