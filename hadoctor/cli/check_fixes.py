"""The questions and messages of `--fix`, `--diff` and `--ask` in `hadoctor check`."""

from __future__ import annotations

import shutil
import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import NoReturn

from hadoctor.cli.exit import say
from hadoctor.cli.options import Options
from hadoctor.cli.prompts import is_yes, read_answer
from hadoctor.collect.inputs.notations import CONF
from hadoctor.engine.diff import is_verbatim
from hadoctor.engine.fix_files import Fixer, FixOptions, Preview
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.settings import Settings
from hadoctor.engine.withholding import withheld_findings
from hadoctor.finding import Reported
from hadoctor.report.terminal import print_text, write_terminal
from hadoctor.report.text import difference, plural, printable
from hadoctor.target import Targets
from hadoctor.util.signals import STOP_SIGNALS


class _StoppedError(BaseException):
    """Raised by a signal that stops the run. It is not an `Exception`, so a rule that catches its own
    errors cannot catch it."""

    def __init__(self, number: int) -> None:
        super().__init__(number)
        self.number = number


class FixDialogue:
    """Sets up a fixer for the options, and prints what it has done."""

    def __init__(
        self, rules: RuleSelection, targets: Targets, settings: Settings, options: Options
    ) -> None:
        self._is_preview = options.diff
        confirm = _confirm_fix if options.ask else None
        with_infos = options.shows_infos or bool(options.select)
        wanted = FixOptions(options.unsafe_fixes, options.diff, confirm, with_infos)
        self.fixer = Fixer(rules, targets, settings, wanted)

    def print_stdin_text(self) -> bool:
        """Prints the text of standard input, followed by the part that was too large to read. Returns
        False, and prints nothing, with --diff or if the input did not come from standard input."""
        if self.fixer.stdin_text is None or self._is_preview:
            return False
        sys.stdout.buffer.write(self.fixer.stdin_text)
        shutil.copyfileobj(sys.stdin.buffer, sys.stdout.buffer)
        sys.stdout.buffer.flush()
        return True

    def say_what_was_fixed(self) -> None:
        for entry in self.fixer.log:
            if isinstance(entry, Preview):
                _print_preview(entry)
            else:
                print(printable(entry), file=sys.stdout if self._is_preview else sys.stderr)
        for failure in self.fixer.failures:
            say(failure)
        if self.fixer.changed_kinds and not self._is_preview:
            summary = self._summary()
            if self.fixer.changed_kinds.count(CONF) > len(self.fixer.changed_on_proxmox):
                summary += "; copy the new corosync.conf to every node"
                if self.fixer.targets.distribution:
                    summary += " during the upgrade"
            print_text(summary, sys.stderr)
            for path in self.fixer.changed_on_proxmox:
                from hadoctor.report.command_rows import instruction_lines
                from hadoctor.report.proxmox import after_edit

                write_terminal(instruction_lines([after_edit(path)], indent=0), sys.stderr)

    def _summary(self) -> str:
        """Returns a line with the number of changed files. It does not count fixes: one fix can reveal
        further findings, so the number would not match the findings that the user saw before."""
        return f"changed {plural(len(self.fixer.changed_kinds), 'file')}"

    @contextmanager
    def handling_stops(self) -> Iterator[None]:
        """Prints the text of standard input if the block ends early, so that the next program in the pipe
        does not get an empty text. After a signal, it also reports how many files were changed, and
        exits."""

        def stop(number: int, _frame: FrameType | None) -> NoReturn:
            raise _StoppedError(number)

        # nohup ignores SIGHUP, and that must stay so.
        signals = [
            number for number in STOP_SIGNALS if signal.getsignal(number) is not signal.SIG_IGN
        ]
        handlers = {number: signal.signal(number, stop) for number in signals}
        try:
            yield
        except _StoppedError as stopped:
            self.print_stdin_text()
            if not self._is_preview:
                say(f"stopped; {self._summary()}, the rest is as it was")
            # This is the exit code that shells report for an end by the signal.
            sys.exit(128 + stopped.number)
        except Exception:
            self.print_stdin_text()
            raise
        finally:
            for number, handler in handlers.items():
                signal.signal(number, handler)


def _print_preview(preview: Preview) -> None:
    path, before, after = preview
    lines = difference(before, after, path, path)
    for line in lines:
        print(line)
    if not is_verbatim(lines, before, after):
        say(
            f"{path}: patch cannot apply this diff, because it hides or escapes some text. Use --fix instead"
        )


def _confirm_fix(reported: Reported, before: bytes, after: bytes) -> bool:
    """Asks whether to apply a fix. The answer `d` shows the change first; anything but yes is no."""
    (reported,) = withheld_findings([reported])
    assert reported.finding.fix is not None
    place = f"{printable(reported.finding.at.source.name)}:{reported.finding.at.line}"
    print_text(f"{place}: {reported.code} {printable(reported.finding.message)}", sys.stderr)
    safety = reported.finding.fix.applicability.value
    question = (
        f"  {printable(reported.finding.fix.title)} ({safety} fix; d shows the change)? [y/n/d]"
    )
    while True:
        answer = read_answer(question, sys.stderr).lower()
        if answer != "d":
            return is_yes(answer)
        print("\n".join(difference(before, after, place, place)), file=sys.stderr)
