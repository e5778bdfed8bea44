"""A configuration of Pacemaker as a shell script with pcs commands."""

from __future__ import annotations

import shlex

from hadoctor.convert.result import Converted
from hadoctor.model.pcs.write.step import Call, Lost, Xml
from hadoctor.model.pcs.write.steps import steps
from hadoctor.syntax.element import Element
from hadoctor.target import Targets

_BEGIN = """\
#!/bin/sh
# For pcs {}. Run this once, on one node of a cluster that has these nodes but not these resources.
# The cluster gets all changes at the end, or none if pcs rejects a command.
set -eu
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cd "$work"
pcs cluster cib old.xml
cp old.xml new.xml
"""
_END = "pcs cluster cib-push new.xml diff-against=old.xml\n"


def script(configuration: Element, targets: Targets) -> Converted:
    lines, lost, notes = [], [], []
    for step in steps(configuration, targets):
        match step:
            case Call(words):
                lines.append(shlex.join(("pcs", "-f", "new.xml", *words)))
            case Xml(words, at, what):
                lines.append(f"CIB_file=new.xml {shlex.join(('cibadmin', *words))}")
                notes.append((at, f"written as XML for cibadmin: pcs has no command for {what}"))
            case Lost(at, what):
                lost.append((at, f"not converted: pcs has no command for {what}"))
    if not lines:
        return Converted("", tuple(lost))
    text = "\n".join([_BEGIN.format(targets.pcs.name), *lines, "", _END])
    return Converted(text, tuple(lost), tuple(notes))
