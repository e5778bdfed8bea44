"""Facts from pcs commands."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.facts.pacemaker import PacemakerFile
from hadoctor.inputs.cib import Read, fragment
from hadoctor.inputs.language import PCS
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pcs.load import load
from hadoctor.source import Source
from hadoctor.syntax.pcs import Invocation
from hadoctor.syntax.remarks import MARK, Remark
from hadoctor.target import Targets


def from_commands(source: Source, targets: Targets) -> Read:
    loaded = load(source, targets)
    file = PacemakerFile(
        source,
        PCS,
        loaded.refusals,
        loaded.targets,
        accepted=not any(one.refused for one in loaded.refusals),
        not_understood=loaded.not_understood,
        confs=tuple((one.text(), one.corosync_2) for one in loaded.confs),
        old_forms=loaded.old_forms,
        undone=loaded.undone,
    )
    file = fragment(file, loaded.configuration)
    file = file._replace(elsewhere=(*file.elsewhere, *loaded.elsewhere))
    pacemaker = Pacemaker(
        loaded.configuration,
        loaded.targets.pacemaker,
        notation=PCS,
        partial=True,
        sure=loaded.understood,
    )
    return file, pacemaker, _remarks(loaded.commands) if MARK in source.data else ()


def _remarks(commands: Iterable[Invocation]) -> Iterator[Remark]:
    for command in commands:
        for at in filter(None, (*command.comments, command.last_comment)):
            yield Remark(at.text.lstrip("#").strip(), at, command.at.line, command.at.last.line)
