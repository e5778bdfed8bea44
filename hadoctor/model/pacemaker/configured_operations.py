"""The operations that a configuration gives to a primitive."""

from __future__ import annotations

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.settings import NO_SETTINGS, AttributeSets
from hadoctor.source import Span
from hadoctor.syntax.element import Element


class ConfiguredOperation:
    """An `op` element. Its attributes have priority over meta attributes of the same name."""

    __slots__ = ("element", "enabled", "interval", "meta", "name", "params", "role")

    def __init__(self, element: Element, meta: AttributeSets, params: AttributeSets) -> None:
        self.element = element
        self.meta = meta
        self.params = params
        self.name = element.get("name") or ""
        self.interval = self.get("interval") or "0"
        """The interval as written; "0" if it is not set, which means that the operation does not recur."""
        self.role = self.get("role")
        enabled = self.get("enabled")
        self.enabled = enabled is None or values.boolean(enabled or "true") is not False

    @property
    def span(self) -> Span:
        return self.element.span

    @property
    def is_added_by_shell(self) -> bool:
        """Returns whether the cluster shell (pcs or crmsh) added the operation from the agent's meta-data. It
        is then not in the text, so its span is empty."""
        return self.element.end <= self.element.start

    def get(self, name: str) -> str | None:
        """Returns the value of an attribute of the operation, or else of its meta attribute with that
        name."""
        attribute = self.element.attributes.get(name)
        if attribute is not None:
            return attribute.text
        if self.meta is NO_SETTINGS:
            return None
        setting = self.meta.get(name)
        return None if setting is None else setting.value

    def place(self, name: str) -> Span:
        """Returns the span of an attribute, or of the operation if the attribute is not set."""
        setting = self.meta.get(name)
        if setting is not None and self.element.get(name) is None:
            return setting.at
        return self.element.place(name)
