"""Transforms alerts, with their selections and recipients."""

from __future__ import annotations

from hadoctor.model.crm.reading.transformer import Transformer, add_children, add_description
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element, Value


class Alerts(Transformer):
    def alert(
        self,
        keyword: Token,
        id: Token,
        path: Token,
        description: Token | None,
        *parts: list[Element],
    ) -> Element:
        alert = self.new_object("alert", keyword, id, path)
        alert.attributes["path"] = path.value()
        add_description(alert, description)
        for part in parts:
            add_children(alert, part)
        for number, recipient in enumerate(alert.all("recipient"), 1):
            generated_id = Value(f"{id.text}-recipient-{number}")
            recipient.attributes = {"id": generated_id, **recipient.attributes}
        return alert

    def alert_lists(self, *lists: Element) -> list[Element]:
        return list(lists)

    def selection(self, keyword: Token, *selected: Element) -> list[Element]:
        if not selected:
            return []
        select = Element("select", self.source, keyword.start, selected[0].head_end)
        return [add_children(select, selected)]

    def selected_events(self, keyword: Token) -> Element:
        return self.new_element(f"select_{keyword.text}", keyword)

    def selected_attributes(self, keyword: Token, opening_brace: Token, *rest: Token) -> Element:
        *names, closing_brace = rest
        selected = self.new_element("select_attributes", keyword, opening_brace)
        for name in names:
            attribute = self.new_element("attribute", name)
            attribute.attributes["name"] = name.value()
            selected.children.append(attribute)
        selected.end = closing_brace.end
        return selected

    def recipient(
        self, keyword: Token, value: Token, description: Token | None, *lists: Element
    ) -> list[Element]:
        recipient = self.new_element("recipient", keyword, value)
        recipient.attributes["value"] = value.value()
        add_description(recipient, description)
        return [add_children(recipient, lists)]

    def braced_recipient(
        self,
        keyword: Token,
        opening_brace: Token,
        value: Token,
        description: Token | None,
        *rest: Element | Token,
    ) -> list[Element]:
        lists = (part for part in rest if isinstance(part, Element))
        (recipient,) = self.recipient(keyword, value, description, *lists)
        recipient.end = rest[-1].end
        return [recipient]
