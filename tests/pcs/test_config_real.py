"""What the real `pcs config` prints for the CIBs in fixtures/ gives their model and their findings."""

from __future__ import annotations

import json
from functools import cache
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.pcs.printed import findings, model, read, statements

pytestmark = pytest.mark.real

FIXTURES = Path(__file__).parents[2] / "fixtures"
HEAD = '<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">'
NAMES = ("id", "rsc", "with-rsc", "first", "then", "reference")
NOT_IN_FULL = (".//resource_set", ".//instance_attributes/rule")
NOT_PRINTED = {
    "PCM004": "node attributes",
    "PCM005": "node attributes",
    "CON163": "node attributes",
    "CON166": "node attributes",
    "SEC018": "ACLs",
    "CON009": "the old wording leaves out symmetrical=true",
    "RES019": "pcs prints the new names of roles, and <master> as a clone",
    "PCM019": "pcs prints the new names of a bundle's options",
}


def _texts(value):
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for one in value.values() if isinstance(value, dict) else value:
            yield from _texts(one)


@cache
def cibs():
    """A start of pcs is expensive, so all but the whole clusters are merged into two CIBs."""
    lines = (FIXTURES / "corpus/crm/verdicts.jsonl").read_text().splitlines()
    stored = {one["file"]: one["cib"] for one in map(json.loads, lines) if one["accepted"]}
    for path in sorted(FIXTURES.rglob("*.json")):
        texts = _texts(json.loads(path.read_text())) if "<cib " in path.read_text() else ()
        stored |= {
            str(path): one for one in texts if one.startswith("<cib ") and "<resources" in one
        }
    stored |= {path.name: path.read_text() for path in sorted(FIXTURES.rglob("*.xml"))}
    found, small, lossy = {}, [], []
    for name, text in stored.items():
        root = next(ElementTree.fromstring(text).iter("configuration"), None) if text else None
        # pcs crashes on a template, and does not follow an id-ref.
        if root is None or "<template" in text or "id-ref" in text:
            continue
        if name.startswith(("cluster-", "shop")):
            found[name] = root
        elif any(root.find(path) is not None for path in NOT_IN_FULL):
            lossy.append(root)
        else:
            small.append(root)
    found |= {"merged": _merged(small), "merged, not printed in full": _merged(lossy)}
    return {
        name: f"{HEAD}{ElementTree.tostring(root, encoding='unicode')}<status/></cib>"
        for name, root in found.items()
    }


def _merged(configurations):
    merged = ElementTree.fromstring(
        "<configuration><crm_config><cluster_property_set id='cib-bootstrap-options'>"
        "<nvpair id='fencing' name='stonith-enabled' value='true'/></cluster_property_set></crm_config>"
        "<nodes><node id='1' uname='node1'/><node id='2' uname='node2'/></nodes></configuration>"
    )
    for number, root in enumerate(configurations):
        for one in root.iter():
            for name in (name for name in (*NAMES, "devices") if name in one.attrib):
                one.set(name, ",".join(f"c{number}-{id_}" for id_ in one.get(name).split(",")))
        for section in (one for one in root if len(one) and one.tag not in ("crm_config", "nodes")):
            if merged.find(section.tag) is None:
                ElementTree.SubElement(merged, section.tag)
            merged.find(section.tag).extend(section)
    ElementTree.indent(merged)
    return merged


@cache
def findings_of(name):
    return findings(cibs()[name], "cib.xml")


@pytest.mark.parametrize("name", cibs())
def test_same_model_and_findings(pcs, name):
    cib, new = cibs()[name], pcs.release == "0.12"
    printed = pcs.config(cib)
    assert not printed.code, printed.stderr
    text = printed.stdout
    assert statements(model(text), new_wording=new) == statements(cib, new_wording=new)

    file, pacemaker, _ = read(text)
    assert not [one for one in file.not_understood if not one.why.startswith("pcs prints")]
    ours, real = findings(text), findings_of(name)
    assert not dict(ours - real)
    if not file.not_understood:
        assert pacemaker.is_complete == ("cib-bootstrap-options" in cib)
        assert not set(real - ours) - set(NOT_PRINTED)


def test_parts_in_a_session(pcs):
    """The parts show all that the whole does, and also the ACLs and the attributes of the nodes."""
    cib = cibs()["shop.xml"]
    commands = (
        "resource config; stonith config; constraint; property config; resource defaults; tag; alert;"
        " resource op defaults; stonith level; acl; node attribute; node utilization"
    ).split("; ")
    results = pcs.run(commands, cib).results
    text = "".join(f"[root@node1 ~]# pcs {' '.join(one.argv)}\n{one.stdout}" for one in results)
    new = pcs.release == "0.12"
    assert statements(model(text), new_wording=new) == statements(cib, new_wording=new)
    _, pacemaker, _ = read(text)
    assert pacemaker.is_fully_parsed
    assert pacemaker.is_partial
    assert [node.attributes.get("site").value for node in pacemaker.nodes] == ["east", "west"]
    assert [node.utilization.get("cpu").value for node in pacemaker.nodes] == ["8", "8"]
    assert [one.get("kind") for one in pacemaker.find("watcher").children] == ["read", "deny"]
    assert [one.id for one in pacemaker.find("operator").children] == ["watcher"]
    assert not findings(text) - findings_of("shop.xml")
