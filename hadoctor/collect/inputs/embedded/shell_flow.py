"""Works out which programs a shell text would call, with which arguments and under which conditions,
without running it.

The work is limited: once a budget is used up, variables are no longer expanded, and some commands are
skipped. `script.parts` then refuses the text."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import NamedTuple

from hadoctor.collect.inputs.embedded import is_script
from hadoctor.collect.inputs.embedded.guards import shell_guard
from hadoctor.collect.inputs.embedded.shell_expansion import (
    Argument,
    ShellScope,
    ShellText,
    VariableValue,
)
from hadoctor.collect.inputs.embedded.wrappers import ASSIGNMENT, SHELL, Program, final_program
from hadoctor.facts.script_commands import Guard
from hadoctor.source import Source
from hadoctor.syntax.derived import DerivedSource, Piece, added_piece
from hadoctor.syntax.shell import (
    Compound,
    Parser,
    RawLine,
    ShellStep,
    SimpleCommand,
    ToleratedError,
    Word,
)

Branch = tuple[int, int]
"""The number of an `if` or a `case`, and of one of its branches."""
_MAX_DEPTH = 60
_MAX_VALUE_LENGTH = 65536
_SHORT_LOOP = 32
"""A loop with more items is only followed for each of them if a cluster command depends on them."""
_DECLARING_BUILTINS = ("export", "local", "declare", "readonly", "typeset")
_ASSIGNING_BUILTINS = ("read", "unset", "getopts", "mapfile", "readarray", "let", "printf")
_ASSIGNED = re.compile(r"\b(\w+)(?:[-+]?=|\+\+)")
"""A variable that a text may assign."""
_INTERPRETED_PROGRAMS = ("pcs", "crm", "cat", "tee")
"""The programs whose calls `script_parts.py` interprets. A function with such a name is taken for the
program, and is not followed."""


class ShellInput(NamedTuple):
    """The standard input of a command: a here-document or piped text. If it is `literal`, the shell expands
    nothing in it."""

    content: Argument
    literal: bool
    line: Piece
    """The command that provides the input."""


class Call(NamedTuple):
    """One call of a program."""

    program: Program
    text_with_prompt: Piece
    """The text of the command, from its prompt to its end."""
    comment: Piece | None
    input: ShellInput | None
    """Its standard input, if known."""
    outputs: Sequence[tuple[str, bool]]
    """The files that it writes, and whether it appends to them."""
    branches: tuple[Branch, ...]
    """The branches of `if` and `case` that it is in, outermost first."""
    always_runs: bool
    """Whether it always runs, and is expected to succeed."""
    block_number: int
    """The block of a guide or the task that it is in."""


class OtherLine(NamedTuple):
    """A comment, or a line that is not for the shell."""

    kind: str
    """`comment`, or the name of the group of `ShellFlow.foreign_line_start` that has matched the line."""
    piece: Piece


class ShellFlow:
    """Walks through parsed shell text, tracks its variables and functions, and records the calls.

    `foreign_line_start` matches the lines that are not for the shell, such as those after a prompt of the crm
    shell."""

    def __init__(self, source: Source, foreign_line_start: re.Pattern[str]) -> None:
        self.source, self.foreign_line_start = source, foreign_line_start
        self.recorded: list[Call | OtherLine] = []
        self.tolerated_errors: list[ToleratedError] = []
        """The mistakes in `source` that the parser has read as they were meant, but a real shell would
        not."""
        self.variables: dict[str, VariableValue | None] = {}
        """The current value of each variable; None if it is unknown."""
        self.scope = ShellScope(ShellText(source), self.variables)
        self.undo_log: list[tuple[str, VariableValue | None]] = []
        """The earlier values of the variables that were assigned."""
        self.locals: list[tuple[str, VariableValue | None]] = []
        """The variables that the current function has declared `local`, with the values to restore on
        return."""
        self.functions: dict[str, tuple[Compound, ShellText]] = {}
        self.called: set[str] = set()
        """The functions that have been followed at least once."""
        self.active: set[str] = set()
        """The functions that are being followed now. A recursive call is skipped."""
        self.branches: tuple[Branch, ...] = ()
        """The branches that the current command is in."""
        self.guards: dict[Branch, Guard] = {}
        self.choice_count = 0
        """The number of `if` and `case` commands so far."""
        self.uncertain_depth = 0
        """The number of enclosing constructs that make a call uncertain."""
        self.depth = 0
        self.block_number = 0
        self.budget = 500_000 + 3 * len(source.data)
        """How many more characters may be expanded or followed again."""

    def finish(self) -> list[Call | OtherLine]:
        """Returns the recorded calls and other lines, after following the functions that were never called:
        those may be called by a computed name, or from another file."""
        for name in list(self.functions):
            if name not in self.called:
                with self._conditionally():
                    self._call(name, None)
        return self.recorded

    def follow(self, steps: Sequence[ShellStep], piped: ShellInput | None = None) -> None:
        """Records the calls in `steps`. `piped` is the standard input of the first command."""
        if self.depth + 1 >= _MAX_DEPTH:
            self.budget = 0
            return
        self.depth += 1
        for at, (node, operator) in enumerate(steps):
            if isinstance(node, RawLine):
                self.recorded.append(
                    OtherLine(node.kind, self.scope.text.piece(node.start, node.end))
                )
                continue
            # In `a || b`, the author expects that `a` may fail.
            may_fail = any(step.operator_before == "||" for step in steps[at + 1 : at + 2])
            with self._conditionally(runs=operator not in ("&&", "||"), succeeds=not may_fail):
                if isinstance(node, Compound):
                    self._compound(node)
                else:
                    piped = self._command(node, piped if operator == "|" or not at else None)
        self.depth -= 1

    @contextmanager
    def _conditionally(self, *, runs: bool = False, succeeds: bool = False) -> Iterator[None]:
        """Marks the calls in the block as uncertain, unless the block always `runs` and `succeeds`. If it
        may not run, the variables that it assigns are unknown afterwards."""
        mark, uncertain = len(self.undo_log), not (runs and succeeds)
        self.uncertain_depth += uncertain
        yield
        self.uncertain_depth -= uncertain
        if not runs:
            self._forget(self._undo(mark))

    def _assign(self, name: str, value: VariableValue | None) -> None:
        self.undo_log.append((name, self.variables.get(name)))
        self.variables[name] = value

    def _undo(self, mark: int) -> list[str]:
        """Reverts the assignments since `undo_log` had the length `mark`, and returns the names of their
        variables."""
        undone = self.undo_log[mark:]
        del self.undo_log[mark:]
        self.variables.update(reversed(undone))
        return [name for name, _ in undone]

    def _forget(self, names: Sequence[str]) -> None:
        for name in set(names):
            self._assign(name, None)

    def _compound(self, node: Compound) -> None:
        mark = len(self.undo_log)
        if node.keyword == "function":
            self.functions[node.name] = node, self.scope.text
        elif node.keyword in ("{", "("):
            self.follow(node.bodies[0])
            if node.keyword == "(":
                self._undo(mark)
        elif node.keyword in ("if", "case"):
            self._choice(node)
        else:
            self._loop(node)

    def _choice(self, node: Compound) -> None:
        """Follows each branch of an `if` or `case`. What any branch assigns is unknown afterwards."""
        self.choice_count += 1
        outer, choice, changed = self.branches, self.choice_count, []
        self.uncertain_depth += 1
        # The bodies come in pairs: a condition, and its commands.
        for number in range(0, len(node.bodies), 2):
            mark = len(self.undo_log)
            self.follow(node.bodies[number])
            self.branches = (*outer, (choice, number))
            self.guards[choice, number] = self._guard(node, number)
            self.follow(node.bodies[number + 1])
            self.branches = outer
            changed += self._undo(mark)
        self.uncertain_depth -= 1
        self._forget(changed)

    def _guard(self, node: Compound, number: int) -> Guard:
        text = self.scope.text.text
        # An `else` has no condition of its own, and neither has a branch of `case`.
        if condition := node.bodies[number] or node.bodies[0]:
            (first, _), (last, _) = condition[0], condition[-1]
            # The parser skips a `!` before a command.
            is_negated = text.endswith("! ", 0, first.start)
            holds = bool(node.bodies[number]) != is_negated
            return shell_guard(text[first.start : last.end], holds=holds)
        head = text[node.start : node.start + 200].partition("\n")[0]
        return shell_guard(head)._replace(text=f"{node.start} {number}", is_negative=False)

    def _loop(self, node: Compound) -> None:
        """Follows a loop once for each item if its items are known. Otherwise follows it once, as
        uncertain, with the variables that it assigns unknown."""
        items = self._arguments(node.words)
        literal = all(
            item.is_fully_expanded and not re.search(r"[*?\[]", item.text) for item in items
        )
        if not (literal and items and self.budget > 0):
            self._follow_once(node)
            return
        if len(items) > _SHORT_LOOP:
            first_call, mark = len(self.recorded), len(self.undo_log)
            self._follow_once(node)
            if not any(map(_is_unknown_cluster_command, self.recorded[first_call:])):
                return
            del self.recorded[first_call:]
            self._undo(mark)
        for item in items:
            self._assign(node.name, VariableValue(item.text))
            self.follow(node.bodies[1])
            self.budget -= node.end - node.start
            if self.budget <= 0:
                break

    def _follow_once(self, loop: Compound) -> None:
        self._forget([loop.name, *_ASSIGNED.findall(self.scope.text.text, loop.start, loop.end)])
        with self._conditionally():
            for body in loop.bodies:
                self.follow(body)

    def _current_scope(self) -> ShellScope:
        return self.scope if self.budget > 0 else ShellScope(self.scope.text, {})

    def _arguments(self, words: Sequence[Word]) -> list[Argument]:
        arguments: list[Argument] = []
        for word in words:
            if self.budget <= 0:
                arguments.append(self._expand_unsplit(word))
                continue
            for argument in self.scope.arguments(word):
                arguments.append(argument)
                self.budget -= len(argument.text) + 1
        return arguments

    def _expand_unsplit(self, word: Word) -> Argument:
        """Expands a word without splitting it."""
        # The word is expanded in slices of 50 parts, so that thousands of variables in it cannot exceed the
        # budget by much.
        argument = Argument([], [])
        for at in range(0, len(word), 50):
            part = self._current_scope().expand_unsplit(word[at : at + 50])
            self.budget -= len(part.text)
            argument.written.extend(part.written)
            argument.value.extend(part.value)
            argument = argument._replace(
                is_fully_expanded=argument.is_fully_expanded and part.is_fully_expanded
            )
        return argument

    def _command(self, node: SimpleCommand, stdin: ShellInput | None) -> ShellInput | None:
        """Records a simple command. Returns what it passes on to a pipe, if that is known."""
        text = self.scope.text
        # First follow the commands in `$(…)`. They run in a subshell, so their assignments are undone.
        for steps in (
            word_part.steps for word in node.words for word_part in word if word_part.steps
        ):
            mark = len(self.undo_log)
            with self._conditionally(runs=True):
                self.follow(steps)
            self._undo(mark)
        if self._assignments(node.words):
            return None
        functions = self.functions if is_script(self.source.file) else None
        callee = final_program(self._arguments(node.words), functions)
        line = text.piece(node.start_with_prompt, node.end)
        if node.here_document:
            stdin = ShellInput(
                self._expand_unsplit(node.here_document.parts), node.here_document.literal, line
            )
        outputs = [
            (self._expand_unsplit(word).text, operator == ">>")
            for operator, word in node.redirections
            if operator in (">", ">>", ">|")
        ]
        if callee.name == SHELL:
            self._shell(callee.arguments, stdin)
        elif callee.name in self.functions and callee.name not in _INTERPRETED_PROGRAMS:
            self._call(callee.name, callee.arguments)
        elif callee.name in _ASSIGNING_BUILTINS:
            self._forget([argument.text.partition("=")[0] for argument in callee.arguments])
        elif callee.name == "shift":
            # Only a `shift` without arguments that is sure to run is followed. After any other, the
            # parameters are unknown.
            parameters = None if callee.arguments or self.uncertain_depth else self.scope.parameters
            self.scope = self.scope._replace(parameters=parameters and parameters[1:])
        comment = node.comment and text.piece(node.comment.start, node.comment.end)
        self.recorded.append(
            Call(
                program=callee,
                text_with_prompt=line,
                comment=comment,
                input=stdin,
                outputs=outputs,
                branches=self.branches,
                always_runs=not self.uncertain_depth,
                block_number=self.block_number,
            )
        )
        if callee.name == "echo" and callee.arguments:
            pieces = _join_arguments(
                [argument for argument in callee.arguments if argument.text not in ("-e", "-n")]
            )
            return ShellInput(Argument(pieces, pieces), literal=True, line=line)
        return stdin if callee.name in ("cat", "tee") else None

    def _assignments(self, words: Sequence[Word]) -> bool:
        """Carries out a command that only assigns variables. Returns whether the words are such a
        command."""
        text = self.scope.text.text
        command = text[words[0][0].start : words[0][-1].end] if words else ""
        names = [ASSIGNMENT.match(text, word[0].start, word[-1].end) for word in words]
        if not words or (command not in _DECLARING_BUILTINS and not all(names)):
            return False
        for word, name in zip(words, names, strict=True):
            key = name[1] if name else text[word[0].start : word[-1].end]
            if command == "local":
                self.locals.append((key, self.variables.get(key)))
            if name:
                expanded = self._expand_unsplit(word)
                value = VariableValue(expanded.text[len(name[0]) :], expanded.is_fully_expanded)
                # Group 2 is the `+` of `a+=b` or the index of an array. Such values are not tracked.
                self._assign(key, None if name[2] or len(value.text) > _MAX_VALUE_LENGTH else value)
            elif command == "local":
                self._assign(key, None)
        return True

    def _call(self, name: str, parameters: Sequence[Argument] | None) -> None:
        """Follows the body of a function. `parameters` is None if its arguments are unknown."""
        node, text = self.functions[name]
        if name in self.active or (self.budget <= 0 and name in self.called):
            return
        self.budget -= node.end - node.start
        self.called.add(name)
        self.active.add(name)
        outer = self.scope, self.locals
        if sum(len(parameter.text) + 1 for parameter in parameters or ()) > _MAX_VALUE_LENGTH:
            parameters = None
        self.scope, self.locals = ShellScope(text, self.scope.variables, parameters), []
        self.follow(node.bodies[0])
        for variable, value in reversed(self.locals):
            self._assign(variable, value)
        self.scope, self.locals = outer
        self.active.remove(name)

    def _shell(self, script: Sequence[Argument], stdin: ShellInput | None) -> None:
        """Follows the script of a nested shell. It does not inherit the variables of the outer shell, so
        unexpanded ones stay unknown."""
        pieces = _join_arguments(script) if script else stdin.content.value if stdin else []
        if not pieces or self.budget <= 0:
            return
        inner = DerivedSource(self.source, pieces)
        self.budget -= len(inner.data)
        parser = Parser(inner.text, (0, len(inner.data)), self.foreign_line_start)
        steps = parser.parse_steps()
        self.tolerated_errors += (
            ToleratedError(error_kind, *inner.in_base(start, end)[1:])
            for error_kind, start, end in parser.tolerated_errors
        )
        outer = self.scope, self.variables, self.undo_log
        self.variables, self.undo_log = {}, []
        self.scope = ShellScope(ShellText(self.source, inner), self.variables)
        self.follow(steps, stdin if script else None)
        self.scope, self.variables, self.undo_log = outer


def _is_unknown_cluster_command(step: Call | OtherLine) -> bool:
    """Returns whether a step is a call of pcs or crm with a variable whose value is unknown."""
    if not isinstance(step, Call) or step.program.name not in ("pcs", "crm"):
        return False
    texts = (*step.program.arguments, *((step.input.content,) if step.input else ()))
    return not all(text.is_fully_expanded for text in texts)


def _join_arguments(arguments: Sequence[Argument]) -> list[Piece]:
    pieces = (
        piece
        for argument in arguments
        for piece in (*argument.value, added_piece(" ", argument.written[-1].end))
    )
    return list(pieces)
