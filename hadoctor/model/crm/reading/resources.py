"""Transforms primitives, templates, groups and clones."""

from __future__ import annotations

from hadoctor.model.crm.dialect import default_provider
from hadoctor.model.crm.reading.transformer import Transformer, add_children, add_description
from hadoctor.source import Source
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element, Value

AGENT_FORM = "[CLASS:[PROVIDER:]]TYPE"


class Resources(Transformer):
    def primitive(self, resource: Element, description: Token | None, *parts: Element) -> Element:
        add_description(resource, description)
        return add_children(resource, parts)

    def primitive_head(self, keyword: Token, id: Token, agent: Element) -> Element:
        return self._new_resource("primitive", keyword, id, agent)

    def template_head(self, keyword: Token, id: Token, agent: Element) -> Element:
        return self._new_resource("template", keyword, id, agent)

    def agent(self, token: Token) -> Element:
        """Returns an element with the class, provider and type. A missing class or OCF provider gets the
        shell's default."""
        type = token.value("type")
        is_fence_agent = type.text.startswith("fence_") and self.dialect.crmsh.since("4.6.1")
        agent_class = token.optional_value("class") or Value("stonith" if is_fence_agent else "ocf")
        provider = token.optional_value("provider")
        if agent_class.text == "ocf":
            provider = provider or Value(default_provider(type.text))
            if not provider.text:
                self.fail(f"the agent '{token.text}' has no provider", token, AGENT_FORM)
        agent = self.new_element("agent", token)
        for name, value in (("class", agent_class), ("provider", provider), ("type", type)):
            if value and value.text:
                agent.attributes[name] = value
        return agent

    def template_reference(self, token: Token) -> Element:
        agent = self.new_element("agent", token)
        agent.attributes["template"] = token.value("id")
        return agent

    def parent_resource(
        self, parent: Element, description: Token | None, *lists: Element
    ) -> Element:
        add_description(parent, description)
        # In the CIB, the lists come before the members.
        parent.children[:0] = lists
        return parent

    def group_head(self, keyword: Token, id: Token, *members: Token) -> Element:
        group = self.new_object("group", keyword, id, members[-1] if members else None)
        seen: set[str] = set()
        for member in members:
            if member.text in seen:
                self.fail(f"duplicate member '{member.text}' in group '{id.text}'", member)
            seen.add(member.text)
            group.children.append(member_reference(self.source, member.value()))
        return group

    def clone_head(self, keyword: Token, id: Token, member: Token) -> Element:
        return self._new_clone("clone", keyword, id, member)

    def master_head(self, keyword: Token, id: Token, member: Token) -> Element:
        return self._new_clone("master", keyword, id, member)

    def _new_resource(self, tag: str, keyword: Token, id: Token, agent: Element) -> Element:
        resource = self.new_object(tag, keyword, id, agent)
        for name, value in agent.attributes.items():
            resource.attributes[name] = value
        return resource

    def _new_clone(self, tag: str, keyword: Token, id: Token, member: Token) -> Element:
        clone = self.new_object(tag, keyword, id, member)
        clone.children.append(member_reference(self.source, member.value()))
        return clone


def member_reference(source: Source, id: Value) -> Element:
    """Returns the placeholder for a member of a group, clone or bundle, which has its own statement."""
    element = Element("crmsh-ref", source, id.start, id.end)
    element.attributes["id"] = id
    return element
