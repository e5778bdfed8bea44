"""`hadoctor convert FILE --to cmap|cib|crm|pcs|json|tree`: prints a file in another form, as corosync or
the crm shell reads it."""

from __future__ import annotations

import sys
from typing import Annotated

import typer

from hadoctor.cli.completion import complete_from
from hadoctor.cli.options import DEFAULT_OPTIONS, StdinName, Target
from hadoctor.cli.progress import showing_progress
from hadoctor.report.terminal import print_text

ALL_FORMS = ("cmap", "cib", "crm", "pcs", "json", "tree")


def convert(
    file: Annotated[
        str, typer.Argument(metavar="FILE", help="The file to convert, or - for standard input.")
    ],
    to: Annotated[
        str,
        typer.Option(
            "--to",
            metavar="|".join(ALL_FORMS),
            autocompletion=complete_from(ALL_FORMS),
            help="The target format: cmap (corosync's flat map), cib (the <configuration> that the"
            " crm shell would store), crm (what crm configure show would print), pcs (a"
            " script with pcs commands), json (nested values) or tree (values with their"
            " positions).",
        ),
    ],
    target: Target = None,
    stdin_name: StdinName = DEFAULT_OPTIONS.stdin_name,
) -> None:
    from hadoctor.cli.exit import Exit, fail, warn_ineffective
    from hadoctor.cli.targets import targets_for_files
    from hadoctor.collect.inputs.files import read_for_conversion
    from hadoctor.engine.withholding import withheld_values
    from hadoctor.generate.conversion.convert import configurations, convert
    from hadoctor.model.redaction import NearbySecrets
    from hadoctor.report.text import printable
    from hadoctor.source import TooLargeError
    from hadoctor.syntax.derived import original_span

    has_stdin_name = stdin_name != DEFAULT_OPTIONS.stdin_name
    warn_ineffective({"--stdin-name without - as the file": has_stdin_name and file != "-"})
    if to not in ALL_FORMS:
        fail(f"--to takes {', '.join(ALL_FORMS)}, not {to!r}", Exit.USAGE)
    targets = targets_for_files(target or [])
    content = read_for_conversion(file, stdin_name)
    if isinstance(content, str):
        fail(f"{file}: {content}", Exit.INPUT)
    source, kind, damage = content
    try:
        with showing_progress("converting"):
            configs = list(configurations(source, kind, targets))
            converted = convert(configs, to)
    except TooLargeError as error:
        fail(f"{file}: {error}", Exit.INPUT)
    if converted is None:
        possible = [form for form in ALL_FORMS if any(form in config.formats for config in configs)]
        fail(f"cannot convert {file} to {to}; choose {', '.join(possible)}", Exit.USAGE)
    text = converted.text
    if to == "tree":
        text = "\n".join(map(printable, text.split("\n")))
    sys.stdout.buffer.write(text.encode("utf-8", "backslashreplace"))
    sys.stdout.flush()
    # Unlike a note, a refusal makes the exit code 1: the real program would reject that place, or it is
    # missing from the result.
    refusals = (*((source.span(0, 0), cause) for cause in damage), *converted.refusals)
    remarks = (*converted.notes, *refusals)
    values = withheld_values(original_span(at) for at, _ in remarks)
    for at, why in remarks:
        line, column = original_span(at).first
        message = values.mask(NearbySecrets((at, original_span(at))).sentence(why))
        print_text(printable(f"{source.name}:{line}:{column}: {message}"), sys.stderr)
    sys.exit(Exit.FINDINGS if refusals else Exit.CLEAN)
