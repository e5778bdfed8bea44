"""The target for an installed release; for an unknown series, the newest one before it."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.collect.inputs.snapshot import NodeSnapshot, installed_targets
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Subject
from hadoctor.target import DEFAULT_TARGETS, Target


def target(program: str, version: str) -> Target:
    identity = Identity("n1")._replace(**{program: version})
    node = NodeSnapshot("n1", 0.0, {}, {Identity: identity})
    found: Target = getattr(installed_targets(node), program)
    return found


@pytest.mark.parametrize(
    ("program", "version", "name", "beyond"),
    [
        ("corosync", "3.1.7", "3.1", False),
        ("corosync", "3.1.12", "3.1", True),
        ("corosync", "3.2.0", "3.2", False),
        ("corosync", "3.3.0", "3.2", True),
        ("pacemaker", "2.1.11", "2.1", False),
        ("pacemaker", "3.0.1", "3.0", False),
        ("pacemaker", "3.1.0-1.el11", "3.0", True),
        ("crmsh", "4.6.1", "4.6", False),
        ("crmsh", "5.0.0~rc1", "5", False),
        ("crmsh", "6.0", "5", True),
    ],
)
def test_the_nearest(program: str, version: str, name: str, beyond: bool) -> None:
    found = target(program, version)
    assert (found.name, found.beyond) == (name, beyond)
    assert found.known != beyond


def test_what_is_not_known_is_judged_as_by_default() -> None:
    assert target("pacemaker", "").name == "2.1"


def test_an_older_release_is_treated_as_the_oldest() -> None:
    old = target("pacemaker", "1.1.24")
    assert (old.name, old.words, old.known) == ("2.0", "1.1.24", False)


@pytest.mark.parametrize(
    ("version", "accepted"), [("4.6.0", False), ("4.6.1", True), ("5.0.0", True)]
)
def test_a_bundle_of_podman(version: str, accepted: bool) -> None:
    """crmsh supports podman since 4.6.1."""
    targets = DEFAULT_TARGETS._replace(crmsh=target("crmsh", version))
    subject = from_bytes("example.crm", b"bundle b podman image=i\n", targets)
    assert isinstance(subject, Subject)
    file = subject.facts.get(PacemakerFile)
    assert isinstance(file, PacemakerFile)
    assert ("does not support bundles" not in str(file.refusals)) == accepted
