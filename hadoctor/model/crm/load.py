"""Loads text in the language of the crm shell (crmsh, here "the shell"). The result is the configuration
that the shell would store, and its reasons for rejecting the text."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterator
from itertools import islice
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.cib.releases import newest_schema, schema_version_text
from hadoctor.model.crm.assembly import Assembly, assemble
from hadoctor.model.crm.deciding_words import with_deciding_words
from hadoctor.model.crm.dialect import Dialect, schema_values
from hadoctor.model.crm.implied_levels import node_names, with_levels_for
from hadoctor.model.crm.levels import CONFIGURE_COMMANDS, configure_command
from hadoctor.model.crm.misread_keywords import misread_keywords
from hadoctor.model.crm.reading import KEYWORDS, read_statement, script_errors
from hadoctor.model.crm.session import (
    Unwrapped,
    check_shell_quoting,
    group_changes,
    unwrap,
)
from hadoctor.model.refusal import MAX_REFUSALS, ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.spelling import suggest
from hadoctor.syntax.crm import CrmScript, Statement, parse
from hadoctor.syntax.element import Element, Value
from hadoctor.syntax.size_budget import SizeBudget
from hadoctor.target import DEFAULT_TARGETS, Targets


class LoadedCrm(NamedTuple):
    """The result of loading crm text. `configuration` contains everything that could be read, even if some
    statements were rejected."""

    source: Source
    script: CrmScript
    configuration: Element
    refusals: tuple[ConfigRefusal, ...]
    session_at: Span | None = None
    """The first place that shows that the text is a pasted session rather than a file to load. If there is
    such a place, the text was read as the commands of that session."""
    is_commented_out: bool = False
    """Whether the lines of the pasted session begin with `#`, so that `crm configure load` would take them
    for comments and accept the text."""
    statements_with_variables: tuple[Span, ...] = ()
    """Statements of a script that contain shell variables; they are not read."""
    is_batch: bool = False
    """Whether the session is input for `crm configure < FILE`."""
    undefined_names: tuple[Span, ...] = ()
    """Names that a session uses but does not define: they may exist in the cluster."""
    unread_statements: tuple[Span, ...] = ()
    """The statements that were not read. A rejected one comes with the statement before it, whose last line
    it may be. This is empty if more than these may be missing."""
    not_understood: tuple[Unchecked, ...] = ()
    """The command lines whose first word lacks letters. The shell accepts them; they are not read."""

    @property
    def accepted(self) -> bool:
        """Returns whether `crm -F configure load update` accepts the text for an empty CIB."""
        if self.session_at is not None:
            return self.is_commented_out
        return not any(refusal.rejects_configuration for refusal in self.refusals)

    @property
    def is_fully_parsed(self) -> bool:
        """Returns whether every statement was read, so that `configuration` has everything in the text."""
        has_skipped = self.statements_with_variables or self.not_understood
        return not has_skipped and not any(map(_loses_text, self.refusals))


def _loses_text(refusal: ConfigRefusal) -> bool:
    return refusal.stage in (RefusalStage.SYNTAX, RefusalStage.CRASH)


def load(
    source: Source, targets: Targets = DEFAULT_TARGETS, *, in_cluster: bool = False
) -> LoadedCrm:
    """Parses crm text, builds its configuration, and validates that against the CIB schema.

    The text is loaded into an empty CIB. With `in_cluster`, the CIB already has its nodes."""
    from hadoctor.model.cib.schema import validate

    unwrapped = unwrap(source)
    script = parse(unwrapped.source)
    # An empty CIB has the newest schema.
    schema = schema_version_text(newest_schema(targets.pacemaker))
    dialect = Dialect(
        targets.crmsh,
        session=unwrapped.first_wrapping is not None,
        schema_values=schema_values(schema),
        in_cluster=in_cluster,
    )
    elements: list[Element] = []
    refusals = list(_text_faults(script, unwrapped))
    has_text_fault = bool(refusals)
    unread: list[str] = []
    variables: list[Span] = []
    rejected: list[Span] = []
    shortened: list[Unchecked] = []
    budget, shell_lines = SizeBudget(source), dict(unwrapped.shell_lines)
    for number, statement in enumerate(script.statements):
        if statement.comments:
            # Comments count towards the size limit too, each like ten attributes.
            budget.spend("", 10 * len(statement.comments))
        if (
            dialect.session
            and not unwrapped.is_batch
            and _SHELL_EXPANSION.search(" ".join(word.text for word in statement.words))
        ):
            variables.append(statement.span)
            continue
        if skipped := _shortened_command(statement, shell_lines):
            shortened.append(skipped)
            rejected.append(statement.span)
            continue
        parsed = _find_lost_word(statement.span, shell_lines) or read_statement(statement, dialect)
        if isinstance(parsed, ConfigRefusal):
            is_typed = dialect.session and statement.span.line not in unwrapped.loaded_lines
            refusals.append(_as_typed(parsed, statement, shell_lines) if is_typed else parsed)
            rejected += (script.statements[max(number - 1, 0)].span, statement.span)
            # The word after the keyword is the id of the statement.
            unread += [word.text for word in statement.words[1:2]]
            if len(refusals) > MAX_REFUSALS:
                raise TooLargeError(f"more than {MAX_REFUSALS:,} lines are not crm statements")
        else:
            _charge_budget(parsed, budget)
            elements.append(parsed)
            refusals += islice(misread_keywords(parsed, statement), 1)
    incomplete = _incomplete_containers(elements) if dialect.session else set()
    assembly = assemble(
        elements, unwrapped.source, dialect, pacemaker=targets.pacemaker, unread=unread
    )
    refusals += assembly.refusals
    is_damage_local = not has_text_fault and not any(map(_loses_text, assembly.refusals))
    undefined_names = tuple(
        refusal.at for refusal in refusals if dialect.session and refusal.is_undefined_name
    )
    if dialect.session:
        refusals = [
            refusal
            for refusal in refusals
            if refusal.topic not in _REFERENCE_TOPICS and not refusal.is_undefined_name
        ]
    reported = {(refusal.at.start, refusal.at.end) for refusal in refusals}
    for refusal in islice(validate(assembly.configuration, schema), MAX_REFUSALS):
        # Do not report again what the shell has already rejected, nor a missing name whose
        # statement could not be read.
        if (refusal.at.start, refusal.at.end) in reported or refusal.at.start in incomplete:
            continue
        if refusal.topic in _REFERENCE_TOPICS and (dialect.session or refusal.at.text in unread):
            continue
        refusals.append(_in_its_statement(refusal, script) if dialect.session else refusal)
    refusals.sort(key=lambda refusal: (refusal.at.start, refusal.at.end))
    _change_groups(assembly, unwrapped.source)
    return LoadedCrm(
        source=unwrapped.source,
        script=script,
        configuration=with_levels_for(assembly.configuration, node_names(assembly.configuration)),
        refusals=tuple(refusals),
        session_at=unwrapped.first_wrapping,
        is_commented_out=unwrapped.is_commented_out,
        statements_with_variables=tuple(variables),
        is_batch=unwrapped.is_batch,
        undefined_names=undefined_names,
        unread_statements=(*variables, *rejected) if is_damage_local else (),
        not_understood=tuple(shortened),
    )


def _in_its_statement(refusal: ConfigRefusal, script: CrmScript) -> ConfigRefusal:
    """Returns an error of the schema with the words that decide it, if it is about a single word."""
    statements = script.statements
    number = bisect_right(statements, refusal.at.start, key=lambda statement: statement.start) - 1
    if number < 0 or refusal.topic is not RefusalTopic.SCHEMA:
        return refusal
    return with_deciding_words(refusal, statements[number])


def _change_groups(assembly: Assembly, source: Source) -> None:
    """Applies the `modgroup` commands of a session. A group that the text does not define exists in the
    cluster, and is added with the members that the text gives it."""
    objects, section = dict(assembly.objects), assembly.configuration.first("resources")
    for change in islice(group_changes(source), MAX_REFUSALS):
        member, name = objects.get(change["member"]), change["group"]
        if section is None or member is None or member.tag != "primitive":
            continue
        is_added = change["verb"] == "add"
        if name not in objects and is_added and member in section.children:
            objects[name] = Element("group", source, change.end("prefix"), change.end())
            objects[name].attributes["id"] = Value(name, *change.span("group"))
            section.children = [*section.children, objects[name]]
        if (group := objects.get(name)) is None or group.tag != "group":
            continue
        old, new = (section, group) if is_added else (group, section)
        if member in old.children:
            neighbour, index = objects.get(change["neighbour"]), len(new.children)
            if neighbour in new.children:
                index = new.children.index(neighbour) + (change["side"] == "after")
            old.children = [child for child in old.children if child is not member]
            new.children = [*new.children[:index], member, *new.children[index:]]


def _charge_budget(statement: Element, budget: SizeBudget) -> None:
    """Charges the elements of a statement to the size budget."""
    # Each element will get an id that begins with the id of its statement. That id counts as one attribute,
    # plus one for every 64 characters.
    id_cost = 1 + len(statement.id) // 64
    todo = [statement]
    for element in todo:
        budget.spend(element.tag, len(element.attributes) - ("id" in element.attributes) + id_cost)
        todo += element.children


def _shortened_command(statement: Statement, shell_lines: dict[int, bool]) -> Unchecked | None:
    """Returns why a command line such as `crm configure primtive …` is not read. A here-document does not
    count, as it may be loaded like a file, where the word is an error."""
    if not _is_command_line(statement, shell_lines) or statement.fault or not statement.words:
        return None
    word = statement.words[0].text
    meant = configure_command(word)
    # `normalise_typed` completes the beginning of a keyword.
    if meant in ("", word.lower()) or (meant in KEYWORDS and meant.startswith(word.lower())):
        return None
    return Unchecked(
        f"the crm shell takes '{word}' for '{meant}'; write it in full", statement.span
    )


def _is_command_line(statement: Statement, shell_lines: dict[int, bool]) -> bool:
    return bool(shell_lines) and shell_lines.get(statement.span.line) is False


def _as_typed(
    refusal: ConfigRefusal, statement: Statement, shell_lines: dict[int, bool]
) -> ConfigRefusal:
    """Returns the error for a typed statement, whose first word the shell looks up among its commands."""
    if statement.fault or refusal.at.start != statement.words[0].start:
        return refusal
    word = statement.words[0].text
    if configure_command(word):
        return refusal._replace(may_be_abbreviation=True)
    if not _is_command_line(statement, shell_lines):
        return refusal
    if "=" in word and "=" in refusal.at.text:
        return _setting_without_keyword(refusal.at)
    return refusal._replace(
        suggestion=refusal.suggestion or suggest(word, CONFIGURE_COMMANDS, 1) or ""
    )


def _setting_without_keyword(setting: Span) -> ConfigRefusal:
    """Returns the error for `crm configure NAME=VALUE`, which cannot continue the line above."""
    name = setting._replace(end=setting.source.data.index(b"=", setting.start) + 1)
    message = f"'{name.text}' is not a statement: a word such as 'property' is missing before it"
    return ConfigRefusal(RefusalStage.SYNTAX, message, name, deciding_words=name)


def _find_lost_word(statement: Span, shell_lines: dict[int, bool]) -> ConfigRefusal | None:
    """Returns the error for a word of the statement that the POSIX shell would remove, if there is one.

    `shell_lines` maps each line that passes through a POSIX shell to whether it is in a here-document."""
    if not shell_lines or statement.line not in shell_lines:
        return None
    return next(check_shell_quoting(statement, in_here_document=shell_lines[statement.line]), None)


# Names used in a session may exist in the cluster where it was typed.
_REFERENCE_TOPICS = (RefusalTopic.REFERENCE, RefusalTopic.CONSTRAINT, RefusalTopic.MEMBER)
_SHELL_EXPANSION = re.compile(r"`|\$(?:[{(@*]|(?!(?:id|id-ref|role)=)\w)")
"""Text that a POSIX shell expands: a backquote or a variable. `$id=`, `$id-ref=` and `$role=` belong to the
crm language."""


def _incomplete_containers(elements: list[Element]) -> set[int]:
    """Returns the start offsets of the containers that have a member which the text does not define. A
    `<crmsh-ref>` is the placeholder for a member."""
    known = {element.id for element in elements}
    return {
        element.start
        for element in elements
        if any(child.tag == "crmsh-ref" and child.id not in known for child in element.children)
    }


def _text_faults(script: CrmScript, unwrapped: Unwrapped) -> Iterator[ConfigRefusal]:
    """Yields the errors that concern the text as a whole rather than one statement."""
    if unwrapped.first_escape_sequence is not None:
        yield ConfigRefusal(
            RefusalStage.SYNTAX,
            "colour codes of a terminal in the text",
            unwrapped.first_escape_sequence,
            "the output of 'crm -D plain configure show'",
        )
    yield from script_errors(script)
