"""The patch of a commit turns one configuration into another. The real cibadmin is the judge."""

import random
import xml.etree.ElementTree as ET
from copy import deepcopy

import pytest

from hadoctor.repair.work.cib_patch import configuration_patch
from hadoctor.scheduler import cib_xml
from tests.generated import rounds
from tests.scheduler.verdict.available import require

from .tables import table

VALUES = ("1", "two words", "a&b<c>", 'it\'s "quoted"', "größe", "")


def drawn_cib(rng):
    """Returns a valid CIB. Its IDs come from a small supply, so that two CIBs have many in common."""

    def some(names):
        return rng.sample(list(names), rng.randint(0, len(names)))

    def add_primitive(parent, name):
        attributes = {"class": "ocf", "provider": "pacemaker", "type": "Dummy"}
        if rng.random() < 0.3:
            attributes["description"] = rng.choice(VALUES)
        primitive = ET.SubElement(parent, "primitive", attributes, id=name)
        for tag in some(("instance_attributes", "meta_attributes")):
            nvset = ET.SubElement(primitive, tag, id=f"{name}-{tag}")
            for key in some("xyz"):
                ET.SubElement(
                    nvset, "nvpair", id=f"{name}-{tag}-{key}", name=key, value=rng.choice(VALUES)
                )

    cib = ET.fromstring(
        '<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="5" num_updates="0"><configuration>'
        "<crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>"
    )
    resources, names = cib.find(".//resources"), rng.sample("abcdefgh", rng.randint(5, 8))
    for group in some(("first", "second")):
        element = ET.SubElement(resources, "group", id=group)
        for name in [names.pop() for _ in range(min(len(names), rng.randint(1, 4)))]:
            add_primitive(element, name)
    for name in names:
        add_primitive(resources, name)
    resources[:] = rng.sample(list(resources), len(resources))
    for primitive in some(resources.findall(".//primitive")):
        name, score = primitive.get("id"), rng.choice(("5", "INFINITY"))
        ET.SubElement(
            cib.find(".//constraints"),
            "rsc_location",
            id=f"at-{name}",
            rsc=name,
            node="n1",
            score=score,
        )
    return cib


def reordered(rng, cib):
    copy = deepcopy(cib)
    for parent in copy.iterfind("configuration//*"):
        if rng.random() < 0.5:
            parent[:] = rng.sample(list(parent), len(parent))
    return copy


def with_comments(rng, cib):
    for number, parent in enumerate(cib.findall("configuration//*") * 2):
        if rng.random() < 0.25:
            parent.insert(rng.randint(0, len(parent)), ET.Comment(f" remark {number} "))
    return cib


def drawn_pair(seed):
    rng = random.Random(seed)
    old = drawn_cib(rng)
    new = reordered(rng, old) if seed % 2 else drawn_cib(rng)
    return ET.tostring(with_comments(rng, old)), ET.tostring(new)


def content(cib):
    """Returns the configuration without its comments."""
    return ET.canonicalize(ET.tostring(ET.fromstring(cib).find("configuration")), strip_text=True)


@pytest.mark.real
def test_cibadmin_turns_the_old_configuration_into_the_new(tmp_path, each_stack):
    require()
    for seed in range(rounds(40)):
        old, new = drawn_pair(seed)
        (tmp_path / "cib.xml").write_bytes(old)
        (tmp_path / "patch.xml").write_text(configuration_patch(old, new))
        command = (
            "export CIB_file=cib.xml; cibadmin --patch --xml-file patch.xml && cibadmin --query"
        )
        done = each_stack.run("sh", "-c", f"cd {tmp_path}; {command}")
        assert done.returncode == 0, (seed, done.stderr)
        assert content(done.stdout) == content(new), seed


def test_the_simulation_gets_the_same_configuration():
    for seed in range(rounds(100)):
        old, new = drawn_pair(seed)
        assert content(cib_xml.patched(old, configuration_patch(old, new))) == content(new), seed


def group(members):
    primitives = "".join(
        "<!-- remark -->" if name == "#" else f'<primitive id="{name}"/>' for name in members
    )
    return f'<cib><configuration><group id="g">{primitives}</group></configuration></cib>'.encode()


@table(
    "old, new, expected",
    {
        "no change": ("a#b", "ab", []),
        "a new member": ("ab", "acb", [("create", "1")]),
        "after a comment": ("#ab", "acb", [("create", "2")]),
        "only the member that moves is written again": (
            "abcd",
            "dabc",
            [("delete", None), ("create", "0")],
        ),
    },
)
def test_the_patch_is_small(old, new, expected):
    changes = ET.fromstring(configuration_patch(group(old), group(new)))
    assert [(change.get("operation"), change.get("position")) for change in changes] == expected


@table("new", {"an ID twice": group("aa"), "no configuration": b"<cib/>", "no XML": b"<cib>"})
def test_what_no_patch_can_express(new):
    assert configuration_patch(group("a"), new) is None
