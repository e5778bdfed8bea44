"""Suggests the right name for a misspelt agent or parameter, if no release has the given name."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.agent_history import (
    OTHER_AGENT_TYPES,
    accepts_parameter,
    has_complete_history,
)
from hadoctor.model.pacemaker.agents import Agent


def correct_agent_name(cls: str, provider: str, type: str) -> str | None:
    """Returns the full name of the intended agent if this name is certainly misspelt; otherwise None.

    A name that only adds a number or a word to a known name is probably the user's own agent."""
    agent = agents.agent(cls, provider, type)
    if agent is not None:
        # The type is known, but perhaps only under another provider; `copied_from` is then the full name of
        # the known agent. The given provider counts as misspelt only if it looks like a typo of the known
        # one.
        is_typo = agent.is_presumed_copy and _is_within_one_typo(
            provider.lower(), agent.copied_from.split(":")[1]
        )
        return agent.copied_from if is_typo else None
    # The agent may exist: it is from another release, or from a provider whose agents are unknown.
    if type in OTHER_AGENT_TYPES or (
        cls == "ocf" and provider not in ("heartbeat", "pacemaker", "suse")
    ):
        return None
    # A fence agent that was given the class ocf.
    if cls == "ocf" and agents.agent("stonith", "", type) is not None:
        return f"stonith:{type}"
    # Other names belong to plugins such as those of cluster-glue, which are not all known.
    if cls == "stonith" and not type.lower().startswith("fence"):
        return None
    suggestion = agents.suggest_agent(cls, provider, type)
    if suggestion is None:
        return None
    if (
        cls == "ocf"
        and not suggestion.startswith(f"ocf:{provider}:")
        and not agents.packaged_agent(*suggestion.split(":"))
    ):
        return None  # People install the agents of third parties in any folder.
    known_type = suggestion.rpartition(":")[2]
    if known_type.lower() == type.lower():
        return suggestion
    # If the names begin differently, the whole longer name is left as the suffix.
    longer, shorter = sorted((known_type, type), key=len, reverse=True)
    suffix = longer.removeprefix(shorter)
    digits = {char for char in known_type if char.isdigit()}
    # Names with different digits, such as IPaddr2 and IPaddr3, are different agents.
    if digits != {char for char in type if char.isdigit()}:
        return None
    # A very short name resembles too many others, and a suffix such as `-x` or `_` is no typo.
    if len(type) < 5 or (longer != suffix and not suffix.isalpha()):
        return None
    return suggestion if _is_within_one_typo(type, known_type) else None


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
