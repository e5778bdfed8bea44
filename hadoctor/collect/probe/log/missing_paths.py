"""Says what to do about a path that a failed action has missed."""

from __future__ import annotations

import re

from hadoctor.collect.probe.tasks.paths import is_below
from hadoctor.command import in_order
from hadoctor.facts.logs.headline import Headline
from hadoctor.model.pacemaker.resources import Resource

VOLATILE = ("/run", "/var/run")
"""An agent or a unit may create a folder there right before the start."""
_IF_SAME_DATA = (
    "only use a similar path if you know that it is not an old copy, or another service's"
)


def advice_for_missing(
    path: str, headline: Headline, resource: Resource, node: str, *, has_similar: bool
) -> str:
    """Returns the advice for a path that is still missing; empty if that of the `headline` is enough."""
    is_explained = bool(headline.meaning and headline.meaning.next_step)
    settings = (setting for setting in resource.own_params.all if not setting.secret)
    advice = f"on {node}, provide {path}, or correct the setting that names it"
    if name := next((setting.name for setting in settings if setting.value == path), ""):
        advice = f"on {node}, provide {path}, or correct the parameter {name}, which may be wrong"
        advice = in_order(advice, headline.advice if is_explained and not has_similar else "")
    elif is_explained:
        advice = headline.advice if has_similar else ""
    elif is_below(path, VOLATILE):
        advice = f"on {node}, create {path}; /run is emptied at boot, so let tmpfiles.d do that"
    return in_order(advice, _IF_SAME_DATA) if has_similar else advice


def lacks_only_its_server(line: str, folder: str) -> bool:
    """Returns whether a line misses a pid file or a socket in a folder. These go with their server, so the
    folder need not have been missing."""
    misses_file = re.search(rf"{re.escape(folder)}/[^/\s]*\.(?:pid|sock|lock)\b", line)
    return bool(misses_file) and not re.search(r"(?i)\b(?:bind|creat|writ|mkdir|touch)", line)
