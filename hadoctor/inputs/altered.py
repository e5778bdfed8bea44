"""Facts from a text that was altered on its way, or is a template: one finding names the cause, and
the rules check what was meant."""

from __future__ import annotations

import re

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import AlteredConf
from hadoctor.facts.pacemaker import PacemakerFile
from hadoctor.facts.subject import PACEMAKER, Input, Subject, never
from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Severity
from hadoctor.inputs.language import CIB, CONF, CRM
from hadoctor.inputs.restore import Alteration, replaced
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.names import bad_names
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.stray_text import look_alikes
from hadoctor.phrase import REJECTED
from hadoctor.source import Source, Span
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.element import TooLargeError
from hadoctor.target import Target, Targets

_WHY = {CONF: REJECTED, CRM: "the crm shell rejects the whole file", CIB: "it is not valid XML"}
_AROUND = {Alteration.PROMPT, Alteration.FENCE}
_BY_HAND = {
    *(Alteration.GREP, Alteration.DIFF, Alteration.QUOTED),
    *(Alteration.HTML, Alteration.FENCE, Alteration.SURROUNDED),
}
"""Lines may be missing from such a text, or a fix would delete what somebody wrote around it."""
_TITLES = {
    Alteration.UTF16: "save it as UTF-8 (iconv -f UTF-16 -t UTF-8)",
    Alteration.UTF32: "save it as UTF-8 (iconv -f UTF-32 -t UTF-8)",
    Alteration.CR: "use LF as the line end",
}


def rejected(source: Source, target: Target) -> bool:
    """Whether corosync rejects a text for its form. If not, the text is judged as it is."""
    file = CorosyncFile(parse(source, target), target)
    return (
        any(problem.refused for problem in file.document.problems)
        or not any(getattr(child, "name", "") == "totem" for child in file.document.root.children)
        or any(name.fault.refused for name in bad_names(file))
    )


def with_cause(
    subject: Subject, file: Source, alterations: tuple[Alteration, ...], characters: str = ""
) -> Subject:
    """`subject` was read from the restored text of `file`, so the only edit that fits the file is
    the one that restores it. `characters`: the look-alikes that were replaced."""
    assert subject.source is not None
    kind, text = subject.input.kind, subject.source
    harmful = [one for one in dict.fromkeys(alterations) if one.harms(kind)]
    if not harmful and not characters:
        return subject._replace(allows=never)
    if _BY_HAND.intersection(harmful) or subject.allows is not None:
        fix = Fix("use the original file, or restore its plain text", (), Applicability.GUIDED)
    else:
        title = _TITLES.get(harmful[0]) if len(harmful) == 1 else None
        edit = Edit(file.whole, text.data.decode("latin-1").lstrip("\r\n"))
        fix = Fix(title or "restore the plain text", (edit,))
    finding = Finding(
        "; ".join(filter(None, (*(one.value for one in harmful), characters))),
        _first_difference(file, text, shown=Alteration.PROMPT in harmful[:1]),
        why=f"{_WHY[kind]}; the other findings are about the restored text",
        # How much Pacemaker reads of invalid XML depends on its release.
        blocks=None if kind == CIB else Blocks.LOAD,
        severity=Severity.ERROR,
        fix=fix,
    )
    fact = subject.facts.get(PacemakerFile)
    known: dict[type, object] = (
        {AlteredConf: AlteredConf("lines" if _AROUND.issuperset(harmful) else "bytes", finding)}
        if isinstance(fact, Unknown)
        else {PacemakerFile: fact._replace(altered=finding)}
    )
    return subject._replace(
        facts=subject.facts.with_(known),
        read=file.data,
        allows=lambda edit: edit.span.source is file,
    )


def _first_difference(file: Source, text: Source, *, shown: bool) -> Span:
    """`shown`: point into the file itself, where secrets can be masked only if its lines are plain."""
    pairs = enumerate(zip(file.data, text.data, strict=False))
    at = next((n for n, (a, b) in pairs if a != b), min(len(file.data), len(text.data)))
    return (file if shown else text).span(at, at)


def plain_crm(data: bytes, targets: Targets) -> tuple[bytes, str]:
    """crm text without look-alikes of ASCII characters outside quotes and comments, and their names.
    Unchanged if the crm shell does not mind them."""
    known = {
        character.encode().decode("latin-1"): meant
        for character, meant in look_alikes().items()
        if not character.isascii() and not "\ud800" <= character <= "\udfff"
    }
    names: dict[str, None] = {}

    def plain(match: re.Match[str]) -> str:
        if match[0] not in known:
            return match[0]
        meant, name = known[match[0]]
        names[name] = None
        return meant

    parts = r"""(?m)^[ \t]*#.*|"[^"\n]*"|'[^'\n]*'|\xc2[\x80-\xbf]|[\xe2\xe3\xef][\x80-\xbf]{2}"""
    text = replaced(parts, plain, data.decode("latin-1")).encode("latin-1")
    if not names or _errors(text, targets) >= _errors(data, targets):
        return data, ""
    return text, f"{' and '.join(names)} in the text"


def _errors(data: bytes, targets: Targets) -> int:
    from hadoctor.model.crm.load import load

    try:
        return sum(
            one.refused and not one.missing for one in load(Source("", data), targets).refusals
        )
    except TooLargeError:
        return len(data)


def template(at: Span, kind: str, targets: Targets) -> Subject:
    """A template with its first tag. Nothing else can be known about it."""
    source = at.source
    finding = Finding(
        "this is a template: render it first, and check the result",
        at,
        why="its values, and which lines it will have, are not known yet",
        blocks=Blocks.LOAD if kind == CONF and rejected(source, targets.corosync) else None,
    )
    unknown = Unknown("a template that is not rendered")
    subject = Subject(Input(source.name, kind), Facts({}), source=source, allows=never)
    if kind == CONF:
        fact = AlteredConf("template", finding)
        facts = Facts({AlteredConf: fact, Corosync: unknown, CorosyncFile: unknown})
        return subject._replace(facts=facts)
    file = PacemakerFile(source, kind, (), targets, accepted=False, altered=finding)
    facts = Facts({PacemakerFile: file, Pacemaker: unknown})
    return subject._replace(facts=facts, language=PACEMAKER)
