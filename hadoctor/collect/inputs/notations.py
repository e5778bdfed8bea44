"""Identifies the notation of an input: by its content, or by its name if the content is ambiguous.

Anything that is not in a known notation or saved facts is neither checked nor changed.

Another way to write a Pacemaker configuration needs a reader and two table rows. The rules see only the
model.

1. Write the reader in `hadoctor/collect/inputs/pacemaker.py`, and add it to `_READERS` there. It is a
   function from a `Source` and the `Targets` to a `PacemakerFile`, a `Pacemaker` and the comments for
   hadoctor. Build the CIB's elements, with places in the user's file. `from_crm` is an example.
2. Add a row with the same key to `NOTATIONS`: how to detect it, its programs, how a report says that it is
   rejected, and its file names. The first row that detects a text wins. If `unsupported.py` refuses such
   texts so far, delete that entry.
3. Add samples to `tests/collect/inputs/test_language.py`, and name the notation in `docs/input.md`.

`check` then reads it from files, folders and standard input, and `convert` takes it as input. Writing it
(`PACEMAKER_FORMATS` in `generate/conversion/pacemaker.py`), completion in editors (`_SLOT_FINDERS` in
`cli/lsp/assistance.py`) and limits of its own (`_COUNTS` in `collect/inputs/size_limits.py`) are separate
steps.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

from hadoctor.collect.inputs import embedded, unsupported
from hadoctor.collect.inputs.pcs_output import is_pcs_output
from hadoctor.collect.inputs.restore import Alteration, as_displayed
from hadoctor.collect.inputs.restore_configuration import restore_configuration
from hadoctor.collect.inputs.size_limits import CIB_WITH_STATUS, SIZE_MAX, too_large
from hadoctor.collect.inputs.unsupported import is_packed
from hadoctor.source import Source, TooLargeError
from hadoctor.spelling import suggest
from hadoctor.util.encoding import as_utf8, wide_encoding

CONF = "corosync.conf"
CRM = "crm"
CIB = "cib"
PCS = "pcs"
PCS_CONFIG = "pcs-config"
FACTS = "facts"
BACKUP = "backup"
SAVED_FORMAT = "hadoctor-facts"
"""The beginning of the format name of saved facts."""

_HEAD_SIZE = 65536
_END_SIZE = 512 * 1024
"""The number of bytes at either end of a text that are searched to identify its notation."""
# Patterns are compiled on demand: most inputs need only one or two.
_KEYWORD = (
    r"(?:primitive|rsc_template|group|clone|ms|master|bundle|location|colocation|collocation|order"
    r"|rsc_ticket|property|rsc_defaults|op_defaults|fencing_topology|role|acl_target|acl_group|user"
    r"|tag|alert|monitor|node|xml)"
)
_COMMAND = (
    # crm configure primitive …, crm(live)configure# primitive …
    r"(?i)\bcrm(?:\([^)\n]{0,80}\)[\w/ ]{0,80}#|\s[^\n]{0,80}?\bconf\w*)"
    r"(?:[ \t]*<<[^\n]{1,80})?[\s\\]+"
    rf"{_KEYWORD}[ \t]+[^\s=]"
)
_CRM_ONLY = (
    # Many other files have lines that begin with these words, but not with what follows them here.
    r"(?im)^[ \t]*(?:(?:primitive|rsc_template)[ \t]+\S+[ \t]+(?:[\w-]+:\S|@|params[ \t]|op[ \t]|meta[ \t])"
    r"|(?:property|rsc_defaults|op_defaults)[ \t][^\n]*?[\w-]=|fencing_topology[ \t]+\S"
    r"|(?:colocation|collocation)[ \t]+\S+[ \t]+(?:[+-]?\w+:|\w+[ \t]*$))"
)
_PCS = r"(?m)^[ \t]*pcs(?: -f \S+| -(?!f )\S+)* (?:resource|stonith|constraint|property|cluster) "
_STATEMENT = rf"(?i)[ \t]*{_KEYWORD}[ \t]+(?!\{{)[^\s=]"
"""The beginning of a statement of the crm shell."""
CONTINUATION = r"(?:params|meta|op|rule|attributes|utilization)\b|[\w-]+="
"""The beginning of a line that can only continue a statement of the crm shell."""
_LOST_BACKSLASH = rf"\n[ \t]+(?={CONTINUATION})"
_SECTION = (
    r"(?m)^[ \t]*(?:totem|nodelist|quorum|aisexec|amf|logger_subsys|uidgid)[\s:]*\{(?!\{ ?\w)"
)
"""The beginning of a section that only a corosync.conf has."""
_ANY_SECTION = r"(?m)^[ \t]*([A-Za-z_]\w*)[\s:]*(?:\{[ \t]*)?\{[^\n{}:]*$"
_SHARED_SECTION = (
    # Other programs have these sections, too, so their first line must be a corosync option.
    r"(?m)^[ \t]*(?:logging|interface|service|system|resources|device|nozzle|node)[\s:]*\{[ \t]*\r?\n"
    r"(?:[ \t]*(?:#[^\n]*)?\n)*[ \t]*([\w.]+)[ \t]*:"
)
_PAIR = r"(?m)^[ \t]*([a-z]+\d?_[a-z_]+)[ \t]*:"
"""A `key:` with an underscore, as most options of corosync have."""
_BRACE = r"(?m)(?:[{]|^[ \t]*[}])[ \t\r]*$"
_CONTROL_TAG = r"(?s:\{%.{0,1000}?%\}|\{#.{0,1000}?#\}|<%[^=].{0,1000}?%>)"
"""A tag of a template that prints nothing."""
_COROSYNC_SECTIONS = ("totem", "nodelist", "quorum")
_ALTERED = (
    # No line of a plain configuration begins or ends like this.
    rb"\n[ \t]*[-+>|$`~\d\[(&]|\n[\w./-]+(?:@|:[~/]|\.\w+[:$#]| [A-Z]:)|\n\{[cn]o|\nlines \d"
)
_WRAPPED_STATEMENT = rf"(?<!\\)\n(?!{_KEYWORD} |pcs |crm )[^\s#]".encode()
_ALTERATION_SIGNS = (
    *(b"\0", b"\x1b", b"$\n", b"<pre", b"<code", b"<br", b"\xc2\xa0", b"\xe2\x94"),
    *(b"=\n", b"=\r\n", b'": [', b"Warning: Perm", b"Pseudo-", b"onnection to "),
)
"""Bytes that suggest an alteration: UTF-16, colour codes, `cat -A`, HTML, no-break spaces, the frames that
`bat` draws, quoted-printable, the output of Ansible, and the messages of ssh."""
TEMPLATE_SUFFIXES = (".j2", ".jinja", ".jinja2", ".erb", ".epp", ".tmpl", ".tpl")
"""The endings of the file names of templates."""


class Notation(NamedTuple):
    """A way to write a configuration. `NOTATIONS`, at the end of this file, has a row for each."""

    detect: Callable[[str], object]
    """Whether a text has something that no other notation has."""
    programs: tuple[str, ...]
    """The programs whose releases decide what the text means."""
    rejection_phrase: str
    """The words with which a report says that the file cannot be loaded, such as `pcs rejects`."""
    file_endings: tuple[str, ...] = ()
    """The endings of file names that only this notation has."""
    is_commands: bool = False
    """Whether it is also read from scripts and documents."""
    is_program_output: bool = False
    """Whether it is the output of a program. Editing such a text would have no effect on the cluster."""


class Recognised(NamedTuple):
    """What an input was identified as. `kind` is a notation, FACTS or BACKUP; if it is empty, `why` says
    what the input is and what to do."""

    kind: str
    why: str = ""
    data: bytes = b""
    """The content, decompressed."""
    restored: bytes = b""
    """The content with its alterations undone."""
    alterations: tuple[Alteration, ...] = ()
    compressed: bool = False
    members: tuple[tuple[str, bytes], ...] = ()
    """The configurations in a backup, with their names."""
    exceeds_limit: bool = False


def recognise(name: str, data: bytes, kind: str = "") -> Recognised:
    """Detects what an input is. `kind` is its notation, if already known."""
    if not unsupported.is_packed(data):
        return _recognise_unpacked(name, data, kind)
    from hadoctor.collect.inputs.unpack import unpack

    content = unpack(data, SIZE_MAX)
    if isinstance(content, str):
        return Recognised("", content)
    if isinstance(content, dict):
        return Recognised(BACKUP, members=tuple(content.items()))
    return _recognise_unpacked(re.sub(r"\.(?:gz|bz2|xz|zip)$", "", name), content, kind)._replace(
        compressed=True
    )


def _recognise_unpacked(name: str, data: bytes, kind: str) -> Recognised:
    if why := unsupported.describe_binary(data):
        return Recognised("", why)
    if why := too_large("", data):
        return Recognised("", why, exceeds_limit=True)
    recognised = Recognised(kind, "", data, data)
    if embedded.is_document(Source(name, data)) and not wide_encoding(data):
        # Only people read a document, so it is checked as they see it.
        data = as_displayed(data).text.replace("\0", "").encode("latin-1")
        recognised = recognised._replace(restored=data)
    if b"\0" not in data and embedded.has_markup(Source(name, data)):
        kind = kind or _embedded_notation(name, data.decode("latin-1"))
        return recognised._replace(kind=kind) if kind else _without_code(name, data)
    if _may_be_altered(data) and not unsupported.describe_structured(_decode(data[:_HEAD_SIZE])):
        text, alterations, _ = restore_configuration(data)
        if alterations:
            recognised = recognised._replace(
                restored=text.encode("latin-1"), alterations=alterations
            )
    if not kind:
        kind, why, *_ = _identify(name, _decode(recognised.restored))
    # A byte order mark is removed only from pcs commands and the output of pcs. The readers of the other
    # notations report it, as the real programs reject it. It also stays before the `#!` of a script, which it
    # breaks.
    if kind in (PCS, PCS_CONFIG) and re.match(rb"\xef\xbb\xbf(?!#!)", recognised.restored):
        recognised = recognised._replace(
            restored=recognised.restored[3:], alterations=(Alteration.BOM, *recognised.alterations)
        )
    if limit := not why and too_large(kind, recognised.restored):
        return Recognised("", limit, exceeds_limit=True)
    return Recognised("", why) if why else recognised._replace(kind=kind)


def _without_code(name: str, data: bytes) -> Recognised:
    """Returns why a document or playbook has no configuration that can be read."""
    source = Source(name, data)
    if embedded.container_kind(source) != "playbook":
        return Recognised("", unsupported.NO_CODE)
    from hadoctor.collect.inputs.embedded.ansible_tasks import parse_file
    from hadoctor.syntax.yaml import YamlError, misplaced_no_break_space

    if space := misplaced_no_break_space(source):
        return Recognised("", str(space))
    try:
        parse_file(source)
    except TooLargeError as error:
        return Recognised("", str(error), exceeds_limit=True)
    except YamlError as error:
        is_rendered_first = is_template(name) and re.search(rb"\{[{%]", data)
        return Recognised("", unsupported.YAML_TEMPLATE if is_rendered_first else str(error))
    return Recognised("", unsupported.NO_CODE)


def limit_exceeded_by(name: str, data: bytes, *, reads_status: bool = False) -> str:
    """Returns a message about the limit that a text exceeds, or an empty string. Only its beginning decides
    what it is, so this is quick enough to come before any reader. `reads_status` says whether the history of
    operations in a CIB will be read."""
    if len(data) <= _HEAD_SIZE:
        return ""
    if why := too_large("", data):
        return why
    from hadoctor.facts.logs.scan import has_times

    # A log that follows a configuration does not count towards its limits.
    if has_times(data[-4096:]):
        return ""
    head = data[:_HEAD_SIZE]
    kind = _recognise_unpacked(name, head.rpartition(b"\n")[0] or head, "").kind
    return too_large(CIB_WITH_STATUS if kind == CIB and reads_status else kind, data)


def saved_facts_in(data: bytes) -> bytes | None:
    """Returns the saved facts in a file, unpacked and restored; None if it has something else. Raises
    UnpackError."""
    from hadoctor.collect.inputs.compression import UnpackError
    from hadoctor.collect.inputs.unpack import decompress

    data = decompress(data, SIZE_MAX) if is_packed(data) else data
    head = as_utf8(data[:1000])
    # Other text may come first, such as the banner of a login.
    if not (SAVED_FORMAT.encode() in head or begins_like_saved_facts(head)):
        return None
    if why := too_large(FACTS, data):
        raise UnpackError(why)
    restored = _recognise_unpacked("", data, "")
    if restored.kind == FACTS:
        return restored.restored
    return data if SAVED_FORMAT.encode() in data[:200] else None


def _may_be_altered(data: bytes) -> bool:
    """Returns whether a text may have been altered by copying. This quick test saves restoring plain
    files."""
    ends = data if len(data) < 2 * _HEAD_SIZE else data[:_HEAD_SIZE] + b" " + data[-_HEAD_SIZE:]
    bare = ends.strip()
    # Besides those signs: no LF line ends, a prefix, a wrapped statement, or other text around JSON or XML.
    return (
        any(trace in ends for trace in _ALTERATION_SIGNS)
        or b"\n" not in bare
        or (not bare.startswith(b"<") and re.search(rb"(?m)>\r?$", ends) is not None)
        or _begin_alike(bare[:4096])
        or (b"primitive " in ends and re.search(_WRAPPED_STATEMENT, ends) is not None)
        or (SAVED_FORMAT.encode() in ends and bare[:1] + bare[-1:] != b"{}")
        or (b"<configuration" in ends and bare[:1] + bare[-1:] != b"<>")
        or re.search(_ALTERED, b"\n" + ends) is not None
    )


def _begin_alike(head: bytes) -> bool:
    """Returns whether three lines in a row begin with the same word, as they would with a prefix, or the
    first line begins with a name."""
    shapes = re.sub(rb"\d+", b"0", head)
    repeated = rb"(?m)^(?![#<]|pcs |crm |primitive |node )(\S+)(?!\S).*\n\1(?!\S).*\n\1(?!\S)"
    return bool(re.match(rb"[\w.-]+(?:: | +\| )", head) or re.search(repeated, shapes))


def may_be_typeset(recognised: Recognised) -> bool:
    """Returns whether the syntax may have look-alikes of ASCII characters, such as the quotes and dashes of a
    word processor. In a corosync.conf, only those at the beginning of a line are restored."""
    if recognised.data.isascii():
        return False
    return recognised.kind != CONF or bool(
        # These bytes begin the UTF-8 forms of typographic spaces, dashes, quotes and ligatures.
        re.search(rb"(?m)^[ \t]*\w*[\xc2\xe2\xe3\xef]", recognised.data)
    )


def is_template(path: str) -> bool:
    """Returns whether the name of a file says that its placeholders are filled in later."""
    *folders, name = path.split("/")
    named = name.endswith((*TEMPLATE_SUFFIXES, ".in")) or re.search(r"[._-](?:template|tmpl)", name)
    return bool(named or {"template", "templates"}.intersection(folders))


def has_template_tags(file: str, kind: str, head: bytes) -> bool:
    """Returns whether a file has Jinja or ERB tags outside comments. Release 0.1 skipped exactly these
    files, so they do not count. In crm text and XML, braces can also be part of a value, such as a
    password."""
    if not any(tag in head for tag in (b"{{", b"{%", b"<%")):
        return False

    def has(pattern: bytes) -> bool:
        # Comments match first and leave group 1 empty, which skips them.
        return any(match[1] for match in re.finditer(rb"(?m)^[ \t]*#.*|" + pattern, head))

    if kind == CONF or file.endswith(TEMPLATE_SUFFIXES):
        return has(rb"(\{\{|\{%|<%)")
    value = rb"(?:passw\w*|secret)=[\"'].*?[\"']|(\{\{ ?\w[^{}\n]*\}\}|<%=)"
    return has(rb"^[ \t]*(\{%|<%)") or has(value)


DESCRIBED_ADDRESS = (
    r"(?<=addr:)[ \t]*(?P<described>"
    r"(?i:\w{0,80}ip_addr\w{0,80}|your_\w+|\w{1,80}_address|\w{0,80}(?:private|public)_ip)"
    r"|\w{1,80}_IP(?:_?\d)?|IP_\w+)(?!\S)"
)
"""An address in a corosync.conf that only says what belongs there: `server_A_private_IP_address`."""


def may_have_placeholders(data: bytes, kind: str) -> bool:
    """Returns whether a text may have placeholders. This quick test saves a full search of other files."""
    if kind not in (CONF, CRM, CIB, PCS):
        return False
    angle = (b'="<', b"='<", b"<%", b"&lt;") if kind == CIB else (b"<",)
    # These characters begin placeholders such as `@NAME@`, `%%name%%`, `__NAME__` and `<name>`.
    if any(sign in data for sign in (b"@", b"%%", b"__", b"`", *angle)):
        return True
    # `$id=` and `$role=` are syntax of the crm shell, and a brace at the end of a line opens a section.
    if b"$" in data and data.count(b"$") > data.count(b"$id=") + data.count(b"$role="):
        return True
    return data.count(b"{") > data.count(b"{\n") + data.count(b"{\r\n")


def notation_by_name(base: str) -> str:
    """Returns the notation that a file name suggests, if any."""
    kinds = (kind for kind, notation in NOTATIONS.items() if base.endswith(notation.file_endings))
    return CONF if base.startswith(CONF) else next(kinds, "")


def _identify(name: str, text: str) -> Recognised:
    """Returns the notation of a text, or why it has none. Only `kind` and `why` of the result are set."""
    if is_saved_facts(text):
        return Recognised(FACTS)
    base = name.rpartition("/")[2]
    notation_of_name = notation_by_name(base)
    if _is_xml(text) and not (notation_of_name == CONF and re.search(_SECTION, text)):
        message = unsupported.describe_xml(text)
        return Recognised("" if message else CIB, message)
    if embedded_kind := _embedded_notation(name, text):
        return Recognised(embedded_kind)
    if message := _describe_foreign(text, notation_of_name):
        return Recognised("", message)
    code = unsupported.without_comments(text) if base.endswith(embedded.WITH_COMMENTS) else text
    kind = notation_of_name or _notation_by_content(code.replace("\xc2\xa0", " "))
    # The content counts more than the name, where it leaves no doubt.
    if (
        notation_of_name == CRM
        and "totem" in text
        and _notation_by_content(text) == CONF
        and not _is_crm(text[:_END_SIZE])
    ):
        kind = CONF
    elif notation_of_name == CONF and "{" not in text and _is_crm(text[:_END_SIZE]):
        kind = CRM
    elif notation_of_name and is_pcs_output(text):
        kind = _notation_by_content(text) or notation_of_name
    if not kind:
        return Recognised("", unsupported.describe_other_file(base, text))
    is_script = base != CONF and re.match(r"#!.*\b(?:ba|da|k|z)?sh\b", text)
    # `_embedded_notation` has found no command that this script runs, so it can only mention them.
    if is_script and (
        not _notation_by_content(text) if notation_of_name else NOTATIONS[kind].is_commands
    ):
        return Recognised("", unsupported.ONLY_QUOTES)
    if kind == CRM and not notation_of_name and _only_holds_crm(base, code):
        return Recognised("", unsupported.AS_VALUES)
    message = (
        ""
        if notation_of_name
        else unsupported.describe_embedded(base, text, commands=NOTATIONS[kind].is_commands)
    )
    return Recognised("" if message else kind, message)


def _only_holds_crm(base: str, code: str) -> bool:
    """Returns whether a text is in another language, with crm commands or statements as its values."""
    # The commands are values if no crm text remains once the `crm` after each opening quote is removed.
    quoted = not _is_crm(re.sub(r"[\"']crm ", "", code[:_END_SIZE])) and _runs_crm(code)
    return (quoted or base.endswith(embedded.WITH_COMMENTS)) and not _has_statements(code)


def _embedded_notation(name: str, text: str) -> str:
    """Returns the notation of the first configuration in a script, a document or a playbook."""
    if not name.lower().endswith(embedded.DOCUMENTS) and unsupported.describe_structured(text):
        return ""
    try:
        parts = embedded.parts(Source(name, text.encode("latin-1")))
    except TooLargeError:
        # Any notation will do: reading the file raises the error again, and reports it.
        return PCS if re.search(r"\b(?:pcs|crm|pacemaker|totem)[ _]", text) else ""
    return parts[0].kind if parts else ""


def _describe_foreign(text: str, notation_of_name: str) -> str:
    """Returns the message for a text that is clearly not a configuration; otherwise empty. If its file name
    suggests a notation, the content has to be even clearer."""
    if message := unsupported.describe_structured(text):
        return message
    message = "" if is_pcs_output(text) else unsupported.describe_tool_output(text)
    if message and not re.search(_SECTION, text) and not _runs_crm(text):
        return message
    if notation_of_name:
        return (
            unsupported.BINARY
            if unsupported.is_noise(text) and not _notation_by_content(text)
            else ""
        )
    message = unsupported.describe_playbook(text) or unsupported.describe_surrounded(text)
    # Comments and descriptions in a configuration may quote other things.
    bare = unsupported.without_comments(text[:_END_SIZE]).lstrip() if message else ""
    begins = message and (re.match(_SECTION, bare) or re.match(rf"{_KEYWORD} ", bare))
    return unsupported.describe_unreadable(text) or ("" if begins else message)


def is_misnamed(kind: str, head: bytes) -> bool:
    """Returns whether a file has the name of a configuration, but is in another language: most of its lines
    begin with a word that the notation `kind` does not have. An empty or damaged file is not misnamed."""
    if unsupported.is_packed(head) or b"\0" in head or _notation_by_content(_decode(head)):
        return False
    text = _decode(_recognise_unpacked("", head, kind).restored)
    if _notation_by_content(text):
        return False
    from hadoctor.model.options import OPTIONS

    code = re.sub(rf"{_CONTROL_TAG}|\\\r?\n", " ", unsupported.without_comments(text))
    # A line that begins with a placeholder or closes a section tells nothing.
    lines = re.findall(r"(?m)^[ \t]*(?!\{\{|<%|\})(\S.*)", code)[:100]
    known, first_word = (
        [*re.findall(r"\w+", _KEYWORD), "params", "op", "meta"],
        r"(\w+)(?:\s+(?:\{\{|[^\s=:{])|\s*$)",
    )
    if kind == CONF:
        known = [*_COROSYNC_SECTIONS, *(option.key for option in OPTIONS)]
        # YAML and INI files may have the same words, but no sections in braces.
        known, first_word = (
            known if len(lines) < 3 or re.search(_BRACE, code) else [],
            r"([\w.]+)\s*(?:[:={]|$)",
        )
    words = [match[1] for line in lines if (match := re.match(first_word, line))]
    return 2 * sum(word in known or bool(suggest(word, known)) for word in words) < len(lines)


def certain_kind(name: str, head: bytes) -> str:
    """Returns the kind of a file in a folder, by its beginning; empty if it is not certain."""
    if unsupported.is_packed(head):
        return ""
    # Any notation would do here: passing one skips the detection, so the text is only restored.
    text = _decode(_recognise_unpacked(name, head, CIB).restored)
    if _is_xml(text):
        return CIB if _is_cib(text) else ""
    if begins_like_saved_facts(text.encode("latin-1")):
        return FACTS
    if unsupported.describe_structured(text) or unsupported.describe_tool_output(text):
        return ""
    if re.search(r"(?m)^[ \t]*(?:totem|nodelist)[ \t:]*\{", text):
        # A corosync.conf inside a script does not count, but the script's crm commands do.
        return (
            CONF
            if not unsupported.describe_embedded(name, text)
            else CRM
            if _runs_crm(text)
            else ""
        )
    plain = (
        (kind, notation)
        for kind, notation in NOTATIONS.items()
        if notation.is_commands or notation.is_program_output
    )
    return next((kind for kind, notation in plain if notation.detect(text)), "")


def _is_xml(text: str) -> bool:
    head = text[:_HEAD_SIZE].lstrip()
    return head.startswith("<") and bool(re.match("<[?!A-Za-z_]", head))


def _is_cib(text: str) -> bool:
    return _is_xml(text) and bool(re.search(r"<(?:cib|crm_config)[\s/>]", text))


def begins_like_saved_facts(head: bytes) -> bool:
    """Returns whether these are the first bytes of saved facts, in any order of keys. Only `facts` and
    `texts` are long enough to push the name of the format out of them."""
    short_value = rb'"(?:node|taken)"\s*:\s*"?[^",]*"?\s*,\s*'
    telling_key = rb'"(?:format"\s*:\s*"%s|facts"\s*:\s*\{|texts"\s*:\s*\{\s*"[\w./-]+"\s*:\s*\{)'
    pattern = rb"(?:\xef\xbb\xbf)?\s*\{\s*(?:%s)*%s" % (
        short_value,
        telling_key % SAVED_FORMAT.encode(),
    )
    return re.match(pattern, head) is not None


def is_saved_facts(text: str) -> bool:
    """Returns whether a text contains the saved facts of a node, in any order of keys."""
    return text.lstrip().startswith("{") and bool(
        re.search(rf'"format"\s*:\s*"{SAVED_FORMAT}', text)
    )


def _decode(data: bytes) -> str:
    """Decodes a text with one character per byte, so that offsets stay valid, and drops its byte order
    mark."""
    return data.removeprefix(b"\xef\xbb\xbf").decode("latin-1")


def _notation_by_content(text: str) -> str:
    text = text if len(text) < 2 * _END_SIZE else f"{text[:_END_SIZE]}\n{text[-_END_SIZE:]}"
    kind = next((kind for kind, notation in NOTATIONS.items() if notation.detect(text)), "")
    return kind or (CONF if _is_damaged_conf(text) else CRM if _has_statements(text) else "")


def _is_crm(text: str) -> bool:
    """Returns whether a text contains statements or commands that exist only in the crm shell."""
    if text.startswith("#!"):
        # Comments in a script may mention commands that it does not run.
        text = unsupported.without_comments(text)
    if re.search(_CRM_ONLY, text) or ("crm" in text and re.search(_COMMAND, text)):
        return True
    # A statement may go on in the next line, and blanks in the tag of a template do not separate words.
    joined = re.sub(r"\\\r?\n|\{\{.{0,300}?\}\}|<%=.{0,300}?%>", "_", text)
    return joined != text and bool(re.search(_CRM_ONLY, joined))


def _is_pcs(text: str) -> bool:
    return "pcs " in text and bool(re.search(_PCS, text))


def _runs_crm(text: str) -> bool:
    """Returns whether a text has `crm configure` commands outside comments."""
    return "crm" in text and bool(
        re.search(_COMMAND, unsupported.without_comments(text[:_END_SIZE]))
    )


def _is_damaged_conf(text: str) -> bool:
    """Returns whether a text is a corosync.conf even though none of its own sections is written
    correctly."""
    # A key in quotes is the sign of JSON with comments.
    if not re.search(_BRACE, text) or re.search(r'(?m)^[ \t]*"[^"\n]+"\s*:', text):
        return False
    # Other formats with braces end most lines with a semicolon, and have few `key: value` lines.
    if (
        len(re.findall(r"(?m);[ \t\r]*$", unsupported.without_comments(text)))
        > text.count(": ") + 1
    ):
        return False  # DRBD, nginx and others
    from hadoctor.model.options import OPTIONS

    keys, text = {option.key for option in OPTIONS}, text[:_HEAD_SIZE]
    if any(key in keys for key in re.findall(_PAIR, text)) or re.search(r"\bring\d_addr\b", text):
        return True
    shared = re.findall(_SHARED_SECTION, text)[:10]
    if any(key in keys or ("_" in key and suggest(key, sorted(keys))) for key in shared):
        return True
    sections = set(re.findall(_ANY_SECTION, text))
    return any(suggest(section, _COROSYNC_SECTIONS) for section in sections)


def _has_statements(text: str) -> bool:
    """Returns whether most lines are statements of the crm shell."""
    # The control tags of a template are not statements, but a tag may give a resource its name.
    code = re.sub(_CONTROL_TAG, "", text[:_HEAD_SIZE]).replace("primitive {{", "primitive _")
    lines = re.sub(rf"\\\r?\n|{_LOST_BACKSLASH}", " ", code).splitlines()
    lines = [line for line in lines if line.strip() and not line.lstrip().startswith("#")]
    lines = [line for line in lines if line.strip() not in ("configure", "verify", "commit")]
    return bool(lines) and 2 * sum(bool(re.match(_STATEMENT, line)) for line in lines) >= len(lines)


_CRM_NAMES = (".crm", "cib.txt", "configure_show.txt", "crm_configure_show")
_CRM_PROGRAMS = ("pacemaker", "crmsh")
NOTATIONS = {
    CONF: Notation(re.compile(_SECTION).search, ("corosync",), "corosync will not start with"),
    PCS_CONFIG: Notation(
        is_pcs_output, ("pacemaker",), "Pacemaker rejects", is_program_output=True
    ),
    CRM: Notation(_is_crm, _CRM_PROGRAMS, "the crm shell rejects", _CRM_NAMES, True),
    CIB: Notation(_is_cib, ("pacemaker",), "Pacemaker rejects"),
    PCS: Notation(_is_pcs, ("pacemaker", "pcs"), "pcs rejects", (".pcs",), is_commands=True),
}
