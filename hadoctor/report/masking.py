"""Masks the values of a configuration that a report shows outside its findings."""

import re

from hadoctor.model.public.parts import stars
from hadoctor.util.secrets import mask_named_secrets

_TRAILING_COMMENT = re.compile(rb"(?<=\S)([ \t]+#)(?!uname\b)(.*)")


def masked(text: str, *, errors: str = "surrogatepass") -> str:
    """Returns a text without secrets and comments. Even a name can have a comment, because corosync reads
    it as a part of the name. `errors` treats the bytes that were not UTF-8, as in `str.encode`."""
    data = mask_named_secrets(text.encode(errors=errors))
    data = _TRAILING_COMMENT.sub(lambda comment: comment[1] + stars(comment[2]), data)
    return data.decode(errors="replace")
