"""Finds the variables of Ansible that are probably misspelt. Their values are never looked up."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress

from hadoctor.collect.inputs.classify import searched_part
from hadoctor.source import Span
from hadoctor.spelling import suggest

_MIN_LENGTH = 6
"""Shorter names often differ by one letter on purpose."""
_MAX_SEARCHES = 500
"""Each search for a similar name takes time."""
_PROVIDED_BY_ANSIBLE = (
    r"ansible_|inventory_|play(?:book)?_|role_|template_|group(?:s$|_names)|hostvars"
)
_DEFINING_FILE = r"\.(?:ya?ml|ini)$|_vars/|(?:^|/)(?:hosts|inventory)[^/]*$"
_DEFINITION = r"(?m)\b(?:register|loop_var|index_var): *[\"']?(\w+)|(?<![^\s{,])(\w+)[:=]"
"""The name that a task chooses for a variable, a key of YAML, or the name in `name=value`."""


def misspelt_variables(uses: Sequence[Span], files: Sequence[str]) -> dict[Span, str]:
    """Returns the uses of the names that no file defines and no other file mentions, each with the similar
    name that a file defines."""
    defining = (
        text for _, text in _texts(file for file in files if re.search(_DEFINING_FILE, file))
    )
    defined = {"".join(groups) for text in defining for groups in re.findall(_DEFINITION, text)}
    undefined = [use for use in uses if use.text not in defined and _may_be_misspelt(use.text)]
    candidates, misspelt = sorted(defined), {}
    for use in undefined[:_MAX_SEARCHES]:
        similar = suggest(use.text, candidates, distance=1)
        # `node1_ip` is not a misspelling of `node2_ip`.
        if similar and re.sub(r"\d", "", similar) != re.sub(r"\d", "", use.text):
            misspelt[use] = similar
    for path, text in _texts(files if misspelt else ()):
        for use in [use for use in misspelt if use.text in text]:
            is_other_file = os.path.realpath(path) != os.path.realpath(use.source.name)
            if is_other_file and re.search(rf"\b{re.escape(use.text)}\b", text):
                del misspelt[use]
    return misspelt


def _may_be_misspelt(name: str) -> bool:
    return len(name) >= _MIN_LENGTH and not re.match(_PROVIDED_BY_ANSIBLE, name)


def _texts(paths: Iterable[str]) -> Iterator[tuple[str, str]]:
    for path in paths:
        with suppress(OSError):
            yield path, searched_part(path).decode("latin-1")
