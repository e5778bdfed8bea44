"""The names and values that crm text, pcs commands and CIB XML have in common."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.explain import agents as explain_agents
from hadoctor.explain import pacemaker as explain_options
from hadoctor.lsp.cursor.slot import Choice, Kind, Slot, choices
from hadoctor.model.pacemaker import options
from hadoctor.model.pacemaker.agents import Agent
from hadoctor.model.pacemaker.option import Option, Place, Type
from hadoctor.target import Target

BOOLEANS = ("true", "false")
META_PLACES = {
    "primitive": Place.RESOURCE,
    "template": Place.RESOURCE,
    "rsc_defaults": Place.RESOURCE,
    "group": Place.GROUP,
    "clone": Place.CLONE,
    "master": Place.CLONE,
    "bundle": Place.BUNDLE,
    "op": Place.OPERATION,
    "op_defaults": Place.OPERATION,
}
"""Which meta attributes an element takes, by its tag."""
_BASIC_ACTIONS = ("monitor", "start", "stop")
_OTHER_ACTIONS = (
    "promote",
    "demote",
    "notify",
    "reload",
    "reload-agent",
    "migrate_to",
    "migrate_from",
)


class Vocabulary(NamedTuple):
    """What a list of pairs can hold: Pacemaker's options of a place, and the parameters of an agent."""

    release: Target
    place: Place | None = None
    agent: Agent | None = None

    def name(self, slot: Slot, separator: str = "") -> Slot:
        names = (Choice(name, Kind.OPTION, detail, separator) for name, detail in self._names())
        return slot.offering(names, self.page(slot.word))

    def value(self, slot: Slot, name: str) -> Slot:
        words: tuple[str, ...] = ()
        if self.agent and (parameter := self.agent.parameters.get(name)):
            words = BOOLEANS if parameter.type == "boolean" else parameter.words
        elif option := self._option(name):
            words = BOOLEANS if option.type is Type.BOOLEAN else option.words
        return slot.offering(choices(words), self.page(name))

    def within(self, slot: Slot, begun: str) -> Slot | None:
        """`begun`: the part of NAME=VALUE before the slot."""
        name, equals, value = begun.partition("=")
        if not equals:
            return None
        return slot.offering((), self.page(name)) if value else self.value(slot, name)

    def page(self, name: str) -> str:
        if self.agent and (parameter := self.agent.parameters.get(name)):
            what = "a deprecated parameter" if parameter.deprecated else "a parameter"
            return f"{name}\n  {what} of {self.agent.name}\n  {explain_agents.summary(parameter)}"
        option = self._option(name)
        place = option.place if option else self.place
        return "".join(explain_options.pages(f"{place.value}.{name}")) if place else ""

    def _option(self, name: str) -> Option | None:
        return options.option(self.place, name, self.release) if self.place else None

    def _names(self) -> Iterator[tuple[str, str]]:
        declared = self.agent.parameters if self.agent else {}
        for parameter in sorted(declared.values(), key=lambda one: not one.required):
            if not parameter.deprecated:
                yield parameter.name, explain_agents.summary(parameter)
        names = options.names(self.place, self.release) if self.place else ()
        for option in filter(None, map(self._option, sorted(set(names) - set(declared)))):
            if not option.generated and not option.deprecated_for(self.release):
                yield option.name, option.meaning


def parameters(release: Target, agent: Agent | None, agent_class: str) -> Vocabulary:
    return Vocabulary(release, Place.FENCE if agent_class == "stonith" else None, agent)


def agent_page(agent: Agent | None) -> str:
    return "".join(explain_agents.pages(agent.original or agent.name)) if agent else ""


def action(slot: Slot, agent: Agent | None) -> Slot:
    """The name of an operation. The agent's page has the recommended times."""
    others = (name for name in _OTHER_ACTIONS if agent and agent.advice(name))
    return slot.offering(choices((*_BASIC_ACTIONS, *others)), agent_page(agent))
