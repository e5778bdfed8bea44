"""Offers the names and values that crm text, pcs commands and CIB XML have in common."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.cli.lsp.cursor import Completion, CompletionKind, Slot, completions_of
from hadoctor.model.pacemaker import options
from hadoctor.model.pacemaker.agents import Agent
from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place
from hadoctor.report.explain.agents import agent_pages, summarize_parameter
from hadoctor.report.explain.pacemaker import pacemaker_pages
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
    """The names that a list of name-value pairs can have: Pacemaker's options for a place, and the
    parameters of an agent."""

    release: Target
    place: Place | None = None
    """The kind of Pacemaker's options that are offered, such as cluster properties, if any."""
    agent: Agent | None = None
    """The agent whose parameters are offered, if any."""

    def offer_names(self, slot: Slot, separator: str = "") -> Slot:
        """Returns the slot with the names as completions."""
        names = (
            Completion(name, CompletionKind.OPTION, detail, separator)
            for name, detail in self._names()
        )
        return slot.with_choices(names, self.page(slot.word))

    def offer_values(self, slot: Slot, name: str) -> Slot:
        """Returns the slot with the values of the option or parameter `name` as completions."""
        words: tuple[str, ...] = ()
        if self.agent and (parameter := self.agent.parameters.get(name)):
            words = BOOLEANS if parameter.type == "boolean" else parameter.words
        elif option := self._option(name):
            words = BOOLEANS if option.type is OptionType.BOOLEAN else option.words
        return slot.with_choices(completions_of(words), self.page(name))

    def offer_after_equals(self, slot: Slot, prefix: str) -> Slot | None:
        """Returns the slot for the value in NAME=VALUE. `prefix` is the part of that word before the
        slot."""
        name, equals, value = prefix.partition("=")
        if not equals:
            return None
        return slot.with_choices((), self.page(name)) if value else self.offer_values(slot, name)

    def page(self, name: str) -> str:
        """Returns the explanation of an option or parameter, or an empty string."""
        if self.agent and (parameter := self.agent.parameters.get(name)):
            what = "a deprecated parameter" if parameter.deprecated else "a parameter"
            return f"{name}\n  {what} of {self.agent.name}\n  {summarize_parameter(parameter)}"
        option = self._option(name)
        place = option.place if option else self.place
        return "".join(pacemaker_pages(f"{place.value}.{name}")) if place else ""

    def _option(self, name: str) -> PacemakerOption | None:
        return options.option(self.place, name, self.release) if self.place else None

    def _names(self) -> Iterator[tuple[str, str]]:
        declared = self.agent.parameters if self.agent else {}
        for parameter in sorted(
            declared.values(), key=lambda declaration: not declaration.required
        ):
            if not parameter.deprecated:
                yield parameter.name, summarize_parameter(parameter)
        names = options.names(self.place, self.release) if self.place else ()
        for option in filter(None, map(self._option, sorted(set(names) - set(declared)))):
            if not option.is_set_by_cluster and not option.deprecated_for(self.release):
                yield option.name, option.meaning


def agent_vocabulary(release: Target, agent: Agent | None, agent_class: str) -> Vocabulary:
    """Returns the vocabulary for the parameters of an agent. A fence device also takes the parameters that
    Pacemaker defines for all fence devices."""
    return Vocabulary(release, Place.FENCE if agent_class == "stonith" else None, agent)


def agent_page(agent: Agent | None) -> str:
    return "".join(agent_pages(agent.copied_from or agent.name)) if agent else ""


def offer_actions(slot: Slot, agent: Agent | None) -> Slot:
    """Returns the slot with the names of operations as completions. Its explanation is the agent's
    documentation, which has the recommended timeouts and intervals."""
    others = (name for name in _OTHER_ACTIONS if agent and agent.declared_action(name))
    return slot.with_choices(completions_of((*_BASIC_ACTIONS, *others)), agent_page(agent))


TAGS_WITH_AGENT = ("primitive", "template")
