"""Extracts the configurations within other files: scripts, documents and playbooks.

Each reader extracts the configurations from its kind of file, as plain texts whose positions map back
to that file (`syntax/derived.py`). Nothing is ever executed.

* `script` reads shell text. `script_text` prepares it, and `shell_flow` works out which commands would
  run, with `shell_expansion` and `wrappers`. `script_parts` sorts these into configurations, and
  `script_faults` finds what a shell would not run as it is meant, with `continuations`.
* `document` reads the `code_blocks` of a document.
* `playbook` reads `ansible_tasks`, those of their `ansible_role`, `salt_states` and `yaml_values`.
  `ansible_modules` and `ha_cluster` have the pcs commands that modules and that role run, in the notation of
  `command_forms`. `ansible_variables` fills in the values that `ansible_definitions` finds in the
  `ansible_project`, within their `ansible_scopes`, and `variable_users` finds the files that use
  them.

All three give one list of commands (`facts/script_commands.py`), each with its `guards`. `samples` recognises
the lines that only describe a command, and `command_index` has the lists of all files."""

from __future__ import annotations

import re
from importlib import import_module
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs.pcs_output import is_pcs_output
from hadoctor.collect.inputs.size_limits import too_large
from hadoctor.collect.inputs.unsupported import PROGRAM_SUFFIXES, SALT_COMMAND
from hadoctor.source import Source, TooLargeError

if TYPE_CHECKING:
    from hadoctor.facts.script_commands import ScriptCommand
    from hadoctor.facts.subject import Alternatives
    from hadoctor.finding import Finding
    from hadoctor.syntax.suppression_comments import SuppressionComment

_KIND_BY_PROGRAM = {b"pcs": "pcs", b"crm": "crm", b"totem": "corosync.conf"}
MAX_PARTS = 200
DOCUMENTS = (".md", ".markdown", ".mdx", ".adoc", ".asciidoc", ".rst")
YAML = (".yml", ".yaml", ".sls")
WITH_COMMENTS = (*YAML, *".ini .toml .tf .env Dockerfile Makefile Vagrantfile".split())
"""In files with these names, `#` begins a comment, not a prompt."""
_YAML_START = rb"---|- |(?:(?:#.*|(?:---)?[ \t\r]*)\n){1,200} *- [a-z_.]+:\s"
"""Standard input has no name. After comments, a key is required, as Markdown has lists too."""
_TASK = (
    rb"[\s{.](?:command|shell|raw|cmd\.run|pacemaker_(?:resource|stonith|cluster)"
    rb"|pcs_(?:resource(?:_defaults)?|constraint_[a-z]+|property|stonith_level|cluster|quorum_qdevice)):\s"
)
"""The key of an Ansible task or a Salt state that runs a command, or of a module that runs pcs."""
_IN_STRING = rb"""[\s"'](?:primitive \S|totem \{|<(?:primitive|rsc_[a-z]+) |(?:colocation|order) \S+ \S+: )"""
"""A sign of a configuration in a string."""
_OR_ROLE_VARIABLE = rb"|(?<!\w)ha_cluster_\w+[\"']?:"
"""A further alternative for `_TASK`: a variable of the Ansible role `ha_cluster`."""


class EmbeddedPart(NamedTuple):
    """One configuration in a file."""

    source: Source
    kind: str
    """Its notation: a key of `NOTATIONS`."""
    suppression_comments: tuple[SuppressionComment, ...] = ()
    """The `hadoctor:` comments in the text around it."""
    example_key: str = ""
    """Identifies the example in a document that this part belongs to. It is never paired with configurations
    from outside that example."""
    shell_syntax_findings: tuple[Finding, ...] = ()
    """Findings about damage, such as CRLF, with which a shell reads the commands differently from hadoctor.
    See `PacemakerFile.shell_syntax_findings`."""
    alternatives: Alternatives | None = None
    is_excerpt: bool = False
    """Whether it has only some settings of a configuration."""
    commands: tuple[ScriptCommand, ...] = ()


def container_kind(source: Source) -> str:
    """Returns the kind of this file, which is also the name of the module that reads it; empty if it is
    neither a document, a playbook nor a script."""
    if is_document(source):
        return "document"
    if _is_playbook(source):
        return "playbook"
    return "script" if _has_commands(source) else ""


def parts(source: Source) -> list[EmbeddedPart]:
    """Returns the configurations embedded in a file; none if it is not a script, document or playbook.
    Raises TooLargeError.

    The list is shared, because a file is read again for other releases and for withholding its values."""
    return source.cached(_extract_parts)


def _extract_parts(source: Source) -> list[EmbeddedPart]:
    if not (name := container_kind(source)):
        return []
    # Finding the configurations takes long, so the limits of the first program that is named come first.
    program = re.search(rb"(?m)^[^#\n]{0,200}?\b(pcs|crm|totem) ", source.data)
    if why := program and too_large(_KIND_BY_PROGRAM[program[1]], source.data):
        raise TooLargeError(why)
    embedded: list[EmbeddedPart] = import_module(f"{__name__}.{name}").parts(source)
    return embedded


def parts_or_whole(source: Source, kind: str) -> list[EmbeddedPart]:
    """Returns the configurations embedded in a file, or else the whole file in the notation `kind`. Raises
    TooLargeError."""
    embedded = parts(source) or [EmbeddedPart(source, kind)]
    if len(embedded) > MAX_PARTS:
        raise TooLargeError(
            f"too large: {len(embedded):,} configurations in one file; the limit is {MAX_PARTS}"
        )
    return embedded


def has_markup(source: Source) -> bool:
    """Returns whether a file is a document or a playbook, in which only its reader can tell code from other
    text."""
    return bool(is_document(source) or _is_playbook(source))


def is_document(source: Source) -> bool:
    return source.name.lower().endswith(DOCUMENTS)


def _is_playbook(source: Source) -> object:
    begins = re.match(_YAML_START, source.data)
    if not (begins or source.name.endswith(YAML)):
        return False
    if source.name.endswith(".sls") and re.search(SALT_COMMAND, source.text):
        return True
    return re.search(_TASK + _OR_ROLE_VARIABLE, source.data) or (
        source.name.endswith((".yml", ".yaml"))
        and re.search(rb"(?m): [|>\"']", source.data)
        and re.search(_IN_STRING, source.data)
    )


def is_script(source: Source) -> bool:
    """Returns whether a text is for a shell to run, rather than a session or notes."""
    return source.data.startswith(b"#!") or source.name.endswith((".sh", ".bash"))


def _has_commands(source: Source) -> object:
    """Returns a true value if a text may run pcs or crm, or write a corosync.conf, and is neither XML nor a
    program in another language."""
    data = source.data
    named = any(name in data for name in (b"pcs", b"crm", b"PCS", b"CRM"))
    writes_conf = b"totem" in data and (b"<<" in data or is_script(source))
    if not (named or writes_conf):
        return False
    if source.name.lower().endswith(PROGRAM_SUFFIXES) or re.match(
        rb"\s*<[?!A-Za-z_][\w-]*[\s>]", data
    ):
        return False
    if data.startswith(b"#!") and re.match(rb".*(?:python|perl|ruby|node)", data):
        return False
    if writes_conf:
        return True
    if not is_script(source) and is_pcs_output(source.text):
        return False
    # The program is followed by a blank (0xc2 begins a no-break space) or a quote, or is in a variable.
    command = rb"""(?:pcs|crm)[ \t"'\\)}\xc2]|[=/](?:pcs|crm)\s|\$\{?(?:PCS|CRM)"""
    if not re.search(command, data):
        return False
    # A plain configuration may mention commands in its comments. So commands that are only in comments
    # count only if the text does not begin like a configuration: their `#` may be a root prompt.
    code = re.sub(rb"(?m)^[ \t]*#.*", b"", data)
    return re.search(command, code) or not re.match(rb"\s*(?:totem|node|primitive) ", code)
