"""Reports that a text was altered by copying or editing. One finding names the alteration, and the rules
check the restored text."""

from __future__ import annotations

import re

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.language import CIB, CONF, CRM, NOTATIONS
from hadoctor.collect.inputs.restore import (
    LOOK_ALIKE,
    TYPOGRAPHIC_DASH,
    Alteration,
    ascii_replacements,
    restore,
    substitute,
)
from hadoctor.facts import Unknown
from hadoctor.facts.kinds import AlteredConf, PacemakerFile
from hadoctor.facts.subject import Subject, allow_no_edit
from hadoctor.finding import Blocks, Edit, Finding, Fix, Severity, guided
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.invalid_text import bad_names
from hadoctor.phrase import REJECTED
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.corosync import parse
from hadoctor.target import Target, Targets

_REJECTION_REASONS = {CONF: REJECTED, CIB: "it is not valid XML"}
"""Why an altered file cannot be used, for the notations that have a wording of their own."""
_SURROUNDING_TEXT = {Alteration.PROMPT, Alteration.FENCE}
"""The alterations that only add lines around the text."""
_NEEDS_MANUAL_FIX = {
    *(Alteration.GREP, Alteration.DIFF, Alteration.QUOTED, Alteration.HOST, Alteration.HOSTS),
    *(Alteration.HTML, Alteration.FENCE, Alteration.SURROUNDED, Alteration.CUT),
}
"""The alterations that get no automatic fix: lines may be missing from the text, or a fix would delete what
somebody wrote around it."""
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
    original = restore(file.data).text if harmful else file.text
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


def without_look_alikes(data: bytes, kind: str, targets: Targets) -> tuple[bytes, str]:
    """Replaces the look-alikes of ASCII characters, such as typographic quotes and dashes, in the syntax of a
    text. Returns the new text, and the names of the replaced characters.

    The text is unchanged if the real program accepts it with the look-alikes."""
    text, replacer = data.decode("latin-1"), LookAlikeReplacer()
    if kind == CONF:
        return replacer.corosync(text).encode("latin-1"), replacer.description
    if kind == CIB:
        plain = data if _is_well_formed(data) else replacer.xml(text).encode("latin-1")
        return plain, replacer.description
    # A soft hyphen is either a hyphen or nothing: take the text in which the crm shell finds the fewest
    # errors. The original wins a tie.
    candidates = [replacer.crm(text).encode("latin-1")]
    if not replacer.description:
        return data, ""
    if SOFT_HYPHEN in text:
        candidates.append(LookAlikeReplacer("").crm(text).encode("latin-1"))
    best = min((data, *candidates), key=lambda candidate: _count_crm_errors(candidate, targets))
    return best, "" if best is data else replacer.description


def _is_well_formed(data: bytes) -> bool:
    """Returns whether the text is well-formed XML. A text with a DOCTYPE, which may define anything, counts
    as well-formed and is left to our own parser."""
    from pyexpat import ExpatError, ParserCreate

    try:
        return b"<!DOCTYPE" in data or bool(ParserCreate().Parse(data, True))
    except (ExpatError, ValueError, LookupError):
        return False


def _count_crm_errors(data: bytes, targets: Targets) -> int:
    """Returns how many errors the crm shell would report, not counting references to undefined ids."""
    from hadoctor.model.crm.load import load

    try:
        parts = embedded.parts_or_whole(Source("", data), CRM)
        loaded = (load(part.source, targets) for part in parts if part.kind == CRM)
        return sum(
            refusal.rejects_configuration and not refusal.is_undefined_name
            for text in loaded
            for refusal in text.refusals
        )
    except TooLargeError:
        # The size stands for a very high count, so that this text is not preferred.
        return len(data)


SOFT_HYPHEN = "\xc2\xad"
_SPACE = r"(?:\xc2\xa0|\xe2\x80[\x80-\x8a\xaf]|\xe3\x80\x80)"
_LIGATURE = r"\xef\xac[\x80-\x86]"
_DOUBLE_QUOTE = r"\xe2\x80[\x9c-\x9e\xb3]|\xc2[\xab\xbb]"
_SINGLE_QUOTE = r"\xe2\x80[\x98-\x9a\xb2]"


class LookAlikeReplacer:
    """Replaces look-alikes of ASCII characters, and records their names. `soft_hyphen` is the replacement
    for a soft hyphen."""

    def __init__(self, soft_hyphen: str = "-") -> None:
        self._soft_hyphen = soft_hyphen
        self._names: dict[str, None] = {}
        """The names of the replaced characters, as an ordered set."""

    @property
    def description(self) -> str:
        """Returns what was replaced, for a message; empty if nothing."""
        return f"{' and '.join(self._names)} in the text" if self._names else ""

    def crm(self, text: str) -> str:
        return self._replace_outside_values(r"^[ \t]*#.*", r"\s|\Z|" + _SPACE, text)

    def xml(self, text: str) -> str:
        # Word processors make one dash of the two hyphens that begin and end a comment.
        dashes = rf"(?:{TYPOGRAPHIC_DASH}){{1,2}}"
        plain = re.sub(rf"<!(?:--|{dashes})([^<>]*?)(?:--|{dashes})>", r"<!--\1-->", text)
        if plain != text:
            self._names["a typographic dash"] = None
        return self._replace_outside_values(
            r"\A\xef\xbb\xbf|<!--[\s\S]*?(?:-->|\Z)", r"[\s/>?]|" + _SPACE, plain
        )

    def corosync(self, text: str) -> str:
        """Replaces only the look-alikes that break whole lines. COR019 reports each of the others in its
        place."""
        if re.search(rf"(?m)^[ \t]*{_SPACE}", text):
            blanks = rf"(?:[ \t]|{_SPACE})"
            # The groups: the indentation, a comment, a key, and the blanks after the key.
            layout = rf"(?m)^({blanks}*)(?:(#.*)|([\w.]+:?)({blanks}+))?"
            text = re.sub(
                layout,
                lambda line: (
                    self._replace_all(line[1])
                    + (line[2] or line[3] or "")
                    + self._replace_all(line[4] or "")
                ),
                text,
            )
        if re.search(rf"(?m)^[ \t]*\w*{_LIGATURE}", text):
            text = re.sub(
                rf"(?m)^[ \t]*#.*|{_LIGATURE}",
                lambda match: self._replace_character(match[0]),
                text,
            )
        return text

    def _replace_outside_values(self, comment: str, after_value: str, text: str) -> str:
        """Returns the text with ASCII quotes around values, and ASCII characters between the values. Text
        that matches `comment` stays as it is. `after_value` matches what can follow a closing quote."""
        forms = [comment, rf"\"[^\"\n]*\"(?={after_value})"]
        forms += (
            rf"({ascii_quote}|{typographic})((?:(?!{ascii_quote}|{typographic}).)*)({ascii_quote}|{typographic})(?={after_value})"
            for ascii_quote, typographic in (('"', _DOUBLE_QUOTE), ("'", _SINGLE_QUOTE))
        )
        forms += r"\"[^\"\n]*\"|'[^'\n]*'", LOOK_ALIKE
        # If no word has a plain hyphen and a name has a dash, the word processor has replaced all hyphens.
        # Those in values are then restored too.
        all_hyphens_lost = re.search(r"\w-\w", text) is None and re.search(
            rf"(?:{TYPOGRAPHIC_DASH})\w+=", text
        )

        def inside(value: str) -> str:
            return (
                re.sub(
                    rf"(?<=\w)(?:{TYPOGRAPHIC_DASH})",
                    lambda dash: self._replace_character(dash[0]),
                    value,
                )
                if all_hyphens_lost
                else value
            )

        def piece(match: re.Match[str]) -> str:
            if match.lastindex is None:
                return (
                    inside(match[0]) if match[0][0] in "\"'" else self._replace_character(match[0])
                )
            # Each of the two forms with typographic quotes has three groups. Take those of the form that
            # matched.
            first, value, last = match.groups()[match.lastindex - 3 : match.lastindex]
            return self._replace_character(first) + inside(value) + self._replace_character(last)

        return substitute("(?m)" + "|".join(forms), piece, text)

    def _replace_all(self, text: str) -> str:
        return re.sub(LOOK_ALIKE, lambda match: self._replace_character(match[0]), text)

    def _replace_character(self, character: str) -> str:
        if character not in ascii_replacements():
            return character
        meant, name = ascii_replacements()[character]
        self._names[name] = None
        return self._soft_hyphen if character == SOFT_HYPHEN else meant


def invisible_in_value(text: str) -> bool:
    """Returns whether a quoted value has an odd space, or a character without width."""
    invisible = rf"{_SPACE}|{SOFT_HYPHEN}|\xe2\x80[\x8b-\x8d]|\xe2\x81\xa0"
    values = re.finditer(r"""(?m)^[ \t]*#.*|("[^"\n]*"|'[^'\n]*')""", text)
    return any(value[1] and re.search(invisible, value[1]) for value in values)
