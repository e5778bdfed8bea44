"""Transforms the statements about the whole cluster: nodes, properties, defaults and tags."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.crm.dialect import Dialect, node_types
from hadoctor.model.crm.reading.transformer import (
    Transformer,
    add_children,
    add_description,
    id_value,
)
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element


class Cluster(Transformer):
    def node(self, node: Element, description: Token | None, *lists: Element) -> Element:
        add_description(node, description)
        return add_children(node, lists)

    def node_head(self, keyword: Token, id: Token | None, name: Token) -> Element:
        node = self.new_element("node", keyword, name)
        if id and id.match["value"]:
            node.attributes["id"] = id_value(id)
        node.attributes["uname"] = name.value("uname")
        if type := name.optional_value("type"):
            if type.text.lower() not in node_types(self.dialect.crmsh):
                self.fail_instead_of("the name of a node", name.text, name, node_form(self.dialect))
            node.attributes["type"] = type
        return node

    def properties(self, keyword: Token, id: Token | None, *content: Element) -> Element:
        return self._new_option_set("cluster_property_set", keyword, id, content)

    def defaults(self, keyword: Token, id: Token | None, *content: Element) -> Element:
        section = self.new_element(self.keyword, keyword)
        return add_children(
            section, [self._new_option_set("meta_attributes", keyword, id, content)]
        )

    def tag(self, keyword: Token, id: Token, *members: Token) -> Element:
        tag = self.new_element("tag", keyword, id)
        tag.attributes["id"] = id.value("id")
        return add_children(tag, (self.new_reference("obj_ref", member) for member in members))

    def _new_option_set(
        self, tag: str, keyword: Token, id: Token | None, content: Sequence[Element]
    ) -> Element:
        option_set = self.new_element(tag, keyword, id)
        if id and id.type == "ID_OR_REF":
            # The shell keeps the case of the name.
            option_set.attributes[id.match["name"]] = id.assigned_value()
        elif id:
            option_set.attributes["id"] = id_value(id)
        if self.dialect.session:
            for pair in content:
                if pair.tag == "nvpair":
                    self._require_value(pair)
        return add_children(option_set, content)

    def _require_value(self, pair: Element) -> None:
        """Raises StatementError for a name without a value. Pairs with an id or a reference are exempt."""
        if pair.get("value") or "id" in pair.attributes or "id-ref" in pair.attributes:
            return
        text = self.word_at(pair).text
        if "value" in pair.attributes:
            self.fail(f"'{text}' has no value", pair, f"{text}VALUE")
        self.fail_unexpected(text, pair)


def node_form(dialect: Dialect) -> str:
    return f"UNAME[:{'|'.join(node_types(dialect.crmsh))}]"
