"""Finds the findings about a secret that Git is about to get. A baseline neither records nor hides those,
because the next commit would publish the secret for good."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache

from hadoctor.collect.inputs.file_content import read_bytes
from hadoctor.collect.inputs.git_index import committed_content, git_answer
from hadoctor.engine.registry import has_trait
from hadoctor.finding import Reported
from hadoctor.rule import Trait
from hadoctor.util.secrets import secret_places


def about_new_secrets(findings: Sequence[Reported]) -> frozenset[int]:
    """Returns the indexes of the findings about secrets, if their file has one that is not committed."""
    has_new_secret = cache(_has_new_secret)
    return frozenset(
        index
        for index, reported in enumerate(findings)
        if has_trait(reported, Trait.EXPOSED_SECRET)
        and has_new_secret(reported.finding.at.source.name)
    )


def _has_new_secret(path: str) -> bool:
    """If Git cannot be asked, any secret may be new."""
    current = read_bytes(path)
    if not isinstance(current, bytes) or git_answer(path)[0] is False:
        return False
    try:
        committed = committed_content(path)
    except OSError:
        return True
    if committed is None or committed == current:
        return committed is None
    # A key file has no secret that a pattern would find, because it is one as a whole.
    secrets = _secrets(current)
    return not secrets or not secrets <= _secrets(committed)


def _secrets(text: bytes) -> set[bytes]:
    values = (text[start:end].strip(b"\"'") for start, end in secret_places(text))
    return {value for value in values if value.strip(b"*")}
