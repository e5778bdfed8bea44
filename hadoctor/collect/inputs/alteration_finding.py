"""Reports that a text was altered by copying or editing. One finding names the alteration, and the rules
check the restored text."""

from __future__ import annotations

from hadoctor.collect.inputs.look_alikes import (
    SOFT_HYPHEN,
    invisible_in_value,
)
from hadoctor.collect.inputs.notations import CIB, CONF, NOTATIONS
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.inputs.restore_configuration import restore_configuration
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import AlteredByDisplay, AlteredConf
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Subject, allow_no_edit
from hadoctor.finding import Blocks, Edit, Finding, Fix, Severity, guided
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.invalid_names import bad_names
from hadoctor.phrase import REJECTED
from hadoctor.source import Source, Span
from hadoctor.syntax.corosync import parse
from hadoctor.target import Target

_REJECTION_REASONS = {CONF: REJECTED, CIB: "it is not valid XML"}
"""Why an altered file cannot be used, for the notations that have a wording of their own."""
_SURROUNDING_TEXT = {Alteration.PROMPT, Alteration.FENCE, Alteration.SSH}
"""The alterations that only add lines around the text."""
_NEEDS_MANUAL_FIX = {
    *(Alteration.GREP, Alteration.DIFF, Alteration.QUOTED, Alteration.HOST, Alteration.HOSTS),
    *(Alteration.HTML, Alteration.FENCE, Alteration.SURROUNDED, Alteration.CUT),
    *(Alteration.PREFIX, Alteration.ANSIBLE, Alteration.WRAPPED, Alteration.QUOTED_PRINTABLE),
}
"""The alterations that get no automatic fix: lines may be missing from the text, or a fix would delete what
somebody wrote around it."""
_OF_A_FILE = {
    *(Alteration.UTF16, Alteration.UTF32, Alteration.BOM, Alteration.CR, Alteration.SEPARATORS),
    *(Alteration.INDENTATION, Alteration.SPACES, Alteration.CUT),
}
"""The alterations that a file has before it is shown, or that lose text. The others come from showing it."""
_FIX_TITLES = {
    Alteration.UTF16: "save it as UTF-8 (iconv -f UTF-16 -t UTF-8)",
    Alteration.UTF32: "save it as UTF-8 (iconv -f UTF-32 -t UTF-8)",
    Alteration.CR: "use LF as the line end",
}


def is_rejected_by_corosync(source: Source, target: Target) -> bool:
    """Returns whether corosync rejects a text because of its syntax: a line does not parse, there is no
    `totem` section, or a name is illegal."""
    file = CorosyncFile(parse(source, target), target)
    return (
        any(problem.rejects_file for problem in file.document.problems)
        or not any(getattr(child, "name", "") == "totem" for child in file.document.root.children)
        or any(name.fault.rejects_file for name in bad_names(file))
    )


def with_alteration_finding(
    subject: Subject, file: Source, alterations: tuple[Alteration, ...], look_alike_names: str = ""
) -> Subject:
    """Returns `subject` with a finding that says how `file` was altered.

    `subject` was read from the restored text, so the only edit that fits the file is the one that restores
    it."""
    assert subject.source is not None
    kind, restored = subject.input.kind, subject.source
    harmful = [alteration for alteration in dict.fromkeys(alterations) if alteration.breaks(kind)]
    if not harmful and not look_alike_names:
        return subject._replace(allows_edit=allow_no_edit)
    # The automatic fix replaces the whole file, so it is not offered if the subject restricts its edits,
    # as a script does. A guided fix has no edits, and only tells the user what to do.
    if _NEEDS_MANUAL_FIX.intersection(harmful) or subject.allows_edit is not None:
        fix = guided("use the original file, or restore its plain text")
    elif advice := _manual_fix_advice(file, restored, harmful, look_alike_names):
        fix = guided(advice)
    else:
        title = _FIX_TITLES.get(harmful[0]) if len(harmful) == 1 else None
        edit = Edit(file.whole, restored.data.decode("latin-1").lstrip("\r\n"))
        fix = Fix(title or "restore the plain text", (edit,))
    why = _REJECTION_REASONS.get(kind) or f"{NOTATIONS[kind].rejection_phrase} the whole file"
    if Alteration.CUT in harmful:
        why = "the ends of these lines are missing"
    finding = Finding(
        "; ".join(filter(None, (*(alteration.value for alteration in harmful), look_alike_names))),
        _first_difference(file, restored, in_original=Alteration.PROMPT in harmful[:1]),
        why=f"{why}; the other findings are about the restored text",
        # How much Pacemaker reads of invalid XML depends on its release.
        blocks=None if kind == CIB else Blocks.LOAD,
        severity=Severity.ERROR,
        fix=fix,
    )
    if _OF_A_FILE.isdisjoint(harmful) and not look_alike_names:
        why = f"if the file itself is like this, {finding.why}"
        finding = finding._replace(why=why, data=AlteredByDisplay())
    only_surrounded = _SURROUNDING_TEXT.issuperset(harmful) and not look_alike_names
    pacemaker_file = subject.facts.get(PacemakerFile)
    # The finding is reported by a rule: for a corosync.conf by COR003 ("lines") or COR019 ("bytes"), and
    # for a Pacemaker configuration by PCM001 or PCM007.
    known: dict[type, object] = (
        {AlteredConf: AlteredConf("lines" if only_surrounded else "bytes", finding)}
        if isinstance(pacemaker_file, Unknown)
        else {PacemakerFile: pacemaker_file._replace(copy_or_template_finding=finding)}
    )
    if Alteration.CUT in harmful and not isinstance(pacemaker_file, Unknown):
        # `hadoctor plan` rejects a change that has `shell_syntax_findings`. The finding is put there because
        # lost text, unlike other alterations, makes a prediction worthless.
        known = {
            PacemakerFile: pacemaker_file._replace(
                shell_syntax_findings=(*pacemaker_file.shell_syntax_findings, finding)
            )
        }
    return subject._replace(
        facts=subject.facts.with_(known),
        original_bytes=file.data,
        allows_edit=lambda edit: edit.span.source is file,
    )


def _manual_fix_advice(
    file: Source, text: Source, harmful: list[Alteration], look_alike_names: str
) -> str:
    """Returns what to do by hand if `text`, the restored form of `file`, may be wrong; empty if it is
    certain."""
    # `cat -A` prints each byte above 127 as `M-` and another character.
    if Alteration.VISIBLE_ENDS in harmful and b"M-" in file.data:
        return "use the original file: cat -A has rewritten characters that are not ASCII"
    if not look_alike_names:
        return ""
    original = restore_configuration(file.data).text if harmful else file.text
    if original.count(SOFT_HYPHEN) > text.text.count(SOFT_HYPHEN):
        return "type these words again: a soft hyphen may stand for '-' or for nothing"
    if invisible_in_value(text.text):
        return "replace them by hand: a quoted value also has an invisible one, which may be meant"
    # A secret that its original line does not contain has been changed by the replacement.
    lines = original.split("\n")
    for start, end in text.secrets_within(0, len(text.data)):
        secret = text.text[start:end].partition("\n")[0].strip("\"'")
        if secret not in lines[min(text.line_number(start), len(lines)) - 1]:
            return "replace them by hand: one is in a secret, and may belong to it"
    return ""


def _first_difference(file: Source, text: Source, *, in_original: bool) -> Span:
    """Returns the first place where the restored `text` differs from `file`.

    The place is normally in the restored text: a report quotes its line, and might not recognise a secret
    in an altered one. With `in_original`, the report can quote a copied prompt."""
    pairs = enumerate(zip(file.data, text.data, strict=False))
    at = next(
        (offset for offset, (old, new) in pairs if old != new), min(len(file.data), len(text.data))
    )
    return (file if in_original else text).span(at, at)
