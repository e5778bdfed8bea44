"""Chooses what `hadoctor check` checks in a text that has more than a configuration, or only a part of
one."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.collect.inputs.notations import CIB, CONF, CRM, NOTATIONS
from hadoctor.collect.inputs.unsupported import NOT_RECOGNISED
from hadoctor.collect.pasted.config import PastedConfig
from hadoctor.collect.pasted.paste import configs_by_notation, other_versions, read_paste
from hadoctor.collect.pasted.readers.configurations import CIB_READERS
from hadoctor.command import mentioned, sh
from hadoctor.facts.subject import Input, Subject, allow_no_edit
from hadoctor.facts.subject_streams import with_parts
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.source import Source
from hadoctor.target import Targets


class MixedInput(NamedTuple):
    """The configuration to check in a text that may also have other content."""

    subject: Subject | Input
    note: str = ""
    """What was not checked, for the user."""


def config_to_check(
    parsed: Subject | Input, data: bytes, argument: str, targets: Targets
) -> MixedInput:
    """Returns the configuration to check in a text.

    `parsed` is the result of reading the whole text as one configuration. `argument` is the text's name on
    a command line."""
    path = parsed.path if isinstance(parsed, Input) else parsed.input.path
    paste = read_paste(path, data)
    unchecked = listed(
        dict.fromkeys(
            part.reader.name
            for part in paste.parts
            if not part.config and part.reader not in CIB_READERS
        )
    )
    advice = sh("hadoctor diagnose {}", f"./{argument}" if argument.startswith("--") else argument)
    note = f"{path}: not checked: {unchecked}; run: {mentioned(advice)}" if unchecked else ""
    configs = [
        config
        for notation, config in configs_by_notation(paste.parts).items()
        if notation in NOTATIONS
    ]
    is_one_file = paste.is_one_file and not _is_shown_whole(parsed, configs)
    if isinstance(parsed, Subject) and (is_one_file or parsed.input.kind == CIB):
        # The parser has read all of the text, except for a corosync.conf next to another configuration.
        has_conf = any(member.input.kind == CONF for member in (parsed, *parsed.parts))
        confs = (
            config.read(Source(path, config.data), targets)
            for config in configs
            if config.notation == CONF and not has_conf
        )
        others = tuple(conf for conf in confs if isinstance(conf, Subject))
        if unchecked or others:
            parsed = parsed._replace(allows_edit=allow_no_edit, parts=(*parsed.parts, *others))
        return MixedInput(parsed, note)
    if isinstance(parsed, Input) and not unchecked:
        return MixedInput(parsed)
    results = with_parts(config.read(Source(path, config.data), targets) for config in configs)
    if subjects := [result._replace(parts=()) for result in results if isinstance(result, Subject)]:
        if not note and not all(config.is_complete for config in configs):
            note = f"{path}: an excerpt, so only the lines that it has were checked"
        first, *rest = subjects
        dropped = (*first.dropped, *other_versions(paste.parts))
        return MixedInput(first._replace(parts=tuple(rest), dropped=dropped), note)
    if unchecked and (isinstance(parsed, Subject) or parsed.error == NOT_RECOGNISED):
        return MixedInput(Input(path, "unknown", f"{unchecked}; run: {mentioned(advice)}"))
    return MixedInput(parsed)


def _is_shown_whole(parsed: Subject | Input, configs: list[PastedConfig]) -> bool:
    """Returns whether a session, which only changes a cluster, is in fact all of `crm configure show`."""
    pacemaker = parsed.facts.get(Pacemaker) if isinstance(parsed, Subject) else None
    is_shown = any(
        config.notation == CRM and config.is_complete and not config.file for config in configs
    )
    return is_shown and isinstance(pacemaker, Pacemaker) and pacemaker.is_partial
