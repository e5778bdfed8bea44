"""Transforms attribute lists such as `params` and `meta`, and their name-value pairs."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.crm.reading.transformer import Transformer
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import NO_CHILDREN, Element, Value


class AttributeLists(Transformer):
    def unnamed_params(self, *content: Token | Element) -> Element:
        first_word = self.word_at(content[0])
        return self._fill(self.new_element("instance_attributes", first_word), content)

    def instance_attributes(self, keyword: Token, *content: Token | Element) -> Element:
        return self._fill(self.new_element("instance_attributes", keyword), content)

    def meta_attributes(self, keyword: Token, *content: Token | Element) -> Element:
        return self._fill(self.new_element("meta_attributes", keyword), content)

    def utilization(self, keyword: Token, *content: Token | Element) -> Element:
        return self._fill(self.new_element("utilization", keyword), content)

    def pair(self, token: Token) -> Element:
        # Most words of a configuration are pairs, so this does without the helpers of Token.
        word = token.word
        name, value = token.match.group("name", "value")
        name_start, name_end = word.place(0, len(name))
        value_start, value_end = word.place(len(name) + 1, len(word.text))
        pair = Element("nvpair", self.source, token.start, token.end)
        pair.children = NO_CHILDREN
        pair.attributes["name"] = Value(name, name_start, name_end)
        pair.attributes["value"] = Value(
            self.dialect.role(value, name), value_start, value_end, name_start
        )
        return pair

    def pair_with_id(self, token: Token) -> Element:
        pair = self.new_element("nvpair", token)
        pair.attributes["id"] = token.value("id")
        pair.attributes["name"] = token.optional_value("name") or token.value("id")
        pair.attributes["value"] = token.assigned_value()
        return pair

    def pair_reference(self, token: Token) -> Element:
        pair = self.new_element("nvpair", token)
        pair.attributes["id-ref"] = token.value("id")
        if name := token.optional_value("name"):
            pair.attributes["name"] = name
        return pair

    def bare_name(self, token: Token) -> Element:
        pair = self.new_element("nvpair", token)
        pair.attributes["name"] = token.value()
        return pair

    def _fill(self, attribute_list: Element, content: Sequence[Token | Element]) -> Element:
        for part in content:
            if isinstance(part, Element):
                attribute_list.children.append(part)
            elif part.type == "SCORE":
                attribute_list.attributes["score"] = part.value("value")
            elif part.type == "ID_REF":
                attribute_list.attributes["id-ref"] = part.assigned_value()
            # The shell ignores an empty id.
            elif part.match["value"]:
                attribute_list.attributes["id"] = part.assigned_value()
            attribute_list.end = part.end
        return attribute_list
