"""Reads and runs the examples on the pages of rules. The folder `bases/` has the parts that they leave
out."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from hadoctor.collect.inputs.files import from_bytes, subjects_in_text
from hadoctor.collect.inputs.snapshot import saved_kinds
from hadoctor.engine import Report
from hadoctor.engine.registry import RuleSelection, parse_page
from hadoctor.engine.run import run
from hadoctor.facts import Facts
from hadoctor.facts.serialize import dump, load
from hadoctor.facts.subject import NODE, Input, Subject
from hadoctor.rule import Rule
from hadoctor.target import DEFAULTS, Targets
from hadoctor.util.compat import read_text
from hadoctor.util.formats import FACTS

# The examples of a rule: those on its page, and its cases in `cases/<CODE>.md`.
#
# An example is a fenced block under *Bad* or *Good*:
#
# * ```` ```corosync ```` is a corosync.conf, ```` ```crm ```` crm text, ```` ```cib ```` CIB XML. After it,
# `corosync=2.4`, `pacemaker=3.0` or `crmsh=5` name the target.
# * ```` ```corosync two-nodes ```` has only the sections that matter; `bases/two-nodes.conf` has the others.
# The same works for a further corosync.conf: ```` ```file NAME two-nodes ````.
# * ```` ```diff Bad ```` is the page's *Bad* example with changes. ` line` finds a line, `-line` removes one,
# `+line` adds one; all other lines stay. `Good` and the names in `bases/` work too.
# * ```` ```facts ```` is what a node reports, as JSON (`{"Clock": {...}}`). ```` ```facts two-nodes ```` has
# only what matters: its objects are merged into those of `bases/two-nodes.json`, and `null` removes a key.
# The same works with the page's examples: ```` ```facts Bad ````.
# * ```` ```iptables ```` (or `ip6tables`) is what `iptables-save` shows on the first node, which has the
# interface in `bases/ip-addr.json`.
# * ```` ```peers ```` is what several nodes report that have this corosync.conf, by name
# (`{"n1": {"Clock": {...}, "sbd": "..."}}`). ```` ```peers n1-n2 ```` begins an example whose
# corosync.conf is `bases/n1-n2.conf`.
# * ```` ```file NAME ```` is a file in the same folder. If NAME ends in corosync.conf, .crm or cib.xml, it is
# another configuration, checked in the same run. ```` ```file NAME with=two-nodes ```` begins an example
# whose corosync.conf is that base.
#
# Blocks without text between them belong to one example.

BASES = Path(__file__).parent / "bases"
FILE_NAMES = {
    "corosync": "corosync.conf",
    "crm": "example.crm",
    "cib": "cib.xml",
    "pcs": "example.pcs",
}
"""The languages of examples, and the names of their files."""
_FENCE = re.compile(r"^```(\w+)([^\n]*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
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
    parsed: list[Example] = []
    # `has_facts` tells whether the last example has a `facts` block, so that a second one begins a new
    # example.
    has_facts, end = False, 0
    for match in _FENCE.finditer(text):
        language, info, body = match.groups()
        words = [word for word in info.split() if "=" not in word]
        begins_example = not parsed or text[end : match.start()].strip() != ""
        end = match.end()
        if language == "facts":
            original = (known or {}).get(words[0]) if words else None
            if begins_example or has_facts:
                parsed.append(original or Example("", "", DEFAULTS, {}))
            if words:
                full_text = (
                    original.facts if original else read_text(str(BASES / f"{words[0]}.json"))
                )
                body = json.dumps(merge_json(json.loads(full_text), json.loads(body)))
            parsed[-1] = parsed[-1]._replace(facts=body)
            has_facts = True
        elif language in ("iptables", "ip6tables"):
            parsed[-1] = _with_firewall(parsed[-1], language, body)
        elif language == "peers":
            if words:
                parsed.append(load_base(words[0]))
                has_facts = False
            parsed[-1] = parsed[-1]._replace(peers=body)
        elif language == "file":
            if conf := re.search(r" with=(\S+)", info):
                parsed.append(load_base(conf[1]))
                has_facts = False
            full_text = replace_sections(load_base(words[1]).text, body) if words[1:] else body
            parsed[-1] = parsed[-1]._replace(files={**parsed[-1].files, words[0]: full_text})
        else:
            if language == "diff":
                example = (known or {}).get(words[0]) or load_base(words[0])
                example = example._replace(text=apply_diff(example.text, body))
            else:
                full_text = replace_sections(load_base(words[0]).text, body) if words else body
                example = Example(full_text, FILE_NAMES[language], DEFAULTS, {})
            parsed.append(example._replace(targets=_parse_targets(example.targets, info)))
            has_facts = False
    return parsed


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
    return Example(text, FILE_NAMES["corosync"], DEFAULTS, {})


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


CONFIGURATION_SUFFIXES = ("corosync.conf", ".crm", "cib.xml")


def run_example(example: Example, rules: RuleSelection, folder: Path | None) -> Report:
    """Runs rules on an example. Its further files are written to `folder`."""
    for name, text in example.files.items():
        if folder is None or name.startswith("/") or ".." in name.split("/"):
            raise ValueError(f"{name} is not inside the folder of the example")
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    if example.peers:
        return run(saved_node_subjects(example.text, example.peers), rules)
    data, targets = example.text.encode("utf-8", "surrogateescape"), example.targets
    beside = str(folder) if folder is not None else None
    subjects = [from_bytes(example.name, data, targets, beside)] if example.name else []
    for name, text in example.files.items():
        if name.endswith(CONFIGURATION_SUFFIXES):
            subjects.append(from_bytes(name, text.encode(), targets))
    if example.facts:
        subjects = _with_facts(subjects, example.facts)
    return run(subjects, rules, targets)


def _with_facts(subjects: list[Subject | Input], text: str) -> list[Subject | Input]:
    """Returns the subjects with the node's facts added, followed by the node itself."""
    kinds = {kind.__name__: kind for kind in saved_kinds()}
    known = {kinds[name]: _load_fact(kinds[name], data) for name, data in json.loads(text).items()}
    node = Facts(known)
    inputs: list[Subject | Input] = []
    for subject in subjects:
        if isinstance(subject, Subject):
            subject = subject._replace(facts=subject.facts.merged(Facts(known)))
            node = node.merged(subject.facts)
        inputs.append(subject)
    return [*inputs, Subject(Input("node", "node"), node, scope=NODE)]


def _load_fact(kind: type, data: Any) -> Any:
    """Loads a fact from JSON. Raises ValueError for an unknown field, which is a mistake in an example."""
    fact = load(kind, data)
    for field in _unknown_fields(data, dump(fact)):
        raise ValueError(f"{kind.__name__} has an unknown field: {field!r}")
    return fact


def _unknown_fields(written: Any, kept: Any) -> Iterator[str]:
    """Yields the names of the fields that were lost in loading a fact."""
    if isinstance(written, dict):
        for name, value in written.items():
            yield from _unknown_fields(value, kept[name]) if name in kept else (name,)
    elif isinstance(written, list):
        for pair in zip(written, kept, strict=True):
            yield from _unknown_fields(*pair)


def saved_node_subjects(corosync: str, peers: str) -> list[Subject | Input]:
    """Returns the subjects of nodes with saved facts, each in a file that is named after its node.

    `peers` is the JSON of a `peers` block. In it, a key that names no kind of fact names a file."""
    kinds = {kind.__name__: kind for kind in saved_kinds()}
    inputs: list[Subject | Input] = []
    for name, node_data in json.loads(peers).items():
        facts = {"Identity": {}, **{key: value for key, value in node_data.items() if key in kinds}}
        facts["Identity"] = {"hostname": name, **facts["Identity"]}
        # Loading only checks for unknown fields.
        for kind, data in facts.items():
            _load_fact(kinds[kind], data)
        texts = {
            "corosync.conf": corosync,
            **{key: value for key, value in node_data.items() if key not in kinds},
        }
        node = {
            "format": FACTS.mark,
            "node": facts["Identity"]["hostname"],
            "texts": {
                key: {"origin": key, "text": value if isinstance(value, str) else json.dumps(value)}
                if value is not None
                else {"unknown": f"{key} does not exist"}
                for key, value in texts.items()
            },
            "facts": facts,
        }
        inputs += subjects_in_text(f"{name}.json", json.dumps(node).encode(), DEFAULTS)
    for item in inputs:
        if isinstance(item, Input):
            raise ValueError(f"{item.path}: {item.error}")
    return inputs
