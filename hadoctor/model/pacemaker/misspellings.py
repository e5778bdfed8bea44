"""Suggests the right name for a misspelt agent or parameter, if no release has the given name."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.agent_history import (
    OTHER_AGENT_TYPES,
    accepts_parameter,
    has_complete_history,
    required_parameters,
)
from hadoctor.model.pacemaker.agents import Agent

_OTHER_CLASSES = ("systemd", "lsb", "service", "stonith")
"""The classes of agents that have no provider."""


def correct_agent_name(
    cls: str, provider: str, type: str, parameters: Iterable[str] = ()
) -> str | None:
    """Returns the full name of the intended agent if this name is certainly misspelt; otherwise None.
    `parameters` are the names of those that the resource sets.

    A name that only adds a number or a word to a known name is probably the user's own agent."""
    if cls == "ocf" and provider in _OTHER_CLASSES:
        return f"{provider}:{type}"
    agent = agents.agent(cls, provider, type)
    if agent is not None:
        # The type is known, but perhaps only under another provider; `copied_from` is then the full name of
        # the known agent. The given provider counts as misspelt only if it looks like a typo of the known
        # one.
        is_typo = agent.is_presumed_copy and _is_within_one_typo(
            provider.lower(), agent.copied_from.split(":")[1]
        )
        return agent.copied_from if is_typo else None
    # The agent may exist: it is from another release.
    if type in OTHER_AGENT_TYPES:
        return None
    if cls == "ocf" and provider not in ("heartbeat", "pacemaker", "suse"):
        return _correct_vendor_agent(provider, type, parameters)
    # A fence agent that was given the class ocf.
    if cls == "ocf" and agents.agent("stonith", "", type) is not None:
        return f"stonith:{type}"
    suggestion = agents.suggest_agent(cls, provider, type)
    if suggestion is None:
        return None
    # Other names belong to plugins such as those of cluster-glue, which are not all known.
    if cls == "stonith" and not suggestion.startswith("stonith:fence"):
        return None
    if (
        cls == "ocf"
        and not suggestion.startswith(f"ocf:{provider}:")
        and not agents.packaged_agent(*suggestion.split(":"))
    ):
        return None  # People install the agents of third parties in any folder.
    return suggestion if _is_misspelling(type, suggestion, parameters) else None


def _correct_vendor_agent(provider: str, type: str, parameters: Iterable[str]) -> str | None:
    """Returns the intended agent of a known provider that is, or nearly is, `provider`."""
    known = [name.split(":") for name in agents.names() if name.startswith("ocf:")]
    providers = sorted({known_provider for _, known_provider, _ in known})
    if provider not in providers:
        # A short name may well be the user's own provider.
        near = (name for name in providers if len(name) > 5 and _is_within_one_typo(provider, name))
        provider = next(near, "")
    for name in (":".join(parts) for parts in known if parts[1] == provider):
        known_type = name.rpartition(":")[2]
        # Not all agents of a vendor are known, so a longer name counts only with a doubled letter.
        is_longer = type.startswith(known_type) and type[len(known_type) :] not in known_type[-1]
        if not is_longer and _is_misspelling(type, name, parameters):
            return name
    return None


def _is_misspelling(type: str, known_name: str, parameters: Iterable[str]) -> bool:
    """Returns whether the type of an agent is a misspelling of a known agent."""
    class_, *provider, known_type = known_name.split(":")
    if known_type.lower() == type.lower():
        return True
    # If the names begin differently, the whole longer name is left as the suffix.
    longer, shorter = sorted((known_type, type), key=len, reverse=True)
    suffix = longer.removeprefix(shorter)
    digits = {char for char in known_type if char.isdigit()}
    # Names with different digits, such as IPaddr2 and IPaddr3, are different agents.
    if digits != {char for char in type if char.isdigit()}:
        return False
    # A suffix such as `-x` or `_` is not a typo.
    if (longer != suffix and not suffix.isalpha()) or not _is_within_one_typo(type, known_type):
        return False
    # A very short name resembles too many others. It needs the same letters, or a parameter that the known
    # agent requires.
    required = required_parameters(class_, "".join(provider), known_type)
    has_same_letters = len(type) > 3 and sorted(type) == sorted(known_type)
    return len(type) > 4 or has_same_letters or not set(required).isdisjoint(parameters)


def _is_within_one_typo(name: str, other: str) -> bool:
    """Returns whether two names differ by one typo: one letter added, missing or replaced, or two
    neighbours swapped."""
    from hadoctor.spelling import suggest

    return name == other or suggest(name, [other], distance=1) is not None


def suggest_parameter(agent: Agent, name: str) -> str | None:
    """Returns the parameter that was probably meant by `name`, which the agent does not have."""
    from hadoctor.spelling import suggest

    candidates = list(agent.parameters)
    if agent.name.startswith("stonith:") and name.startswith("pcmk"):
        from hadoctor.model.pacemaker.option import Place
        from hadoctor.model.pacemaker.options import names

        candidates = list(names(Place.FENCE))
    normalized = _normalize_name(name)
    equivalent = next((known for known in candidates if _normalize_name(known) == normalized), None)
    # Fewer typos are allowed if the name may be a real parameter of a release that is unknown here.
    max_typos = 3 if len(name) >= 9 else 2
    if not has_complete_history(agent):
        max_typos = 2 if len(name) >= 14 and agent.name.startswith("ocf:") else 1
    return equivalent or suggest(name, candidates, distance=max_typos)


def is_modified_copy(agent: Agent, parameters: Iterable[str]) -> bool:
    """Returns whether a presumed copy of an agent is configured with a parameter that the original does not
    have, and that is no misspelling either. The copy must then differ from the original, so the original's
    meta-data do not apply to it. A presumed copy has the type of a known agent, but another provider."""
    return agent.is_presumed_copy and any(
        not accepts_parameter(agent, name) and suggest_parameter(agent, name) is None
        for name in parameters
    )


def _normalize_name(name: str) -> str:
    return name.lower().replace("-", "").replace("_", "")
