"""Rules that begin with a sample of alike resources find the same as if they looked at all at once."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.inputs.files import subjects_in_text
from hadoctor.engine.apply_rule import apply_rule
from hadoctor.engine.registry import select_rules
from hadoctor.facts.subject import Subject
from hadoctor.finding import Finding
from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.syntax.element import Element, Value
from hadoctor.target import DEFAULT_TARGETS
from tests.rules.cases import examples
from tests.shell.fixtures import CORPUS

EVERY = select_rules((), ()).of("pacemaker")
RULES = [rule for rule in EVERY if rule.samples]
VALUES = ("", "0", "a b", "10.0.0.1", "/dev/sdb1", "true")


def subjects() -> Iterator[Subject]:
    """Those of the corpus, and of the examples of all rules."""
    texts = [(path.name, path.read_bytes()) for path in sorted(CORPUS.glob("*.crm"))]
    for rule in EVERY:
        texts += [(one.name, one.text.encode()) for one in examples(rule, "Bad")]
    for name, data in texts:
        for one in subjects_in_text(name, data, DEFAULT_TARGETS):
            if isinstance(one, Subject) and isinstance(one.facts.get(Pacemaker), Pacemaker):
                yield one


def add_alike(configuration: Element) -> None:
    """Adds two more resources like each primitive, with other ids and parameter values."""
    for section in configuration.all("resources"):
        for primitive in list(section.all("primitive")):
            for number in range(2):
                copy = deep_copy(primitive)
                for part in copy.walk():
                    if "id" in part.attributes:
                        part.attributes["id"] = Value(f"{part.id}-{number}")
                for parameters in copy.all("instance_attributes"):
                    for at, pair in enumerate(parameters.all("nvpair")):
                        if "value" in pair.attributes:
                            pair.attributes["value"] = Value(VALUES[(at + number) % len(VALUES)])
                section.children.append(copy)


def test_a_sample_hides_nothing() -> None:
    found, different = set(), []
    for subject in subjects():
        pacemaker = subject.facts.get(Pacemaker)
        assert isinstance(pacemaker, Pacemaker)
        add_alike(pacemaker.configuration)
        for rule in RULES:
            expected = list(apply_rule(rule._replace(samples=()), subject.facts))
            if any(isinstance(answer, Finding) for answer in expected):
                found.add(rule.code)
            if list(apply_rule(rule, subject.facts)) != expected:
                different.append((subject.input.path, rule.code))
    assert not different
    assert found == {rule.code for rule in RULES}
