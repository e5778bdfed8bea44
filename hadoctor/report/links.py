"""Where the web page of a rule is."""

from __future__ import annotations

import os
from urllib.parse import quote

from hadoctor import rules
from hadoctor.engine.registry import files

BASE_URL = "HADOCTOR_DOCS_URL"
INSTALLED = "/usr/share/hadoctor"
"""The .deb and the .rpm put the pages here."""


def page_url(code: str, host: str = "") -> str:
    """The web page, or else the rule's own file, which begins with the same text; empty if neither
    exists. `host` is for the address of a local file."""
    source = next((file.path for file in files() if file.code == code), "")
    if not source.startswith(tuple(rules.__path__)):
        return ""
    page = f"rules/{code}.html"
    if base := os.environ.get(BASE_URL):
        return f"{quote(os.fsencode(base.rstrip('/')), safe=':/%@[]')}/{page}"
    return _file_url(f"{INSTALLED}/{page}", host) or _file_url(source, host)


def terminal_url(code: str) -> str:
    """The host name tells a terminal whether the file is on its own machine."""
    return page_url(code, os.uname().nodename)


def _file_url(path: str, host: str) -> str:
    return f"file://{host}{quote(os.path.abspath(path))}" if os.path.isfile(path) else ""
