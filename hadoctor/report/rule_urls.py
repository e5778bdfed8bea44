"""Finds the URL of a rule's page."""

from __future__ import annotations

import os
from urllib.parse import quote

from hadoctor import rules
from hadoctor.engine.registry import rule_files

BASE_URL_VARIABLE = "HADOCTOR_DOCS_URL"
INSTALLED_DOCS = "/usr/share/hadoctor"
"""The .deb and the .rpm put the pages here."""


def page_url(code: str, host: str = "") -> str:
    """Returns the URL of a rule's web page, or else of its source file, which begins with the same text.

    The result is empty if neither exists. `host` goes into the URL of a local file."""
    source = next((file.path for file in rule_files() if file.code == code), "")
    # Only the built-in rules have pages.
    if not source.startswith(tuple(rules.__path__)):
        return ""
    page = f"rules/{code}.html"
    if base := os.environ.get(BASE_URL_VARIABLE):
        return f"{quote(os.fsencode(base.rstrip('/')), safe=':/%@[]')}/{page}"
    return _file_url(f"{INSTALLED_DOCS}/{page}", host) or _file_url(source, host)


def terminal_url(code: str) -> str:
    """Returns the URL of a rule's page with the host name, which tells a terminal whether the file is on
    its own machine."""
    return page_url(code, os.uname().nodename)


def _file_url(path: str, host: str) -> str:
    return f"file://{host}{quote(os.path.abspath(path))}" if os.path.isfile(path) else ""
