"""Reads the examples of a rule: those on its page, and its cases in `cases/<CODE>.md`. The folder `bases/`
has the parts that they leave out, and `run` checks them.

An example is a fenced block under *Bad* or *Good*:

* ```` ```corosync ```` is a corosync.conf, ```` ```crm ```` crm text, ```` ```cib ```` CIB XML. After it,
  `corosync=2.4`, `pacemaker=3.0` or `crmsh=5` name the target.
* ```` ```sh ```` is a shell script, and ```` ```yaml ```` a list of Ansible tasks.
* ```` ```corosync two-nodes ```` has only the sections that matter; `bases/two-nodes.conf` has the others.
  The same works for a further corosync.conf: ```` ```file NAME two-nodes ````.
* ```` ```diff Bad ```` is the page's *Bad* example with changes. ` line` finds a line, `-line` removes one,
  `+line` adds one; all other lines stay. `Good` and the names in `bases/` work too.
* ```` ```facts ```` is what a node reports, as JSON (`{"Clock": {...}}`). ```` ```facts two-nodes ```` has
  only what matters: its objects are merged into those of `bases/two-nodes.json`, and `null` removes a key.
  The same works with the page's examples: ```` ```facts Bad ````.
* ```` ```iptables ```` (or `ip6tables`) is what `iptables-save` shows on the first node, which has the
  interface in `bases/ip-addr.json`.
* ```` ```peers ```` is what several nodes report that have this corosync.conf, by name
  (`{"n1": {"Clock": {...}, "sbd": "..."}}`). ```` ```peers n1-n2 ```` begins an example whose
  corosync.conf is `bases/n1-n2.conf`.
* ```` ```file NAME ```` is a file in the same folder. If NAME ends in corosync.conf, .crm or cib.xml, it is
  another configuration, checked in the same run. ```` ```file NAME with=two-nodes ```` begins an example
  whose corosync.conf is that base. The file `.git/HEAD` makes the folder a Git repository.

Blocks without text between them belong to one example."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

from hadoctor.engine.rule_page import parse_page
from hadoctor.rule import Rule
from hadoctor.target import DEFAULT_TARGETS, Targets
from hadoctor.util.package_files import read_text

BASES = Path(__file__).parent / "bases"
FILE_NAMES = {
    "corosync": "corosync.conf",
    "crm": "example.crm",
    "cib": "cib.xml",
    "pcs": "example.pcs",
    "sh": "setup.sh",
    "yaml": "site.yml",
}
"""The languages of examples, and the names of their files."""
FENCE = re.compile(r"^```(\w+)([^\n]*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
_SECTION = re.compile(r"^(\w+) \{\n.*?^\}\n", re.MULTILINE | re.DOTALL)


class Example(NamedTuple):
    """A configuration, with the other files and node facts that belong to it."""

    text: str
    name: str
    """The file name of the configuration; empty if the example has only facts."""
    targets: Targets
    files: dict[str, str]
    """The texts of further files in the same folder, by name."""
    facts: str = ""
    """The JSON of the example's `facts` block."""
    peers: str = ""
    """The JSON of the example's `peers` block."""


def rule_examples(rule: Rule, heading: str, folder: Path) -> tuple[Example, ...]:
    """Returns the page's examples under a heading (`Bad` or `Good`), and then the further cases in
    `folder`."""
    page = parse_page(rule.page).sections
    path = folder / "cases" / f"{rule.code}.md"
    cases = parse_page(path.read_text(encoding="utf-8")).sections if path.exists() else {}
    shown = {name: parse_examples(page[name]) for name in ("Bad", "Good")}
    if empty := [name for name, blocks in shown.items() if not blocks]:
        raise ValueError(f"no example under {' and '.join(empty)}")
    known = {name: blocks[0] for name, blocks in shown.items()}
    return (*shown[heading], *parse_examples(cases.get(heading, ""), known))


def parse_examples(text: str, known: Mapping[str, Example] | None = None) -> list[Example]:
    """Returns the examples in a text. `known` are the examples that a diff may name."""
    known = known or {}
    parsed: list[Example] = []
    # A second `facts` block begins a new example.
    last_has_facts, end = False, 0
    for match in FENCE.finditer(text):
        language, info, body = match.groups()
        words = [word for word in info.split() if "=" not in word]
        begins_example = not parsed or text[end : match.start()].strip() != ""
        end = match.end()
        if language == "facts":
            original = known.get(words[0]) if words else None
            if begins_example or last_has_facts:
                parsed.append(original or Example("", "", DEFAULT_TARGETS, {}))
            parsed[-1] = parsed[-1]._replace(facts=_full_facts(words, body, original))
            last_has_facts = True
        elif language in ("iptables", "ip6tables"):
            parsed[-1] = _with_firewall(parsed[-1], language, body)
        elif language == "peers":
            if words:
                parsed.append(load_base(words[0]))
                last_has_facts = False
            parsed[-1] = parsed[-1]._replace(peers=body)
        elif language == "file":
            if conf := re.search(r" with=(\S+)", info):
                parsed.append(load_base(conf[1]))
                last_has_facts = False
            parsed[-1] = _with_file(parsed[-1], words, body)
        else:
            example = _parse_configuration(language, words, body, known)
            parsed.append(example._replace(targets=_parse_targets(example.targets, info)))
            last_has_facts = False
    return parsed


def _parse_configuration(
    language: str, bases: list[str], body: str, known: Mapping[str, Example]
) -> Example:
    """Returns the example that a block with a configuration or a diff begins."""
    if language == "diff":
        example = known.get(bases[0]) or load_base(bases[0])
        return example._replace(text=apply_diff(example.text, body))
    return Example(_full_text(bases, body), FILE_NAMES[language], DEFAULT_TARGETS, {})


def _full_text(bases: list[str], body: str) -> str:
    """Returns the text of a block, completed from its base if it names one."""
    return replace_sections(load_base(bases[0]).text, body) if bases else body


def _full_facts(bases: list[str], body: str, original: Example | None) -> str:
    """Returns the JSON of a `facts` block, merged into the example or base that it names."""
    if not bases:
        return body
    base = original.facts if original else read_text(str(BASES / f"{bases[0]}.json"))
    return json.dumps(merge_json(json.loads(base), json.loads(body)))


def _with_file(example: Example, words: list[str], body: str) -> Example:
    """Adds a `file` block, whose `words` are the file's name and perhaps a base."""
    return example._replace(files={**example.files, words[0]: _full_text(words[1:], body)})


def _with_firewall(example: Example, tool: str, shown: str) -> Example:
    """Returns the example with the firewall rules that `tool` has `shown` on its node. The node also gets
    the interface in `bases/ip-addr.json`, and empty facts for its host name and for name resolution."""
    node = {"Identity": {"hostname": ""}, "Names": {"answers": []}, "Firewall": {tool: shown}}
    interfaces = read_text(str(BASES / "ip-addr.json"))
    return example._replace(
        facts=json.dumps(merge_json(node, json.loads(example.facts or "{}"))),
        files={"ip-addr.json": interfaces, **example.files},
    )


def _parse_targets(targets: Targets, info: str) -> Targets:
    for word in info.split():
        program, equals, release = word.partition("=")
        if equals:
            targets = targets.with_(program, release)
    return targets


def load_base(name: str) -> Example:
    """Returns a valid corosync.conf from `bases/`."""
    text = read_text(str(BASES / f"{name}.conf"))
    return Example(text, FILE_NAMES["corosync"], DEFAULT_TARGETS, {})


def replace_sections(base_text: str, shown: str) -> str:
    """Returns a corosync.conf in which the sections that an example shows replace those of the same
    name."""
    sections = [(match[1], match[0]) for match in _SECTION.finditer(shown)]
    if "".join(text for _, text in sections) != shown:
        raise ValueError("an example with a base must consist of whole sections")
    base_sections = {match[1]: match[0] for match in _SECTION.finditer(base_text)}
    names = dict.fromkeys([*base_sections, *(name for name, _ in sections)])
    return "".join(
        "".join(text for other, text in sections if other == name) or base_sections[name]
        for name in names
    )


def merge_json(original: Any, change: Any) -> Any:
    """Applies a change to JSON: objects are merged, `null` removes a key, and everything else is
    replaced."""
    if not isinstance(original, dict) or not isinstance(change, dict):
        return change
    combined = {
        **original,
        **{name: merge_json(original.get(name), value) for name, value in change.items()},
    }
    return {name: value for name, value in combined.items() if value is not None}


def apply_diff(text: str, change: str) -> str:
    """Applies a diff to a text. Each line of the diff begins with a blank, `-` or `+`."""
    old = iter(text.splitlines(keepends=True))
    new: list[str] = []
    for line in change.splitlines(keepends=True):
        mark, content = (line[0], line[1:]) if line.strip() else (" ", line)
        if mark not in " -+":
            raise ValueError(f"{line!r} begins with neither a blank, - nor +")
        if mark == "+":
            new.append(content)
            continue
        for kept in old:
            if kept == content:
                break
            new.append(kept)
        else:
            raise ValueError(f"{content!r} is not in the rest of the text")
        if mark == " ":
            new.append(content)
    return "".join((*new, *old))
