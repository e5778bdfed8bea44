"""Recognises the pcs script that `generate` writes, and finds the choices that were made for it."""

from __future__ import annotations

import os
import re

from hadoctor.collect.inputs.file_content import head_of
from hadoctor.source import Source

_BEGINNING = r"#!/bin/sh\r?\n(?:#.*\n){0,20}?# `sh cluster\.pcs\.sh -f FILE` "
"""Every release has written these words."""
_CHOICE = r"(?m)^# hadoctor: ignore-file\[([A-Z\d, ]+)\] chosen: "
_HEAD_SIZE = 8192


def is_generated_script(source: Source) -> bool:
    return re.match(_BEGINNING, source.text) is not None


def chosen_codes(folder: str) -> tuple[str, ...]:
    """Returns the rules that `generate` has turned off in cluster.crm, which has the same configuration."""
    try:
        head = head_of(os.path.join(folder, "cluster.crm"), _HEAD_SIZE).decode("latin-1")
    except OSError:
        return ()
    return tuple(code for codes in re.findall(_CHOICE, head) for code in codes.split(", "))
