"""Commands for the package manager of the host."""

from __future__ import annotations

from collections.abc import Callable

from hadoctor.command import Command, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.model.distributions import DISTRIBUTIONS, Distribution


def for_host(identity: Identity | Unknown, command: Callable[[Distribution], Command]) -> list[str]:
    """The line of a procedure; on an unknown distribution, a choice of lines."""
    if not isinstance(identity, Unknown) and identity.distribution:
        return [sh("$ {}", command(identity.distribution))]
    names: dict[str, list[str]] = {}
    for row in DISTRIBUTIONS:
        names.setdefault(command(row), []).append(row.name)
    return [f"On {' and '.join(these)}: {line}" for line, these in names.items()]
