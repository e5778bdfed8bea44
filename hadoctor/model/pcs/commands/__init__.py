"""The commands of pcs that change the configuration: a module for each topic, a function for each
command."""

from __future__ import annotations

from collections.abc import Callable

from hadoctor.model.pcs.cib import Cib
from hadoctor.syntax.pcs import Invocation

Handler = Callable[[Cib, Invocation], None]
"""Gets the command without the words of its name."""
HANDLERS: dict[tuple[str, ...], Handler] = {}


def command(*names: str) -> Callable[[Handler], Handler]:
    """Declares what a command does, as in `@command("resource create")`. The longest name wins."""

    def register(handler: Handler) -> Handler:
        HANDLERS.update({tuple(name.split()): handler for name in names})
        return handler

    return register
