"""Makes typer print our pages. They are only imported when someone asks for help."""

from __future__ import annotations

from typing import Any

from typer.core import TyperCommand, TyperGroup


class Command(TyperCommand):
    def format_help(self, ctx: Any, formatter: Any) -> None:
        _write(self.name or "", ctx, formatter)


class Group(TyperGroup):
    def format_help(self, ctx: Any, formatter: Any) -> None:
        _write("", ctx, formatter)


def _write(name: str, context: Any, formatter: Any) -> None:
    from hadoctor.cli.help import lines, page_of

    formatter.write("\n".join(lines(page_of(name, context.command, context), formatter.width)))
