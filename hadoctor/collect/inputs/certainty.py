"""Decides how far an input can be taken at face value: as a whole configuration, a fragment or an example.

This happens before the text is parsed. The engine weighs the findings by the level of their input.

Apart from that, a file gets the same findings by name, alone in a folder, and on standard input. A
configuration with a line of dots is an excerpt, and is treated as a document.

A search assumes less than a user who names a file. A script may be one of several, and a guide may show
alternatives. So in documents, and in the scripts, playbooks and templates that a search finds, only a
definite mistake is an error. For example, a script that turns off fencing and ignores quorum gets the
error FEN027 if it is named, but only a warning in a folder.

In those files, a finding is not a mistake if another file may provide what is missing, even one that is
listed as not read. Nor is it one if another release accepts the text, and no `--target` is given. But a plain
configuration, such as `cluster.crm` with nodes and properties, is complete. It must have its own fence
device, even if a script next to it creates one.
"""

from __future__ import annotations

import os
import re

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.classify import COPY_NAME
from hadoctor.collect.inputs.local_files import is_local_file
from hadoctor.collect.inputs.notations import (
    CIB,
    CONF,
    CRM,
    NOTATIONS,
    PCS,
    has_template_tags,
    notation_by_name,
)
from hadoctor.collect.inputs.unknown_text import LOGICAL_LINE, begins_like_crm, has_annotation
from hadoctor.facts.subject import Certainty
from hadoctor.source import Source, decode_for_display

GAP = r"(?m)^[ \t]*[\[(<]?(?:\.{3,}|\xe2\x80\xa6)[\])>]?[ \t\r]*$"
"""A line with only an ellipsis, which stands for omitted lines."""
_LINE_WITHOUT_COMMAND = r"(?m)(?<!\\\n)^(?!(?:sudo )?(?:pcs|crm) )[^\s#]"
_PLAIN_SUFFIXES = (".conf", ".cib", ".txt")


def certainty_of(file: Source, kind: str, search_root: str | None) -> Certainty:
    """Returns the level of a file in the notation `kind`. `search_root` is the folder in which a search has
    found it; None if the user has named it."""
    name = os.path.basename(file.name)
    if name.lower().endswith(embedded.DOCUMENTS):
        return Certainty.EXAMPLE
    if search_root is None or is_local_file(file.name):
        return Certainty.WHOLE
    if re.search(r"(?i)te?mpl|tpl|\.(?:j2|jinja2?|erb|epp|in)$", name):
        return Certainty.FRAGMENT
    if (
        embedded.is_script(file)
        or embedded.has_markup(file)
        or has_template_tags(name, kind, file.data)
    ):
        return Certainty.FRAGMENT
    if name.endswith(".html") or (kind in (CONF, CRM) and re.search(GAP, file.text)):
        return Certainty.EXAMPLE
    if not notation_by_name(name) and _is_notes(file, kind):
        return Certainty.EXAMPLE
    is_printed = kind == CIB or NOTATIONS[kind].is_program_output
    is_usual = notation_by_name(name) or name.endswith(_PLAIN_SUFFIXES) or ".conf" in name
    if kind == CRM and not is_usual:
        return Certainty.EXAMPLE  # Only some of its lines suggest that it is crm text at all.
    is_plain = is_printed or (is_usual and kind != PCS)
    in_use = is_plain and not _is_spare(file.name, kind, search_root)
    return Certainty.WHOLE if in_use else Certainty.FRAGMENT


def _is_notes(file: Source, kind: str) -> bool:
    """Returns whether a file has prose or output between its commands or statements."""
    if kind == PCS:
        return re.search(_LINE_WITHOUT_COMMAND, file.text) is not None
    if kind != CRM:
        return False
    lines = map(decode_for_display, re.findall(LOGICAL_LINE.encode(), file.data))
    has_label = re.search(r"(?im)^\W*(?:wrong|incorrect)\b", file.text) is not None
    return has_label or any(not begins_like_crm(line) or has_annotation(line) for line in lines)


def _is_spare(path: str, kind: str, search_root: str) -> bool:
    """Returns whether a configuration is probably an alternative or a backup, by its name and place."""
    *parents, name = os.path.relpath(path, search_root).split(os.sep)
    # corosync-udpu.conf next to a corosync.conf is an alternative to it. With a digit, as in
    # corosync.conf.node2, it is rather the file of another node.
    is_variant = kind == CONF and name != CONF and not re.search(r"\d", name)
    if is_variant and os.path.lexists(os.path.join(os.path.dirname(path), CONF)):
        return True
    # The dot makes the name of a folder such as `backup` look like the ending of a copy.
    return any(re.search(COPY_NAME, f".{folder}") for folder in parents)
