"""Rewrites a configuration into an equivalent one that a release of pcs supports: without templates
and id-refs, and with that release's names for promotable clones and their roles."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.model.pacemaker.values import boolean
from hadoctor.model.pcs.write.step import NVSET_TAGS, copy_element
from hadoctor.source import TooLargeError
from hadoctor.syntax.element import Element
from hadoctor.syntax.size_budget import SizeBudget
from hadoctor.target import Target

MAX_DEPTH = 64
_NEW_ROLE_NAMES = {"Master": "Promoted", "Slave": "Unpromoted"}
_NEW_LIMIT_NAMES = {"master-max": "promoted-max", "master-node-max": "promoted-node-max"}


def expand_configuration(configuration: Element, pcs: Target) -> Element:
    """Returns an equivalent configuration that this release of pcs supports. Nested references can multiply
    its size; raises TooLargeError if it gets too large."""
    return _Expansion(configuration, pcs).result()


class _Expansion:
    """Makes the expanded copy of a configuration, within a budget for its size."""

    def __init__(self, configuration: Element, pcs: Target) -> None:
        self.configuration, self.pcs = configuration, pcs
        self.budget = SizeBudget(configuration.source)
        elements = list(configuration.walk())
        self.by_id = {(element.tag, element.id): element for element in elements}
        self.ids = {element.id for element in elements}
        self.primitives_by_template: dict[str, list[Element]] = {}
        for element in elements:
            if ("template", element.get("template")) in self.by_id:
                self.primitives_by_template.setdefault(element.get("template") or "", []).append(
                    element
                )
        self.roles = (
            _NEW_ROLE_NAMES
            if pcs.since("0.11")
            else {new: old for old, new in _NEW_ROLE_NAMES.items()}
        )
        """The spelling that this release of pcs uses, for each role name that it spells differently."""

    def result(self) -> Element:
        root = self.element(self.configuration, "", 0)
        # In a constraint or ACL, a template stands for the primitives that are based on it. The copy has no
        # such templates, so a tag with the same id takes the place of each one that is referenced.
        sections = root.all("constraints", "acls")
        referenced = {
            value.text
            for section in sections
            for element in section.walk()
            for value in element.attributes.values()
        }
        if tags := [self.tag(name) for name in self.primitives_by_template if name in referenced]:
            root.children.append(_new_element("tags", root, *tags))
        return root

    def tag(self, name: str) -> Element:
        """Returns a tag that lists the primitives based on the template `name`."""
        return _new_element("tag", self.by_id["template", name], *self.references(name), id=name)

    def references(self, template: str) -> Iterator[Element]:
        """Yields an `<obj_ref>` for each primitive that is based on a template."""
        return (
            _new_element("obj_ref", primitive, id=primitive.id)
            for primitive in self.primitives_by_template[template]
        )

    def element(self, original: Element, owner: str, depth: int) -> Element:
        """Returns the expanded copy of an element.

        If the element is copied because of a template or an id-ref, `owner` is the id of the element that
        receives the copy, and the copy gets new ids. Otherwise `owner` is empty."""
        self.budget.spend(original.tag, len(original.attributes))
        if depth > MAX_DEPTH:
            raise TooLargeError(f"elements or references are nested more than {MAX_DEPTH} deep")
        result = copy_element(original, (), **self.renamed_roles(original))
        if owner and original.id and original.tag != "resource_ref":
            result = copy_element(result, id=self.new_id(f"{owner}-{original.id}"))
        for child in original.children:
            result.children += self.children(child, owner, result.id or original.tag, depth + 1)
        if original.get("template") in self.primitives_by_template:
            return self.with_template(
                result, self.by_id["template", original.get("template") or ""]
            )
        return self.promotable(result) if original.tag in ("master", "clone") else result

    def children(self, child: Element, owner: str, parent: str, depth: int) -> Iterator[Element]:
        """Yields the elements that replace one child in the expanded copy."""
        # "-" is not a valid id. An empty string would find an element that has no id.
        target = self.by_id.get((child.tag, child.get("id-ref") or "-"))
        if target is not None:
            resolved = self.element(target, owner or parent, depth)
            yield copy_element(
                resolved, resolved.children, name=child.get("name") or resolved.get("name")
            )
        elif child.tag == "obj_ref" and child.id in self.primitives_by_template:
            yield from self.references(child.id)
        elif child.tag == "rsc_location" and self.pcs.since("0.12"):
            yield from self.split_by_rule(self.element(child, owner, depth))
        elif child.tag != "template" or child.id not in self.primitives_by_template:
            yield self.element(child, owner, depth)

    def new_id(self, wanted: str) -> str:
        name = wanted if wanted not in self.ids else f"{wanted}-{len(self.ids)}"
        self.ids.add(name)
        return name

    def renamed_roles(self, element: Element) -> dict[str, str]:
        """Returns the role attributes that this release of pcs spells differently, with their new
        values."""
        names = (name for name in element.attributes if name == "role" or name.endswith("-role"))
        return {
            name: self.roles[text] for name in names if (text := element.get(name)) in self.roles
        }

    def split_by_rule(self, location: Element) -> Iterator[Element]:
        """Yields one location constraint for each rule, because Pacemaker 3 allows only one rule in a
        constraint."""
        rules = list(location.all("rule"))
        if len(rules) < 2 or len(rules) < len(location.children):
            yield location
            return
        yield copy_element(location, rules[:1])
        for number, rule in enumerate(rules[1:], 2):
            yield copy_element(location, [rule], id=self.new_id(f"{location.id}-{number}"))

    def with_template(self, primitive: Element, template: Element) -> Element:
        """Returns a primitive with the agent, attribute lists and operations of its template merged in."""
        base = self.element(template, primitive.id, 0)
        children = [
            nvset
            for tag in NVSET_TAGS
            for nvset in _merge_lists([*base.all(tag)], [*primitive.all(tag)])
        ]
        lists = [*base.all("operations"), *primitive.all("operations")]
        if lists:
            overriding = [
                op for operations in primitive.all("operations") for op in operations.children
            ]
            inherited = [op for operations in base.all("operations") for op in operations.children]
            replaced = set(map(_operation_key, overriding))
            kept = [op for op in inherited if _operation_key(op) not in replaced]
            children.append(copy_element(lists[-1], [*kept, *overriding]))
        agent = {name: base.get(name) for name in ("class", "provider", "type")}
        return copy_element(primitive, children, template=None, **agent)

    def promotable(self, clone: Element) -> Element:
        """Converts a promotable clone to the form of this release: pcs 0.9 supports only `<master>`, and
        later releases only `<clone>`."""
        needs_master_tag = not self.pcs.since("0.10")
        sets = list(clone.all("meta_attributes"))
        flags = [
            pair for nvset in sets for pair in nvset.children if pair.get("name") == "promotable"
        ]
        promotable = any(boolean(pair.get("value") or "") for pair in flags)
        # Nothing changes if the tag is already right, or for an ordinary clone in pcs 0.9.
        if (clone.tag == "master") == needs_master_tag or (needs_master_tag and not promotable):
            return clone
        names = (
            {new: old for old, new in _NEW_LIMIT_NAMES.items()}
            if needs_master_tag
            else _NEW_LIMIT_NAMES
        )
        for nvset in sets:
            kept = (pair for pair in nvset.children if pair not in flags)
            nvset.children = [
                copy_element(
                    pair, pair.children, name=names.get(pair.get("name") or "", pair.get("name"))
                )
                for pair in kept
            ]
        clone.tag = "master" if needs_master_tag else "clone"
        if not needs_master_tag:
            if not (without_rules := [nvset for nvset in sets if nvset.first("rule") is None]):
                without_rules = [
                    _new_element("meta_attributes", clone, id=self.new_id(f"{clone.id}-meta"))
                ]
                clone.children += without_rules
            pair_id = self.new_id(f"{clone.id}-promotable")
            without_rules[0].children.append(
                _new_element("nvpair", clone, id=pair_id, name="promotable", value="true")
            )
        return clone


def _new_element(tag: str, at: Element, *children: Element, **attributes: str) -> Element:
    """Returns a new element at the same text position as the element `at`."""
    return copy_element(
        Element(tag, at.source, at.start, at.end, at.head_end), children, **attributes
    )


def _operation_key(op: Element) -> tuple[str | None, str]:
    """Returns the key by which Pacemaker decides whether an operation replaces an operation of the
    template."""
    role = op.get("role") or "Started"
    return op.get("name"), "Started" if role in ("Slave", "Unpromoted") else role


def _merge_lists(inherited: list[Element], overriding: list[Element]) -> list[Element]:
    """Merges a template's attribute list with the primitive's, if each has exactly one list without rules
    or score. Otherwise returns all the lists."""
    sets = [*inherited, *overriding]
    if len(inherited) != 1 or len(overriding) != 1:
        return sets
    if any(nvset.first("rule") is not None or nvset.get("score") for nvset in sets):
        return sets
    names = {pair.get("name") for pair in overriding[0].children}
    kept = [pair for pair in inherited[0].children if pair.get("name") not in names]
    return [copy_element(overriding[0], [*kept, *overriding[0].children])]
