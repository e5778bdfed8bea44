"""Reads credentials from the CIB on the node itself, also under Python 3.6."""

from __future__ import annotations

from collections.abc import Callable

from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts import Unknown

CIB_SECRET = "lrm://"
"""The value of a parameter that `cibsecret` keeps in a file."""


def pair_values(run: Callable[..., CommandResult | Unknown]) -> dict[str | None, str | None]:
    """Returns the values of the CIB's pairs by their ids; none if the CIB cannot be read."""
    from xml.etree.ElementTree import ParseError, fromstring

    result = run("cibadmin", "--query", limit=8.0)
    if isinstance(result, Unknown):
        return {}
    try:
        return {pair.get("id"): pair.get("value") for pair in fromstring(result.out).iter("nvpair")}
    except ParseError:
        return {}
