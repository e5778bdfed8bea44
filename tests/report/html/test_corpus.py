"""The table matches what crm_simulate says by itself, with probes and monitors and without shortcuts."""

import subprocess
from functools import cache
from xml.etree import ElementTree

import pytest

from hadoctor.scheduler.initial_cib import build_initial_cib
from hadoctor.scheduler.verdict import survive
from hadoctor.target import DEFAULT_TARGETS
from tests.differential.scheduler import Text, simulator
from tests.report.html.pages import html, parsed, views, words
from tests.shell.fixtures import CORPUS

FILES = sorted(CORPUS.glob("*.crm"))


def completed(text):
    """Many files are fragments, and would start nothing."""
    if b"\nnode " not in b"\n" + text:
        text += b"\nnode 1: alice\nnode 2: bob\n"
    if b"stonith:" not in text:
        text += b"\nprimitive added-fence stonith:fence_xvm\n"
    if b"cluster-infrastructure" not in text:
        text += b"\nproperty added-options: cluster-infrastructure=corosync\n"
    return text


def settled(cib, saved, options, *event):
    """Each resource with a host that it runs on, and whether it is promoted there."""
    for _ in range(8):
        command = [simulator(), "-S", "-x", cib, "-O", saved, "--output-as=xml", *options, *event]
        done = subprocess.run(command, capture_output=True, timeout=120)
        root = ElementTree.fromstring(done.stdout)
        cib, event = saved, ()
        if done.returncode or all(one.get("blocked") for one in root.iterfind("actions/*")):
            break
    end = root.find("revised_cluster_status")
    hosts = {n.get("name"): n.get("name") for n in end.iterfind("nodes/node[@online='true']")}
    for bundle in end.iter("bundle"):
        for replica in bundle:
            name, number = bundle.get("id"), replica.get("id")
            container = replica.find(f"*[@id='{name}-{bundle.get('type')}-{number}']")
            container.set("id", name)
            hosts.update({f"{name}-{number}": node.get("name") for node in container})
    return {
        (
            one.get("id").split(":")[0],
            hosts[n.get("name")],
            one.get("role") in ("Promoted", "Master"),
        )
        for one in end.iterfind("resources//resource[@active='true']")
        for n in one.iter("node")
        if n.get("name") in hosts
    }


def compare(path, folder):
    """Returns the number of losses that were compared."""
    page = html("check", path, "--target=pacemaker=2.1", "--target=crmsh=4.4")
    body = parsed(page)
    if body.find(".//button[@data-view]") is None:
        assert "Survives" not in page
        return 0
    text = Text(
        path.name,
        path.read_bytes(),
        DEFAULT_TARGETS.with_("pacemaker", "2.1").with_("crmsh", "4.4"),
    )
    first = build_initial_cib(text.pacemaker, None, text.cib)
    cib = folder / "online.xml"
    cib.write_bytes(first.cib(text.schema))
    options = ["--watchdog=true"] * ("SBD is running on every node" in page)
    online = settled(cib, cib, options)
    captions = body.find(".//div[@class='captions']")
    for (key, rows), caption in zip(views(page).items(), captions, strict=True):
        lost = key.removeprefix("without-")
        if key == "online":
            expected = online
        elif "cannot be fenced" in words(caption) or len(first.nodes) == 1:
            # The scheduler assumes that fencing works; without it nothing is recovered.
            expected = {one for one in online if one[1] != lost}
        else:
            expected = settled(cib, folder / "lost.xml", options, f"--node-fail={lost}")
        shown = {
            (name, node, word.startswith("promote"))
            for name, row in rows.items()
            for node, word in row.items()
            if node != "status" and word != "was here"
        }
        assert shown == {one for one in expected if one[0] in rows}, key
        services = set(rows) - {one.id for one in text.pacemaker.fence_devices}
        gone = {name for name, _ in roles(online) - roles(expected)} & services
        assert key == "online" or (": survives" in words(caption)) == (not gone), key
    return len(captions) - 1


def roles(placement):
    return {(name, role) for name, _, promoted in placement for role in (False, promoted)}


@pytest.fixture(scope="module")
def compared_losses(tmp_path_factory):
    """Compares each file only once."""
    simulator()

    @cache
    def run(path):
        folder = tmp_path_factory.mktemp("corpus")
        (folder / path.name).write_bytes(completed(path.read_bytes()))
        return compare(folder / path.name, folder)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(survive, "LARGE_CLUSTER_PRIMITIVES", 0)
        yield run


@pytest.mark.real
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_corpus(compared_losses, path):
    compared_losses(path)


@pytest.mark.real
def test_enough_losses_are_compared(compared_losses):
    assert sum(map(compared_losses, FILES)) > len(FILES) / 2
