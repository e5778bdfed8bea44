"""The handlers for the pcs commands that change the configuration, one function for each command.

Each module is named after what its commands change. `unchecked` has the commands whose effect is
unknown.

To add a command, write a function with `@command`, such as `resources.set_meta`. It gets the words after
the command's name, and changes the CIB as pcs would. Store the words themselves, so that findings point
at them.

Add its arguments and options to `forms.txt`; the function only gets words that fit. Add an option that
takes a value to `grammars/pcs.lark`. Before you change anything, raise `InvalidCommandError` for anything
else that pcs rejects, or `NotUnderstoodError` to list the command as not checked. A command that only
reads or operates belongs in `_IGNORED_COMMANDS` in `catalogue.py`.

Compare the result with that of the real pcs (`tests/pcs/oracle.py`). `tests/pcs/test_usage.py` fails if
the usage text of pcs has a command that hadoctor does not know, or drops from a script.
"""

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
