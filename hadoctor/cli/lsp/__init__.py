"""`hadoctor lsp` runs the language server, on standard input and output.

`server` has the session, in JSON-RPC (`protocol`). `background` checks each open `document` for its
`diagnostics`. `assistance` answers hovers and completions, for which the `…_slots` modules find the word
at the `cursor`, with the names in `vocabulary`."""

from __future__ import annotations

import gc
import sys
from typing import Annotated

import typer

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.lsp.protocol import (
    EditorConnection,
)
from hadoctor.cli.lsp.server import Server


def lsp(
    _stdio: Annotated[
        bool, typer.Option("--stdio", help="Has no effect; some editors always pass it.")
    ] = False,
) -> None:
    from hadoctor.cli.lsp.protocol import FramingError

    if sys.stdin.isatty():
        fail(
            "set 'hadoctor lsp' as the language server in your editor, which starts it", Exit.USAGE
        )
    # A session can last for days, so it must collect garbage. The high thresholds keep the collector from
    # running many times during each check.
    gc.freeze()
    gc.set_threshold(100_000, 5, 5)
    gc.enable()
    try:
        shut_down = Server(EditorConnection(sys.stdin.buffer, sys.stdout.buffer)).serve()
    except FramingError as error:
        fail(str(error), Exit.INPUT)
    # The protocol defines these exit codes.
    sys.exit(0 if shut_down else 1)
