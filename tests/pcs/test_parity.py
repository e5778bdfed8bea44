"""The same cluster gives the same findings as crm text, XML and pcs commands."""

from collections import Counter
from functools import cache
from itertools import islice
from pathlib import Path
from xml.etree import ElementTree

import pytest

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.engine.examples import FILE_NAMES, rule_examples
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import rule_of, select_rules
from hadoctor.facts.subject import COROSYNC
from hadoctor.generate.conversion.convert import configurations, convert
from hadoctor.model.pacemaker.completeness import has_properties
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

ROOT = Path(__file__).parents[2]
RULES = select_rules()
OF_COROSYNC = dict(RULES.names(COROSYNC))
ABOUT_THE_NOTATION = {
    "CON009 Bad 0": "converting writes the kind that the score means",
    "FEN035 Bad 0": "only the cluster sets have-watchdog",
    "PCM018 Bad 0": "converting keeps one of the two values",
    "PCM024 Bad 0": "a pasted session of the crm shell is only a part",
    "PCM025 Bad 0": "only the crm shell reads the word as a keyword",
    "PCM275 Bad 0": "placeholders are normal in commands",
    "SEC018 Bad 0": "commands without resources are only a part",
    "fixtures/corpus/crm/mut-05-extra-booth-geo-tickets.crm": "the crm shell rejects the text",
    "fixtures/released/5dcbf26/generate/web/cluster.crm": "converting drops its suppression",
    "fixtures/released/ad235615/generate/shop/cluster.crm": "converting drops its suppression",
    "fixtures/released/generate/lab/cluster.crm": "converting drops its suppression",
}
"""The clusters whose findings differ."""
NOT_FOR_PCS = {
    "OPS002 INFO": "pcs takes the timeouts from the agent, so an unknown one is not checked",
    "PCM030 ERROR": "commands give the nodes no ids",
    "RES019 INFO": "converting writes the new names",
}
"""The findings that pcs commands may lack."""


def _texts():
    for path in sorted(ROOT.glob("rules/**/*.py")):
        if any(fence in path.read_text() for fence in ("```crm", "```cib")):
            rule = rule_of((path.parent if path.stem == "__init__" else path).name[:6].upper())
            for heading in ("Bad", "Good"):
                for number, one in enumerate(rule_examples(rule, heading, ROOT / "rules")):
                    if one.name in (FILE_NAMES["crm"], FILE_NAMES["cib"]):
                        yield f"{rule.code} {heading} {number}", one.text, one.name, one.targets
    for path in sorted(ROOT.glob("fixtures/**/*")):
        if path.suffix in (".crm", ".xml") and path.stat().st_size < 20_000:
            yield str(path.relative_to(ROOT)), path.read_text("latin-1"), path.name, DEFAULT_TARGETS


@cache
def clusters(step=1):
    """Those that pcs has commands for, in each notation. `cluster setup` gives the nodes.

    With a `step` of 10, only every tenth text is read."""
    found = {}
    for title, text, name, targets in islice(_texts(), 0, None, step):
        kind = "crm" if name.endswith(".crm") else "cib"
        read = list(configurations(Source(name, text.encode()), kind, targets))
        forms = [convert(read, to) for to in ("pcs", "cib")]
        if not all(one and one.text and not one.refusals and not one.notes for one in forms):
            continue
        script, xml = (one.text for one in forms)
        root = ElementTree.fromstring(xml)
        named = root.find(".//nvpair[@name='cluster-name']")
        cluster = "c" if named is None else named.get("value")
        nodes = root.iterfind(".//nodes/node")
        names = [one.get("uname") for one in nodes if one.get("type") != "remote"]
        setup = "".join(f" {one} addr=192.0.2.{n}" for n, one in enumerate(names, 1))
        commands = [f"pcs cluster setup {cluster}{setup}"] if setup else []
        model = from_bytes(name, text.encode(), targets).facts.get(Pacemaker)
        if isinstance(model, Pacemaker) and model.is_complete and "property set" not in script:
            # Without a property, commands may count as a part of a configuration.
            commands.append("pcs property set symmetric-cluster=true")
        elif setup and isinstance(model, Pacemaker) and not has_properties(model.configuration):
            # The other notations are then only a part, and so is a list with other commands in it.
            commands.append("true")
        lines = script.splitlines()
        commands += (one.replace(" -f new.xml", "") for one in lines if one.startswith("pcs -f"))
        texts = {"cib": xml, kind: text, "pcs": "\n".join([*commands, ""])}
        found[title] = texts, targets
    return found


def findings(texts, kind, targets):
    """The other notations get the corosync.conf of `cluster setup` as a file."""
    commands = from_bytes(FILE_NAMES["pcs"], texts["pcs"].encode(), targets)
    given = [commands]
    if kind != "pcs":
        given = [from_bytes(FILE_NAMES[kind], texts[kind].encode(), targets)]
        given += (from_bytes("corosync.conf", one.source.data, targets) for one in commands.parts)
    report = run(given, RULES, targets)
    assert (report.broken, report.unreadable) == ((), ())
    own = (one for one in report.findings if one.code not in OF_COROSYNC)
    return Counter(f"{one.code} {one.severity.name}" for one in own)


def differences(compared):
    differing = {}
    for title, (texts, targets) in compared.items():
        pcs, *others = (findings(texts, kind, targets) for kind in reversed(texts))
        lost = {key for one in others for key in one - pcs} - NOT_FOR_PCS.keys()
        if found := lost | {key for one in others for key in pcs - one}:
            differing[title] = found
    return differing


def test_the_findings_are_the_same_in_a_sample():
    sample = clusters(step=10)
    assert len(sample) > 20
    assert differences(sample).keys() == ABOUT_THE_NOTATION.keys() & sample.keys()


@pytest.mark.slow
def test_the_findings_are_the_same():
    differing = differences(clusters())
    assert len(clusters()) > 300
    assert differing.keys() == ABOUT_THE_NOTATION.keys(), differing
