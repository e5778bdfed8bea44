"""Recognises files that people pass by mistake, and suggests what to pass instead.

Most functions return the message for the user, or an empty string if the text is not of their kind."""

from __future__ import annotations

import re
from typing import NamedTuple

NOT_RECOGNISED = (
    "not recognised as corosync.conf, crm text, CIB XML or saved facts; the name corosync.conf"
    " (for standard input: --stdin-name corosync.conf) has it checked as one"
)
NO_CODE = "no code block or task with a cluster configuration"
ONLY_QUOTES = "a script that only mentions commands, or runs none that configure a cluster"
AS_VALUES = "crm text as a value in another file; check what it creates: crm configure show"
YAML_TEMPLATE = (
    "a template that is only YAML after Jinja has filled it in; check the file that results"
)
EMPTY = "the file is empty"
NO_STATEMENT = "the text has no statement"

_HEAD_SIZE = 65536
COMPANIONS = ("sbd", "hosts", "authkey", "ip-addr.json")
"""Files that are read together with a configuration next to them."""
PROGRAM_SUFFIXES = (".c", ".go", ".h", ".js", ".pp", ".py", ".rb", ".tf", ".ts")
"""The endings of source code in other programming languages."""
_SCRIPT_AND_PAGE_SUFFIXES = (".adoc", ".html", ".md", ".rst", ".sh", ".yaml", ".yml")
"""The endings of scripts, documents and playbooks, in which a configuration may be embedded."""
_CIB = r"<(?:cib|configuration)[\s/>]"
_CIB_PART = r"<(?:primitive|rsc_[a-z]+|nvpair|fencing-level) |<node [^<>]*uname=|<crm_config[\s/>]"
_DELETE_CONTROLS = dict.fromkeys((*range(1, 9), *range(14, 27), *range(28, 32)))
"""A table for `str.translate` that deletes control characters, except NUL, white space and ESC."""
BINARY = "binary data, not a configuration"
_DIFF = r"(?m)^--- [^\n]*\n\+\+\+ [^\n]*\n@@ -"
_CRMSH_FILE_SIGNS = (("\n%generate", r"(?m)^%name "), ("\nactions:", r"(?m)^shortdesc:"))
"""Pairs of a substring that is fast to search for and a pattern, for templates and scripts of the crm
shell."""
_WEB_PAGE = (
    rb"(?i)(?:\xef\xbb\xbf)?\s*(?:<\?xml[^<>]*>\s*)?<(?:!doctype html|html|head|body|h1|error)\b"
)
_JSON = r"\s*(?:\{\s*(?:\"|\}\s*\Z)|\[\s*(?:[\"{\[\]]|-?\d+\s*[,\]]))"


class _Output(NamedTuple):
    """The output of a program. Every such text contains `hint`, which is faster to search for than
    `pattern`."""

    hint: str
    pattern: str
    what: str
    """What the text is, for the message."""
    instead: str
    """What the user should do instead."""


_GIVE_CIB = "give the CIB instead: pcs cluster cib > cib.xml"
_DIAGNOSE = "run: hadoctor diagnose FILE"
_STATUS = "status output (pcs status, crm status or crm_mon)", _DIAGNOSE
_OUTPUTS = (
    _Output("Quorate:", r"(?m)^Quorate: ", "output of corosync-quorumtool", _DIAGNOSE),
    _Output("Local node ID", r"(?m)^Local node ID \d", "output of corosync-cfgtool", _DIAGNOSE),
    _Output("Cluster Summary:", r"(?m)^Cluster Summary:", *_STATUS),
    _Output("Current DC: ", r"(?m)^[ \t]*(?:\* )?Current DC: ", *_STATUS),
    _Output(
        ") = ",
        r"(?m)^[\w.]+ \((?:[ui](?:8|16|32|64)|flt|dbl|str|bin)\) = ",
        "output of corosync-cmapctl",
        _DIAGNOSE,
    ),
)

_PCS = r"\bpcs (?:-f \S+ )?(?:resource|stonith|constraint|property|cluster setup) "
_PCS_IN_OTHER_TEXT = f"pcs commands; {_GIVE_CIB}"
_OTHER_YAML = (
    "YAML, e.g. an Ansible playbook; check what it creates: crm configure show | hadoctor check -"
)
NOTHING_TO_READ = (NOT_RECOGNISED, NO_CODE, ONLY_QUOTES, _PCS_IN_OTHER_TEXT, _OTHER_YAML)
"""The messages for a file in which no reader has found a command. `unread_commands` may know the reason."""
_WEAK_SIGNS = (
    (_PCS, _PCS_IN_OTHER_TEXT),
    (
        r"\):\s+(?:Started|Stopped|FAILED)\b|^[ *]*Online: \[|^Failed (?:Resource )?Actions:",
        "; ".join(_STATUS),
    ),
    (
        r"\[(?:TOTEM|KNET|QUORUM|MAIN) *\]|\b(?:pacemaker-\w+d|crmd|pengine) *[\[:]",
        f"a log; {_DIAGNOSE}",
    ),
    (r"^SBD_\w+=", "SBD settings; put them next to the configuration as 'sbd', and check that"),
    (r"^\[\[?(?:nodes|addresses|fencing)\]", "a cluster description; run: hadoctor generate FILE"),
    (
        r"\btotem \{ .{0,200}\bversion:",
        "a corosync.conf that has lost its line ends; copy it again",
    ),
)
"""Pairs of a pattern and the message for the user. These patterns are less reliable than those of `_OUTPUTS`,
so they are only tried on texts that are known not to be a configuration."""


def is_packed(data: bytes) -> bool:
    """Returns whether data is compressed (gzip, bzip2, xz) or an archive (zip, tar)."""
    magic = (b"\x1f\x8b", b"BZh", b"\xfd7zXZ\0", b"PK\x03\x04")
    # A tar header has its magic word at offset 257.
    return data.startswith(magic) or data[257:263] in (b"ustar\0", b"ustar ")


def describe_encrypted(head: bytes) -> str:
    """Returns the message for a file whose content is encrypted, or stored outside the repository."""
    if head.startswith(b"$ANSIBLE_VAULT;"):
        return "encrypted; run: ansible-vault view FILE | hadoctor check -"
    starts = (
        b"\0GITCRYPT",
        b"-----BEGIN PGP MESSAGE",
        b"-----BEGIN AGE ENC",
        b"age-encryption.org/",
    )
    if head.startswith(starts) or b'"ENC[AES256_GCM,' in head[:100]:
        return "encrypted; decrypt it and pipe the text to: hadoctor check -"
    return (
        "stored in Git LFS; run: git lfs pull"
        if head.startswith(b"version https://git-lfs")
        else ""
    )


def is_error_message(head: bytes) -> bool:
    """Returns whether a file begins with the message of a command that should have written it, or is the
    web page that a failed download has left."""
    if re.match(_WEB_PAGE, head):
        return True
    reason = rb"error|failed|denied|no such file|not found|refused|could not|unable to"
    return re.match(rb"(?i)\s*(?:error:|could not |[\w./-]+: .*(?:%s))" % reason, head) is not None


def describe_binary(data: bytes, command: str = "check") -> str:
    """Returns the message for a binary file that is recognised by its first bytes. `command` is the one that
    was given the file."""
    if data.startswith(b"\x28\xb5\x2f\xfd"):
        return f"zstd data; unpack it first: zstdcat FILE | hadoctor {command} -"
    # RTF, and the binary format of Microsoft Office.
    if data.startswith((b"{\\rtf", b"\xd0\xcf\x11\xe0")):
        return "a document of a word processor; save it as plain text"
    if why := describe_encrypted(data):
        return why
    if is_packed(data):
        return "damaged, or compressed twice; unpack it first"
    # Programs, PDF, PNG and databases.
    return (
        BINARY if data.startswith((b"\x7fELF", b"%PDF-", b"\x89PNG", b"SQLite format 3\0")) else ""
    )


def describe_structured(text: str) -> str:
    """Returns the message for JSON, a diff, a manual page, or a script or template of the crm shell,
    whatever its content."""
    if text.lstrip()[:1] in ("{", "[") and re.match(_JSON, text):
        if re.search(r'"(?:primitives|colocation_set|nvsets|cluster_uuid)":', text[:_HEAD_SIZE]):
            return f"JSON output of pcs; {_GIVE_CIB}"
        return "JSON, but not facts saved by 'hadoctor show facts'"
    if "\n@@ -" in text[:_HEAD_SIZE] and re.search(_DIFF, text[:_HEAD_SIZE]):
        return "a diff; apply it with patch and check the result"
    if is_manual_page(text):
        return "a manual page, not a configuration"
    if any(hint in text and re.search(sign, text[:_HEAD_SIZE]) for hint, sign in _CRMSH_FILE_SIGNS):
        return "a script or template of the crm shell; check what it creates: crm configure show"
    return ""


def is_manual_page(text: str) -> bool:
    """Returns whether a text begins with a request or a comment of roff, and has the title of a page."""
    return text.startswith((".", "'\\")) and bool(
        re.search(r"(?m)^\.(?:TH|Dd) ", text[:_HEAD_SIZE])
    )


def describe_tool_output(text: str) -> str:
    """Returns the message for the human-readable output of a cluster tool."""
    head = text[:_HEAD_SIZE]
    for output in _OUTPUTS:
        if output.hint in head and re.search(output.pattern, head):
            return f"{output.what}; {output.instead}"
    return ""


def describe_unreadable(text: str) -> str:
    """Returns the message for an empty file or binary data."""
    if not text.strip("\0 \t\r\n\f\v"):
        return EMPTY
    # A text counts as binary if more than 5% of its beginning is NUL bytes.
    return (
        BINARY if is_noise(text) or text.count("\0", 0, 4096) > min(len(text), 4096) // 20 else ""
    )


def is_noise(text: str) -> bool:
    """Returns whether more than 5% of the beginning of a text is control characters. NUL bytes do not
    count: a crash can fill a real configuration with them."""
    head = text[:4096]
    return len(head) - len(head.translate(_DELETE_CONTROLS)) > max(2, len(head) // 20)


def describe_playbook(text: str) -> str:
    head = text[:_HEAD_SIZE]
    if "- " in head and re.search(
        r"(?m)^ *- (?:hosts|name|(?:ansible\.builtin\.)?(?:shell|command)): ", head
    ):
        return _OTHER_YAML
    return ""


RECIPES = {".pp": "Puppet", ".sls": "Salt", ".rb": "Chef"}
"""The tools for configuration management that are not read, by the endings of their files."""
SALT_COMMAND = r"\bcmd(?:\.run\b|:\s+- run\b)"
_RECIPE_SIGNS = {
    ".pp": r"\b(?:cs_[a-z_]+|pcmk_\w+|pacemaker(?:::|_)[\w:]+) *\{|class *\{ *.(?:::)?(?:corosync|pacemaker)",
    ".sls": r"\b(?:pcs|crm)\.\w+_(?:present|configured|initialized|joined|pushed|value|setup)\b"
    r"|^(?:pacemaker|corosync|pcs):\s*$|^cluster:(?=[\s\S]*\b(?:corosync|sbd|ha_exporter):)",
    ".rb": r"^[ \t]*pacemaker_[a-z_]+[ (].* do$",
}


def describe_recipe(name: str, text: str) -> str:
    """Returns the message for code of Puppet, Salt or Chef that configures a cluster. Of these, only the
    commands in Salt's `cmd.run` are read."""
    ending = name[name.rfind(".") :]
    if ending not in RECIPES:
        return ""
    code = without_comments(text[:_HEAD_SIZE])
    # Other Ruby programs run commands, too, so only a block such as `execute 'name' do` shows Chef.
    runs = re.search(rf"{_PCS}|\bcrm configure ", code) and (
        ending != ".rb" or re.search(r"(?m)^[ \t]*(?:execute|bash|script) .* do$", code)
    )
    if (runs and re.search(SALT_COMMAND, code)) or not (
        runs or re.search(_RECIPE_SIGNS[ending], code, re.M)
    ):
        return ""
    return (
        f"{RECIPES[ending]} code is not read; check what it creates: cibadmin -Q | hadoctor check -"
    )


def describe_other_file(base: str, text: str) -> str:
    """Returns the message for any text that is not a configuration. `base` is the name of its file."""
    if base in COMPANIONS:
        return "only read together with a configuration next to it; check that, or the folder"
    head = text[:_HEAD_SIZE]
    return describe_recipe(base, head) or next(
        (what for sign, what in _WEAK_SIGNS if re.search(sign, head, re.MULTILINE)), NOT_RECOGNISED
    )


def describe_xml(text: str) -> str:
    """Returns the message for XML that is not a CIB."""
    if re.search(_CIB, text) or re.search(_CIB_PART, text):
        return ""
    root = re.search(r"<([A-Za-z_][\w:.-]{0,40})", text)
    if root and root[1].lower() == "html":
        return "a web page (<html>), not a configuration; a download may have failed"
    if root and root[1] in ("crm_mon", "pacemaker-result"):
        return f"XML with <{root[1]}>, not a CIB but status output; {_STATUS[1]}"
    return f"XML with <{root[1]}>, not a CIB" if root else "XML without elements, not a CIB"


def is_docbook(data: bytes) -> bool:
    """Returns whether a file is XML with one of DocBook's main elements near its beginning."""
    element = (
        rb"<(?:book|part|chapter|appendix|article|section|sect[1-5]|refentry|topic|procedure)[\s>]"
    )
    head = data[:_HEAD_SIZE].removeprefix(b"\xef\xbb\xbf").lstrip()
    is_xml = head.startswith(b"<") and b"<html" not in head
    return is_xml and re.search(element, head) is not None


def without_comments(text: str) -> str:
    return re.sub(r"(?m)^[ \t]*#.*", "", text)


def describe_embedded(base: str, text: str, *, commands: bool = False) -> str:
    """Returns the message for a configuration inside a program, a web page or a playbook.

    `commands` says that the configuration consists of commands. The package `embedded` reads those from
    scripts, documents and playbooks, so only programs get a message then."""
    embedded = base.lower().endswith(
        PROGRAM_SUFFIXES if commands else (*PROGRAM_SUFFIXES, *_SCRIPT_AND_PAGE_SUFFIXES)
    )
    if not embedded and (commands or not text.startswith("#!")):
        return ""
    if re.fullmatch(r"(?s)\w+\s*\{\s+[\w.]+\s*[:{].*\}", without_comments(text).strip()):
        return ""  # a corosync.conf and nothing else
    return (
        describe_recipe(base, text)
        or "a configuration embedded in another file; check the file that is generated from it"
    )


def describe_surrounded(text: str) -> str:
    """Returns the message for a CIB or saved facts with other text in front: a prompt, a mail, a code
    fence."""
    what = "a CIB" if re.search(_CIB, text) else ""
    what = what or ("saved facts" if re.search(r'"format"\s*:\s*"hadoctor-facts', text) else "")
    if not what:
        return ""
    first_line = text.lstrip()[:80].splitlines()[0].strip()
    return (
        f"{what} with other text in front; remove everything before it, from {first_line[:40]!r} on"
    )
