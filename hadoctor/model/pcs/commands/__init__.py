"""The handlers for the pcs commands that change the configuration, one function for each command.

Each module is named after what its commands change. `unchecked` has the commands whose effect is
unknown."""

from __future__ import annotations

from collections.abc import Callable

from hadoctor.model.pcs.cib import Cib
from hadoctor.syntax.pcs import Invocation

Handler = Callable[[Cib, Invocation], None]
"""A function that applies a command to the CIB. The `words` that it receives are only the arguments."""
HANDLERS: dict[tuple[str, ...], Handler] = {}


def command(*names: str) -> Callable[[Handler], Handler]:
    """Registers a handler under these names, as in `@command("resource create")`. If several registered
    names match a command, the longest wins."""

    def register(handler: Handler) -> Handler:
        HANDLERS.update({tuple(name.split()): handler for name in names})
        return handler

    return register
