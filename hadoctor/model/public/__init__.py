"""Tells which parts of a configuration or command are known to be public. Reports withhold the rest.

A list of secret names always misses some, so this is the opposite rule. Keywords, names and IDs are public.
So is a value whose parameter holds an address, path, number, duration, choice or list of nodes. What a
value looks like never makes it public.

No parser is used, because the line that a report shows is often the one that cannot be parsed.

* `parameters` knows the parameters with public values, and `vocabulary` the words that hadoctor itself uses.
* `corosync_conf`, `cib_xml`, `commands` and `description` each divide one notation into `parts`.
* `log_lines` withholds the values that a logged command or change sets.
* `messages` withholds the same values where a message or a log repeats them.
* `saved_cib` withholds them in saved facts."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache

from hadoctor.model.public.parts import Part

_COROSYNC_SECTION = (
    rb"(?m)^[^\w\n]*(?:totem|nodelist|quorum|logging|node|interface|system)[\s:]*\{(?![{%])"
)
_XML_TAG = rb"<(?:cib|configuration|primitive|nv\w+|rsc_\w+|recipient|\w+_attributes)\b"
_STATEMENT = (
    rb"(?m)(?<![\w.-])(?:pcs|crm)[ \t\xc2]|^[ \t]*(?:(?:primitive|rsc_template|property|location"
    rb"|colocation|order|group|clone|ms|alert|params|op|meta|\w+_defaults) +[^\s{]|node +[\w$]"
    rb"|(?:Resource|Attributes|Cluster Properties|Alert):)"
)


def parts_of(data: bytes, name: str = "") -> tuple[Part, ...]:
    """Returns the public and the withheld parts of a text that is in one or more of the cluster's notations.
    `name` is its file name. Any other text has no parts."""
    telling = re.search(r"corosync\.conf(?=[^/]*\Z)|\.(?:toml|crm|pcs)\Z", name)
    return _cached_parts(data, telling[0] if telling else "")


@lru_cache(maxsize=16)
def _cached_parts(data: bytes, name: str) -> tuple[Part, ...]:
    """The nodes of a cluster have the same texts under different paths."""
    return tuple(sorted(_parts(data, name)))


def _parts(data: bytes, name: str) -> Iterator[Part]:
    if name.endswith(".toml"):
        from hadoctor.model.public.description import description_parts

        yield from description_parts(data)
        return
    if re.search(_XML_TAG, data):
        from hadoctor.model.public.cib_xml import xml_parts

        yield from xml_parts(data)
        if data.lstrip(b"\xef\xbb\xbf \t\r\n").startswith(b"<"):
            return
    has_statements = re.search(_STATEMENT, re.sub(rb"(?m)^[ \t]*#.*", b"", data))
    if re.search(_COROSYNC_SECTION, data) or name == "corosync.conf":
        from hadoctor.model.public.corosync_conf import corosync_parts

        yield from corosync_parts(data, is_whole_text=not has_statements)
        if not has_statements:
            return
    if re.search(_STATEMENT, data) or name.endswith((".crm", ".pcs")):
        from hadoctor.model.public.commands import command_parts

        yield from command_parts(data)
