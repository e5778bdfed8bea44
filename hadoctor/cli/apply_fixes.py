"""`--fix`, `--diff` and `--ask` of `hadoctor check`."""

from __future__ import annotations

import shutil
import signal
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import NamedTuple, NoReturn

from hadoctor.cli.exit import say
from hadoctor.cli.terminal import is_yes, read_answer
from hadoctor.collect.inputs.files import from_bytes
from hadoctor.collect.inputs.folders import is_own_conf
from hadoctor.collect.inputs.language import CONF, is_template
from hadoctor.collect.probe.local_releases import with_installed
from hadoctor.engine.fix import checker, fix, usable, without_unused_suppressions
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.settings import Settings
from hadoctor.facts.subject import Input, Subject, counted, never, not_counting, with_guesses
from hadoctor.finding import Applicability, Reported
from hadoctor.report.text import difference, plural, printable
from hadoctor.target import DEFAULTS, Targets
from hadoctor.util.files import STOPS, ChangedError, replace, undisturbed


class Wanted(NamedTuple):
    """What the user asked for."""

    unsafe: bool
    diff: bool
    ask: bool


Write = Callable[[str, bytes, bytes, str], bool]
"""Takes a path, the text that was read, the new one and its language. Returns whether it was written."""


def _too_early(path: str, targets: Targets) -> bool:
    """Returns whether it is this machine's own corosync.conf, and its corosync may be older than the
    target."""
    if not targets.distribution or not is_own_conf(path):
        return False
    installed = with_installed(DEFAULTS).corosync
    return installed.origin != "installed" or installed.name != targets.corosync.name


class _StoppedError(BaseException):
    """A signal came; no rule that catches its own errors can catch this one."""

    def __init__(self, number: int) -> None:
        super().__init__(number)
        self.number = number


class Fixer:
    """Fixes subjects as they pass, and remembers what it did."""

    def __init__(
        self, rules: RuleSet, targets: Targets, settings: Settings, wanted: Wanted
    ) -> None:
        self.rules = rules
        self.targets = targets
        self.settings = settings
        self.wanted = wanted
        self.changed: list[str] = []
        """The language of each text that was changed, or would be with --diff."""
        self.failed: list[str] = []
        self.lines: list[str] = []
        self.output: bytes | None = None
        """The text from standard input, fixed or as it was."""

    def files(self, subjects: Iterable[Subject | Input]) -> Iterator[Subject | Input]:
        """Each subject as it is after the fixes, which are written to its file."""
        for subject in subjects:
            yield self._fixed(subject, self._write)

    def text(self, subjects: Iterable[Subject | Input], data: bytes) -> Iterator[Subject | Input]:
        """The same for the text of standard input, which is kept for standard output."""
        self.output = data
        for subject in subjects:
            yield self._fixed(subject, self._keep)

    def print_text(self) -> bool:
        """Prints the text of standard input, including the part that was too large to read. Returns False if
        there is none."""
        if self.output is None or self.wanted.diff:
            return False
        sys.stdout.buffer.write(self.output)
        shutil.copyfileobj(sys.stdin.buffer, sys.stdout.buffer)
        sys.stdout.buffer.flush()
        return True

    def say_what_was_fixed(self) -> None:
        for line in self.lines:
            print(line, file=sys.stdout if self.wanted.diff else sys.stderr)
        for line in self.failed:
            say(line)
        if self.changed and not self.wanted.diff:
            copy = "; copy the new corosync.conf to every node" if CONF in self.changed else ""
            copy += " during the upgrade" if copy and self.targets.distribution else ""
            print(self.done() + copy, file=sys.stderr)

    def done(self) -> str:
        """What was written, in a line. The number of fixes would not match that of the findings, as a fix can
        make others necessary."""
        return f"changed {plural(len(self.changed), 'file')}"

    @contextmanager
    def until_stopped(self) -> Iterator[None]:
        """Whatever ends the block early: the text of standard input is printed, and a signal tells how
        far the fixes came."""

        def stop(number: int, _frame: FrameType | None) -> NoReturn:
            raise _StoppedError(number)

        heard = [
            stop for stop in STOPS if signal.getsignal(stop) is not signal.SIG_IGN
        ]  # nohup ignores one
        before = {number: signal.signal(number, stop) for number in heard}
        try:
            yield
        except _StoppedError as stopped:
            self.print_text()
            if not self.wanted.diff:
                say(f"stopped; {self.done()}, the rest is as it was")
            sys.exit(128 + stopped.number)
        except Exception:
            self.print_text()
            raise
        finally:
            for number, handler in before.items():
                signal.signal(number, handler)

    def _fixed(self, subject: Subject | Input, write: Write) -> Subject | Input:
        if isinstance(subject, Input) or subject.source is None or subject.saved:
            return subject
        if not any(counted([subject], [])):
            return subject
        path, kind = subject.source.name, subject.input.kind
        data = subject.read or subject.source.file.data
        if subject.allows is never:
            self.lines.append(
                f"{printable(path)}: not fixed: compressed files and files in another"
                " encoding are never changed, nor is pasted output, an excerpt"
                " or a file that a script fills in"
            )
            return subject
        check = checker(
            path,
            self.rules,
            self.targets,
            subject.beside,
            kind,
            self.settings,
            subject.uncounted,
            subject.guesses,
        )
        classes = {Applicability.SAFE} | ({Applicability.UNSAFE} if self.wanted.unsafe else set())
        choose = self._choose if self.wanted.ask else None
        fixed = fix(data, check, frozenset(classes), choose)
        # Unsafe, as another release or platform may need the suppression.
        if self.wanted.unsafe and not (self.wanted.ask or self.settings.fixable or subject.allows):
            fixed = without_unused_suppressions(fixed, check)
        for one in fixed.dropped:
            self.lines.append(
                printable(
                    f"{path}: {one.code}: not fixed: '{one.finding.fix and one.finding.fix.title}'"
                    " would not help, or cause a new error"
                )
            )
        left = {one.code for one in usable(fixed.report, frozenset(classes))}
        if not self.wanted.ask and (left := left.difference(one.code for one in fixed.dropped)):
            self.lines.append(
                f"{printable(path)}: {', '.join(sorted(left))}: not fixed: no lines are removed"
                " until corosync can read all others"
            )
        if fixed.data == data:
            return subject
        if self.wanted.diff:
            self.lines += difference(data, fixed.data, path, path)
            self.changed.append(kind)
            return subject
        if _too_early(path, self.targets):
            self.failed.append(
                f"{printable(path)}: not fixed: the corosync of this machine may not start with the"
                " result; convert a copy, and install it during the upgrade"
            )
            return subject
        if not write(path, data, fixed.data, "template" if is_template(path) else kind):
            return subject
        after = from_bytes(path, fixed.data, self.targets, subject.beside, kind)
        after = with_guesses(after, subject.guesses) if isinstance(after, Subject) else after
        return not_counting(after, subject.uncounted)

    def _write(self, path: str, before: bytes, after: bytes, kind: str) -> bool:
        try:
            # Even if a signal arrives, a file that was written is counted.
            with undisturbed():
                links = replace(path, after, before)
                self.changed.append(kind)
        except ChangedError:
            self.failed.append(
                f"{printable(path)}: changed by somebody else since it was read; not fixed"
            )
            return False
        except OSError as error:
            self.failed.append(f"{printable(path)}: cannot be replaced: {error.strerror or error}")
            return False
        if links:
            names = "name" if links == 1 else "names"
            self.lines.append(
                f"{printable(path)}: the file has {links} other {names}, with the old text"
            )
        return True

    def _keep(self, _path: str, _before: bytes, after: bytes, kind: str) -> bool:
        self.output = after
        self.changed.append(kind)
        return True

    def _choose(self, one: Reported, before: bytes, after: bytes) -> bool:
        """Asks on the terminal; a `d` shows the change first, anything but yes is no."""
        assert one.finding.fix is not None
        place = f"{printable(one.finding.at.source.name)}:{one.finding.at.line}"
        print(f"{place}: {one.code} {printable(one.finding.message)}", file=sys.stderr)
        kind = one.finding.fix.applicability.value
        question = f"  {printable(one.finding.fix.title)} ({kind} fix; d shows the change)? [y/n/d]"
        while True:
            answer = read_answer(question, sys.stderr).lower()
            if answer != "d":
                return is_yes(answer)
            print("\n".join(difference(before, after, place, place)), file=sys.stderr)
