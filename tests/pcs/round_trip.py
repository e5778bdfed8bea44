"""Runs the script of `convert --to pcs` with the real pcs, and compares what the two CIBs mean."""

import difflib
import subprocess
from copy import deepcopy
from xml.etree import ElementTree as ET

from .oracle import NAMED

_RECORD = r"""
record() { printf '%s\0' "$@"; printf '\1'; }
pcs() { record pcs "$@"; }
cibadmin() { record "CIB_file=$CIB_file" cibadmin "$@"; }
env() { record "$@"; }
cp() { record pcs cluster cib "$2"; }
"""
_SYNONYMS = {
    "Master": "Promoted",
    "Slave": "Unpromoted",
    "master-max": "promoted-max",
    "master-node-max": "promoted-node-max",
}
_OF_THE_CLUSTER = "cluster-infrastructure cluster-name dc-version have-watchdog last-lrm-refresh"
_DEFAULTS = {
    "boolean-op": "and",
    "first-action": "start",
    "rsc-role": "Started",
    "with-rsc-role": "Started",
    "value-source": "literal",
}
_SETS = ("instance_attributes", "meta_attributes", "utilization")
_MAY_BE_EMPTY = (*_SETS, "cluster_property_set", "operations", "storage", "network")
_IN_ORDER = (*_SETS, "primitive", "group", "clone", "bundle", "resource_set", "resource_ref")


def commands_of(script, *arguments):
    """What a real shell makes of the script."""
    done = subprocess.run(
        ["sh", "-s", "--", *arguments],
        input=_RECORD + script,
        capture_output=True,
        text=True,
        check=True,
    )
    return [line.split("\0")[:-1] for line in done.stdout.split("\1")[:-1]]


def run(pcs, script, configuration):
    """On a cluster that has only the nodes. Agents and SBD may be missing here, hence --force."""
    nodes = ET.Element("nodes")
    for node in ET.fromstring(configuration).iterfind(".//nodes/node"):
        if node.get("type") != "remote":
            ET.SubElement(nodes, "node", id=node.get("id"), uname=node.get("uname"))
    sections = f"<crm_config/>{ET.tostring(nodes, 'unicode')}<resources/><constraints/>"
    forced = ("resource create", "resource clone", "stonith create", "property set")
    commands = [
        [*one, "--force"] if " ".join(one[3:5]) in forced and "--force" not in one else one
        for one in commands_of(script)
    ]
    return pcs.run(commands, f"<configuration>{sections}</configuration>")


def difference(before, after):
    return "\n".join(difflib.unified_diff(meaning(before), meaning(after), lineterm="", n=2))


def meaning(xml):
    """An outline without what makes no difference to Pacemaker."""
    root = next(ET.fromstring(xml).iter("configuration"))
    by_id = {(one.tag, one.get("id")): deepcopy(one) for one in root.iter()}
    for one in root.iter():
        if "id-ref" in one.attrib:
            meant = by_id[one.tag, one.attrib.pop("id-ref")]
            one.attrib, one[:] = meant.attrib | one.attrib, deepcopy(meant)
    _apply_templates(root)
    for one in root.findall(".//master"):
        one.tag = "clone"
        meta = one.find("meta_attributes")
        meta = ET.SubElement(one, "meta_attributes") if meta is None else meta
        ET.SubElement(meta, "nvpair", name="promotable", value="true")
    for one in root.findall("constraints/rsc_location"):
        # Each rule of a location constraint has its own effect.
        for rule in one.findall("rule"):
            one.attrib.pop("id", None)
            one.remove(rule)
            ET.SubElement(root.find("constraints"), one.tag, one.attrib).append(rule)
        if "id" not in one.attrib:
            root.find("constraints").remove(one)
    sections = (_outline(section) for section in root)
    return [line for lines in sorted(sections) if lines[1:] for line in lines]


def _apply_templates(root):
    for template in root.findall("resources/template"):
        name = template.get("id")
        users = [one for one in root.iter("primitive") if one.get("template") == name]
        for one in users:
            del one.attrib["template"]
            one.attrib |= {k: v for k, v in template.items() if k in ("class", "provider", "type")}
            for part in reversed(deepcopy(template)):
                own = one.find(part.tag)
                if own is None or part.find("rule") is not None:
                    one.insert(0, part)
                    continue
                keys = {(child.get("name"), child.get("role")) for child in own}
                own.extend(c for c in part if (c.get("name"), c.get("role")) not in keys)
        if users:
            root.find("resources").remove(template)
        constraints = root.find("constraints").iter()
        if users and any(name in one.attrib.values() for one in constraints):
            tags = ET.SubElement(root, "tags") if root.find("tags") is None else root.find("tags")
            members = (ET.Element("obj_ref", id=one.get("id")) for one in users)
            ET.SubElement(tags, "tag", id=name).extend(members)


def _outline(one):
    given = {
        name: _SYNONYMS.get(value, value)
        for name, value in one.items()
        if name != "id" or one.tag in NAMED or one.tag.startswith("rsc_")
    }
    if one.tag == "nvpair" and given["name"] in _OF_THE_CLUSTER.split():
        return []
    if given.get("then-action") == given.get("first-action", "start"):
        del given["then-action"]
    if one.tag == "node" and given.get("type") in ("member", "normal"):
        del given["type"]
    if one.tag == "rule" and len(one) == 1:
        given.pop("boolean-op", None)
    if one.tag == "rule" and given.get("score") in ("0", "INFINITY"):
        # In sets and nested rules, pcs writes a score only because the schema wants one.
        given["score"] = given["score"] if one.get("counts") else None
    for rule in one.findall("rule") if one.tag == "rsc_location" else ():
        rule.set("counts", "yes")
    children = [(child.tag, _outline(child)) for child in one]
    children.sort(key=lambda child: (child[0], [] if child[0] in _IN_ORDER else child[1]))
    inside = [f"  {line}" for _, lines in children for line in lines]
    shown = {k: v for k, v in sorted(given.items()) if v != _DEFAULTS.get(k)}
    return [f"{one.tag} {shown}", *inside] if inside or one.tag not in _MAY_BE_EMPTY else []
