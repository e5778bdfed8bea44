"""The command line. Each command has a module of its name, which is imported when the command is called.

The commands are `apply`, `check`, `convert`, `diagnose`, `drill`, `explain`, `generate`, `history`, `lsp`,
`plan`, `rule`, `show`, `undo` and `why`. A module whose name begins with that of a command is a part of
it; so is `stop_commands` of `plan`, and the `repair` modules of `diagnose`.

The commands share:

* `options`, `consent_options`, `targets`, `completion`, `help` and `help_guides` for the command line;
* `collector`, `all_nodes`, `cluster_input` and `log_input` for their input;
* `login_scope` and `logins` for ssh;
* `output`, `overwrite_guard`, `browser`, `pipes`, `progress`, `prompts` and `dialogue` for their output;
* `settings` and `report_options` for their report;
* `exit`, `exit_code` and `plugin` for their end."""

from __future__ import annotations

import errno
import gc
import sys
from contextlib import suppress
from importlib import import_module
from typing import TYPE_CHECKING, Any, NoReturn

from hadoctor import __version__
from hadoctor.cli.exit import Exit, Failed
from hadoctor.report.terminal import print_text
from hadoctor.util.memory import is_out_of_memory
from hadoctor.util.signals import resending_lost_interrupts

if TYPE_CHECKING:
    from collections.abc import Container

    import typer

COMMANDS = {
    "check": "Find mistakes in corosync.conf, crm and CIB files, scripts and playbooks.",
    "diagnose": "Find the cause of an outage, and repair it with --fix.",
    "plan": "Predict what a change would start, stop, restart or move, before you make it.",
    "apply": "Change a cluster so that it matches its files, with a prediction, a check and an undo.",
    "history": "Show what happened in a cluster and why, from its logs.",
    "why": "Explain why a resource or node is in its state, and what would change it.",
    "undo": "Undo a repair, or a change from files.",
    "drill": "Test failover: put a node in standby, measure the outage, and bring the node back online.",
    "generate": "Generate all configuration files for a cluster.",
    "show": "Export the cluster's files or a node's state, or show the settings in effect.",
    "convert": "Convert a file to another format, as corosync or the crm shell reads it.",
    "rule": "Explain a rule, or list all rules.",
    "explain": "Explain an option of corosync.conf or Pacemaker, a section, or an agent.",
    "lsp": "Run the language server, which shows findings and fixes in your editor.",
}
DISK_ERRORS = frozenset((errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EIO))
"""The errors of a write to a full or broken disk."""
_STOP_AT_CLOSED_PIPE = frozenset(("--ask", "--fix", "--watch", "apply", "drill", "lsp", "undo"))
"""The commands and options that must stop when the pipe of their output is closed, as in `| head`. All
others discard the rest of their output, finish, and keep their exit code."""
_INTERRUPTED = 130
"""The exit code after Ctrl-C. Shells report an end by a signal as 128 plus its number, and SIGINT is 2."""
COMPLETE_VARIABLE = "_HADOCTOR_COMPLETE"
"""The variable by which a shell asks for completions."""


def main(argv: list[str] | None = None) -> None:
    """Runs hadoctor. It ends with an exit code, never with a traceback."""
    # The imports create no garbage, and running the garbage collector during them would cost a tenth of the
    # start-up time.
    gc.disable()
    arguments = sys.argv[1:] if argv is None else argv
    _open_streams()
    for stream in (sys.stdout, sys.stderr):
        reconfigure = getattr(stream, "reconfigure", None)
        if reconfigure is not None:
            reconfigure(errors="backslashreplace")
    try:
        if not _STOP_AT_CLOSED_PIPE.intersection(arguments):
            from hadoctor.cli.pipes import ignore_broken_pipes

            ignore_broken_pipes()
        if _is_plugin(arguments):
            from hadoctor.cli.plugin import run_as_plugin

            run_as_plugin(lambda: _run_guarded(arguments))
        else:
            _run_guarded(arguments)
    except KeyboardInterrupt:
        sys.exit(_INTERRUPTED)
    except SystemExit as end:
        # With `argv`, other Python code has called this function, and its process must go on.
        if argv is None and (end.code is None or isinstance(end.code, int)):
            _exit_at_once(end.code or 0)
        raise


def _is_plugin(arguments: list[str]) -> bool:
    """Returns whether hadoctor runs as a Nagios plugin. It searches the raw arguments, so that it also
    works if typer rejects them. With --fix, hadoctor keeps its usual exit codes, and so is no plugin."""
    words = f" {' '.join(arguments)} ".replace(" --format=", " --format ")
    return " --format nagios " in words and "--fix" not in arguments


def _run_guarded(arguments: list[str]) -> None:
    """Runs the command, and turns every error into a message and an exit code."""
    try:
        # Without free memory, Python cannot even report that it has none, so some is set aside.
        reserve = bytes(1024 * 1024)
        try:
            with resending_lost_interrupts():
                _run(arguments)
        finally:
            del reserve
            sys.stdout.flush()
    except BrokenPipeError:
        sys.exit(Exit.CLEAN)  # the reader has seen enough
    except KeyboardInterrupt:
        sys.exit(_INTERRUPTED)
    except Exception as error:
        # Before 3.12, Python wraps a Ctrl-C that arrives while it names the attributes of a new class.
        if isinstance(error.__cause__, KeyboardInterrupt):
            sys.exit(_INTERRUPTED)
        if isinstance(error, OSError) and error.errno in DISK_ERRORS:
            _report_and_exit(f"the output cannot be written: {error.strerror}", Exit.USAGE)
        if is_out_of_memory(error):
            _report_and_exit("not enough memory for this input", Exit.INPUT)
        from hadoctor.engine.apply_rule import describe_exception

        fault = "this is a bug in hadoctor; please report it"
        _report_and_exit(f"internal error: {describe_exception(error)}\n{fault}", Exit.INTERNAL)


def _report_and_exit(message: str, code: int) -> NoReturn:
    """Prints an error and exits. A write error is ignored, as standard error may be on the same full
    disk."""
    with suppress(OSError):
        print_text(f"hadoctor: {message}", sys.stderr)
    raise Failed(code)


def _open_streams() -> None:
    """Opens /dev/null for each standard stream that the caller has closed (`2>&-`). Otherwise the next
    files that hadoctor opens would get the file descriptors 0, 1 or 2."""
    for name, mode in (("stdin", "r"), ("stdout", "w"), ("stderr", "w")):
        if getattr(sys, name) is None:
            stream = open("/dev/null", mode, encoding="utf-8")  # noqa: SIM115 - open to the end
            setattr(sys, name, stream)


def _exit_at_once(code: int) -> NoReturn:
    """Ends the process without cleanup, which would take as long as running many rules."""
    import os

    for stream in (sys.stdout, sys.stderr):
        with suppress(OSError):
            stream.flush()
    os._exit(code)


def _run(arguments: list[str]) -> None:
    """Runs the command that the arguments name, and imports only its module. Completion loads all
    commands."""
    import os

    if os.environ.get(COMPLETE_VARIABLE) == "complete_bash":
        _complete_for_bash()
    if COMPLETE_VARIABLE in os.environ:
        _full_app()(arguments, prog_name="hadoctor")
    elif arguments == ["--version"]:
        _print_version()
    elif arguments and arguments[0] in COMMANDS:
        name, *command_arguments = arguments
        app = _new_app(add_completion=False)
        _add_command(app, name)
        app(command_arguments, prog_name=f"hadoctor {name}")
    else:
        _full_app(commands_to_load=arguments)(arguments, prog_name="hadoctor")


def _print_version() -> NoReturn:
    print(f"hadoctor {__version__}")
    sys.exit(Exit.CLEAN)


def _complete_for_bash() -> NoReturn:
    """Prints the completions for bash, without the part of the word that bash keeps on the command line."""
    import os
    from contextlib import redirect_stdout
    from io import StringIO

    from hadoctor.cli.completion import join_bash_words

    prefix = join_bash_words(os.environ)
    with redirect_stdout(StringIO()) as captured, suppress(SystemExit):
        _full_app()([], prog_name="hadoctor")
    print(*(line.removeprefix(prefix) for line in captured.getvalue().splitlines()), sep="\n")
    sys.exit(Exit.CLEAN)


def _add_command(app: typer.Typer, name: str) -> None:
    """Imports the module of a command, and adds its function to `app`."""
    from hadoctor.cli.help import GuidedCommand

    function = getattr(import_module(f"hadoctor.cli.{name}"), name)
    app.command(name, cls=GuidedCommand, help=COMMANDS[name], short_help=COMMANDS[name])(function)


def _new_app(**options: Any) -> typer.Typer:
    import typer

    return typer.Typer(
        name="hadoctor",
        pretty_exceptions_enable=False,
        # Rich would break lines inside words, and turn ocf:heartbeat:IPaddr2 into an emoji.
        rich_markup_mode=None,
        context_settings={"help_option_names": ["-h", "--help"]},
        **options,
    )


def _full_app(commands_to_load: Container[str] = COMMANDS) -> typer.Typer:
    """Returns the application with all commands. Those that are not loaded have only their name and
    description, which is enough for the general help and for the message about a misspelt command."""
    import typer

    from hadoctor.cli.help import GuidedGroup

    app = _new_app(
        help="Config linter and diagnostics toolkit for Corosync and Pacemaker clusters.",
        no_args_is_help=True,
        cls=GuidedGroup,
    )

    def version(value: bool) -> None:
        if value:
            _print_version()

    @app.callback()
    def options(
        _version: bool = typer.Option(
            False, "--version", callback=version, is_eager=True, help="Show the version and exit."
        ),
    ) -> None:
        pass

    for name, description in COMMANDS.items():
        if name in commands_to_load:
            _add_command(app, name)
        else:
            app.command(name, help=description)(lambda: None)
    return app
