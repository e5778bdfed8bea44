"""Divides the description of a cluster, which `generate` reads, into its public and withheld parts."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.model.public.parameters import value_parts
from hadoctor.model.public.parts import Part, comment

_STRING = rb"\"\"\"(?s:.*?)\"\"\"|'''(?s:.*?)'''|\"(?:[^\"\\\n]|\\.)*\"?|'[^'\n]*'?"
_TOKEN = re.compile(
    rb"#(?P<comment>.*)|[\"']?(?<![\w-])(?P<key>[\w-]+)[\"']?[ \t]*=[ \t]*(?P<value>%s|\d+)?|%s"
    % (_STRING, _STRING)
)
_CHOICES = (b"firewall", b"distribution", b"corosync", b"pacemaker", b"crmsh", b"pcs", b"prefer")
"""The keys of a description that are not also the name of a parameter."""


def description_parts(data: bytes) -> Iterator[Part]:
    for token in _TOKEN.finditer(data):
        if token["comment"]:
            yield from comment(data, *token.span("comment"))
        elif token["value"] and token["key"] not in _CHOICES:
            yield from value_parts(data, token["key"].decode(), *token.span("value"))
