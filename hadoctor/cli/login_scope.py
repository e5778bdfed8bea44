"""Lets a command say when it may open logins to other nodes.

This is not in `logins`, whose imports would slow down every run without ssh."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import ParamSpec

Parameters = ParamSpec("Parameters")


def opens_logins(command: Callable[Parameters, None]) -> Callable[Parameters, None]:
    """Decorates a command that always uses ssh. It can offer logins, which end with it."""

    @wraps(command)
    def run(*arguments: Parameters.args, **options: Parameters.kwargs) -> None:
        from hadoctor.cli.logins import LOGINS

        with LOGINS.during_command(options):
            command(*arguments, **options)

    return run


def opens_logins_with(
    *names: str,
) -> Callable[[Callable[Parameters, None]], Callable[Parameters, None]]:
    """Like `opens_logins`, for a command that uses ssh only if one of these parameters is set."""

    def decorate(command: Callable[Parameters, None]) -> Callable[Parameters, None]:
        @wraps(command)
        def run(*arguments: Parameters.args, **options: Parameters.kwargs) -> None:
            uses_ssh = any(options[name] for name in names)
            (opens_logins(command) if uses_ssh else command)(*arguments, **options)

        return run

    return decorate
