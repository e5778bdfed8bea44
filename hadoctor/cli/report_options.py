"""Validates the options that say how and where a report is written."""

from __future__ import annotations

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.options import COLOR_CHOICES, FAIL_ON_CHOICES, Options
from hadoctor.cli.output import Destination, watch_destination
from hadoctor.report import FORMATS


def parse_outputs(options: Options, formats: tuple[str, ...] = ()) -> list[Destination]:
    """Validates the options for the report, and returns the destinations of --output. Ends the program if
    an option is invalid. `formats` replaces the formats of `check`."""
    formats = formats or tuple(FORMATS)
    destinations = []
    for text in options.output:
        name, _, file = text.partition("=")
        if not file:
            fail(f"--output takes FORMAT=FILE, not {text!r}", Exit.USAGE)
        destinations.append(watch_destination(name, file))
    for name in [options.format, *(destination.format for destination in destinations)]:
        if name not in formats:
            fail(f"unknown format {name!r}; choose {', '.join(formats)}", Exit.USAGE)
    if options.fail_on not in FAIL_ON_CHOICES:
        fail(f"--fail-on takes {', '.join(FAIL_ON_CHOICES)}, not {options.fail_on!r}", Exit.USAGE)
    if options.color not in COLOR_CHOICES:
        fail(f"--color takes {', '.join(COLOR_CHOICES)}, not {options.color!r}", Exit.USAGE)
    return destinations
