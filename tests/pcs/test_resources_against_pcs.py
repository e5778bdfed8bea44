"""The model equals the CIB that the real pcs stores for commands that change resources."""

import os
import shlex
from xml.etree import ElementTree

import pytest

from hadoctor.model.pcs.load import load
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

from .oracle import difference
from .resource_commands import Script

pytestmark = pytest.mark.real
SEEDS = range(int(os.environ.get("HADOCTOR_SCRIPTS", "1")))
PACEMAKER = {"0.11": "2.1.5", "0.12": "3.0"}


def tree(element):
    made = ElementTree.Element(element.tag, {k: v.text for k, v in element.attributes.items()})
    made.extend(map(tree, element.children))
    return made


def assert_same(pcs, ran):
    """For the commands that pcs accepted."""
    lines = [shlex.join(("pcs", *one.argv)) for one in ran.results if not one.code]
    text = "\n".join(lines)
    targets = DEFAULT_TARGETS.with_("pcs", pcs.release).with_("pacemaker", PACEMAKER[pcs.release])
    loaded = load(Source("commands", text.encode()), targets)
    assert not (*loaded.not_understood, *loaded.refusals), text
    ours = ElementTree.tostring(tree(loaded.configuration), encoding="unicode")
    different = difference(ours, ran.cib)
    assert not different, f"{text}\n{different}"
    return lines


@pytest.mark.parametrize("seed", SEEDS)
def test_generated_commands(pcs, seed):
    ran = pcs.run(Script(f"{pcs.release}-{seed}", pcs.release).commands(40))
    assert len(assert_same(pcs, ran)) >= 12, ran.errors


def test_what_goes_with_a_resource(pcs):
    ran = pcs.run(
        [
            "resource create a ocf:heartbeat:Dummy --group g",
            "resource create b ocf:heartbeat:Dummy --group g --before a",
            "resource create c ocf:example:unknown op start timeout=9 --force",
            "resource create d ocf:heartbeat:Dummy",
            "constraint order g then c",
            "constraint location d prefers n1",
            "constraint colocation set b set a c",
            "resource clone g",
            "resource clone d",
            "resource unclone a",
            "resource delete b",
            "cluster node add-remote far 192.0.2.1",
            "constraint location c avoids far",
            "cluster node remove-remote 192.0.2.1",
            "cluster node add-guest vm c remote-port=99",
            "cluster node add-guest vm2 a",
            "cluster node remove-guest vm2",
            "tag create t d-clone c",
            "resource disable t",
            "resource unclone d",
            "stonith create f1 fence_ipmilan ip=a --force",
            "stonith create f2 fence_ipmilan ip=b --force",
            "stonith level add 1 n1 f1 f2 --force",
            "stonith level add 2 n1 f1 --force",
            "stonith delete f1",
            "resource bundle create box container podman image=web port-map port=80 meta a=b",
            "resource bundle reset box container image=db network control-port=3121",
            "resource bundle update box storage-map add source-dir=/a target-dir=/b",
            "resource create e ocf:heartbeat:Dummy bundle box",
            "resource unmanage box --monitor",
            "resource update e op monitor interval=5s OCF_CHECK_LEVEL=10",
        ]
    )
    assert ran.accepted, ran.errors
    assert_same(pcs, ran)
