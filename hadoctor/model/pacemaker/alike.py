"""Large configurations have many resources that differ only in their ids and the values of parameters. A rule
that looks at each resource for itself can begin with the first of each kind."""

from __future__ import annotations

from typing import Annotated

from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.syntax.element import Element


class Sample(Pacemaker):
    """A configuration with only the first of the resources that are alike. Constraints may name others."""

    def __init__(self, whole: Pacemaker, configuration: Element) -> None:
        super().__init__(
            configuration,
            whole.target,
            notation=whole.notation,
            partial=whole.partial,
            sure=whole.sure,
            translated=whole.translated,
            hidden=whole.hidden,
        )
        self._whole = whole

    def find(self, id_: str) -> Element | None:
        return self._whole.find(id_)


def sample(pacemaker: Pacemaker) -> Pacemaker:
    """The configuration itself if no resources are alike."""
    return pacemaker.once(_first_of_alike)


EachResource = Annotated[Pacemaker, sample]
"""For a rule that judges each resource by its agent, the names of its parameters, its meta attributes and its
operations, and by nothing that other resources or constraints say. Such a rule is asked about the sample
first. If it finds nothing there, it has nothing to say about the rest."""


def _first_of_alike(pacemaker: Pacemaker) -> Pacemaker:
    configuration = _without_children(pacemaker.configuration)
    left_out = False
    for section in pacemaker.configuration.children:
        if section.tag == "resources":
            firsts: dict[object, Element] = {}
            for resource in section.children:
                firsts.setdefault(_likeness(resource), resource)
            left_out = left_out or len(firsts) < len(section.children)
            section = _without_children(section)
            section.children = list(firsts.values())
        configuration.children.append(section)
    return Sample(pacemaker, configuration) if left_out else pacemaker


def _without_children(element: Element) -> Element:
    copy = Element(element.tag, element.source, element.start, element.end, element.head_end)
    copy.attributes = element.attributes
    return copy


def _likeness(resource: Element) -> object:
    """Equal for resources that are alike. Groups, clones and bundles, and resources with rules or references,
    are like no other."""
    if resource.tag != "primitive":
        return id(resource)
    found = _without_id(resource)
    for part in resource.children:
        if "id-ref" in part.attributes:
            return id(resource)
        found.append(part.tag)
        found += _without_id(part)
        for one in part.children:
            attributes = one.attributes
            if one.children or "id-ref" in attributes:
                return id(resource)
            if part.tag == "instance_attributes" and "name" in attributes:
                found.append((attributes["name"].text, "value" in attributes))
            else:
                found += _without_id(one)
    return tuple(found)


def _without_id(element: Element) -> list[object]:
    return [(name, value.text) for name, value in element.attributes.items() if name != "id"]
