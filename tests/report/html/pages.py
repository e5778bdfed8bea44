"""Writes pages with the command line's code, and reads them back."""

import gc
import json
import re
from pathlib import Path
from xml.etree import ElementTree

from typer.testing import CliRunner

from hadoctor.cli import _full_app
from tests.scheduler.verdict.clusters import DATABASE, FENCED, GROUP, THREE

FIXTURES = Path(__file__).parents[3] / "fixtures"
SHOP = f"""{THREE}{GROUP}{DATABASE}{FENCED}
primitive billing Dummy params password=hunter2
location only billing rule -inf: #uname ne alice
location first site 100: alice
location second site 50: carol
order later Mandatory: dbs:promote site:start
"""


def html(*arguments):
    threshold = gc.get_threshold()
    done = CliRunner().invoke(
        _full_app(), [*map(str, arguments), "--format=html"], catch_exceptions=False
    )
    gc.set_threshold(*threshold)
    gc.unfreeze()
    assert done.stdout.startswith("<!doctype html>"), done.output
    return done.stdout


def parsed(page):
    """The body as XML, so that unbalanced tags are an error."""
    body = page[page.index("<body>") : page.rindex("<script>")] + "</body>"
    body = re.sub(r"<input[^>]*>|<script.*?</script>", "", body)
    return ElementTree.fromstring(re.sub(r" (hidden|disabled|open)>", r' \1="">', body))


def words(element):
    return "".join(element.itertext())


def views(page):
    """View, resource, node: the word in that cell."""
    body = parsed(page)
    data = json.loads(re.search(r'application/json">(.*?)</script>', page)[1])
    nodes = ["status", *map(words, body.iterfind(".//thead//b"))]
    names = [words(one) for one in body.iterfind(".//tbody[@class='resources']/tr/th/span")]
    return {
        view["key"]: {
            name: {nodes[n]: data["marks"][c][1] for n, c in enumerate(row) if c != "-"}
            for name, row in zip(names, view["rows"], strict=True)
        }
        for view in data["views"]
    }
