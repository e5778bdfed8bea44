"""Offers a login on the terminal where ssh does not get in without a prompt."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from hadoctor.cli.progress import progress_paused
from hadoctor.cli.prompts import is_yes, read_answer
from hadoctor.collect.remote.masters import MASTERS, default_account
from hadoctor.collect.remote.route import SshRoute, is_destination
from hadoctor.collect.remote.survey import Survey
from hadoctor.collect.sudo_user import sudo_account
from hadoctor.phrase import listed
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable


def is_unattended(parameters: Mapping[str, Any]) -> bool:
    """Returns whether a command's options say that nobody is there to answer."""
    has_flag = any(parameters.get(name) for name in ("yes", "watch"))
    has_value = any(parameters.get(name) is not None for name in ("approve", "wait"))
    return has_flag or has_value or parameters.get("format_", "human") != "human"


class LoginDialogue:
    """One answer holds for all nodes of a command, until a login fails."""

    def __init__(self) -> None:
        self.may_ask = False
        self._is_declined = False
        self._account: str | None = None
        """The account to which the user has agreed. It is empty for the one that ssh chooses."""

    @contextmanager
    def during_command(self, parameters: Mapping[str, Any]) -> Iterator[None]:
        has_terminal = sys.stdin.isatty() and sys.stdout.isatty()
        self.may_ask = has_terminal and not is_unattended(parameters)
        try:
            yield
        finally:
            self.may_ask, self._is_declined, self._account = False, False, None
            MASTERS.close()

    def accept_own_account(self) -> None:
        """Notes that the answer to another question has covered the login."""
        self._account = ""

    def offer(self, survey: Survey) -> bool:
        """Offers to log in to the nodes that have denied a survey. Returns whether any login was tried."""
        if not (self.may_ask and survey.denied) or self._is_declined:
            return False
        # Under sudo, root's ssh has failed. That says nothing about the user's keys and known hosts.
        reasons = {} if sudo_account() else {node.name: node.why for node in survey.unreachable}
        pending = dict(survey.denied)
        failed: set[str] = set()
        has_tried = False
        with progress_paused():
            while pending:
                name, route = next(iter(pending.items()))
                if self._account is None:
                    if name in reasons:
                        print_text(printable(f"{name}: {reasons[name]}"), flush=True)
                    self._account = _ask_account(listed(pending), route, has_failed=name in failed)
                if self._account is None:
                    self._is_declined = True
                    break
                has_tried = True
                account = self._account or default_account(route)
                if error := MASTERS.log_in(route, account):
                    failed.update([name] if account == default_account(route) else [])
                    self._account = None
                    # It goes last, so that it does not keep the user from the other nodes.
                    pending[name], reasons[name] = pending.pop(name), error.why
                else:
                    del pending[name]
        return has_tried


def _ask_account(nodes: str, route: SshRoute, *, has_failed: bool) -> str | None:
    """Returns the account that the user has typed; an empty string for yes, and None for no.

    If the login with the usual account `has_failed`, a yes would only repeat it."""
    account = default_account(route)
    question = f"Connect to {nodes} with SSH, as {account} or as another USER? [y/N/USER]"
    if has_failed:
        question = f"{account} could not log in. Connect to {nodes} as another USER? [N/USER]"
    while True:
        answer = read_answer(printable(question), sys.stdout)
        if is_yes(answer):
            return None if has_failed else ""
        if answer.lower() in ("", "n", "no"):
            return None
        if is_destination(f"{answer}@node"):
            return answer
        print_text("that is not a valid user name", flush=True)


LOGINS = LoginDialogue()
