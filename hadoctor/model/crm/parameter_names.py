"""Corrects parameter names as the crm shell does: `cidr-netmask` becomes `cidr_netmask`."""

from __future__ import annotations

from collections.abc import Container

from hadoctor.syntax.element import Element
from hadoctor.target import Target


def correct_parameter_names(resource: Element, pacemaker: Target) -> None:
    """Replaces `-` by `_` in parameter names that the agent does not know, if the agent knows the result.

    The generated ids stay as they are. A primitive that takes its agent from a template is not changed."""
    if resource.get("template") and resource.tag == "primitive":
        return
    pairs = [
        pair
        for nvset in resource.all("instance_attributes")
        for pair in nvset.all("nvpair")
        if "-" in (pair.get("name") or "")
    ]
    if not pairs:
        return
    known = _known_parameters(resource, pacemaker)
    for pair in pairs:
        name = pair.attributes["name"]
        corrected = name.text.replace("-", "_")
        if name.text not in known and corrected in known:
            pair.attributes["name"] = name.with_text(corrected)


def _known_parameters(resource: Element, pacemaker: Target) -> Container[str]:
    """Returns the parameter names that the shell knows for the agent. For a fence device, they include the
    parameters of the fencer."""
    from hadoctor.model.pacemaker.agents import agent

    agent_class = resource.get("class") or ""
    provider = (resource.get("provider") or "") if agent_class == "ocf" else ""
    metadata = agent(agent_class, provider, resource.get("type") or "")
    if metadata is None:
        return ()
    if agent_class != "stonith":
        return metadata.parameters
    from hadoctor.model.pacemaker.option import Place
    from hadoctor.model.pacemaker.options import names

    return {*metadata.parameters, *names(Place.FENCE, pacemaker)}
