"""Transforms the statements for access control: `role`, `acl_target`, `acl_group`, and the older `user`."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.model.crm.reading.transformer import (
    Transformer,
    add_children,
    add_description,
    id_value,
)
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element, Value

RIGHT_FORM = "read | write | deny"
_SPECIFICATION_ATTRIBUTES = {
    "xpath": "xpath",
    "ref": "reference",
    "reference": "reference",
    "tag": "object-type",
    "type": "object-type",
    "attr": "attribute",
    "attribute": "attribute",
}
_LEGACY_SUCCESSORS = {
    "xpath": {"attribute"},
    "ref": {"tag", "attribute"},
    "tag": {"ref", "attribute"},
    "attribute": set(),
}
"""The specifications of a right in schemas before 2.0, each with those that may still follow it."""

_RESOURCE_XPATH = "//primitive[@id='{}']"
_NVPAIR_XPATH = "/nvpair[@name='{}']"
_SHORTCUTS: dict[str, tuple[str, ...]] = {
    "meta": (f"{_RESOURCE_XPATH}/meta_attributes", _NVPAIR_XPATH),
    "params": (f"{_RESOURCE_XPATH}/instance_attributes", _NVPAIR_XPATH),
    "utilization": (f"{_RESOURCE_XPATH}/utilization",),
    "location": ("//rsc_location[@id='cli-prefer-{}' and @rsc='{}']",),
    "property": ("//crm_config/cluster_property_set", _NVPAIR_XPATH),
    "nodeattr": ("//nodes/node/instance_attributes", _NVPAIR_XPATH),
    "nodeutil": ("//nodes/node/utilization", "[@uname='{}']"),
    "node": ("//nodes/node", "[@uname='{}']"),
    "status": ("/cib/status",),
    "cib": ("/cib",),
}
"""The steps of the XPath for each shortcut. Each `{}` is replaced by the next argument after the shortcut's
colon."""


class _Specification(NamedTuple):
    attribute: str
    value: Value
    token: Token


class Acls(Transformer):
    def acl_target(self, keyword: Token, id: Token, *roles: Token) -> Element:
        element = self.new_object(self.keyword, keyword, id)
        return add_children(element, (self.new_reference("role", role) for role in roles))

    def role(
        self, keyword: Token, id: Token, description: Token | None, *permissions: list[Element]
    ) -> Element:
        role = self.new_object("acl_role", keyword, id)
        add_description(role, description)
        for elements in permissions:
            add_children(role, elements)
        return role

    def permission(
        self,
        right: Token,
        id: Token | None,
        description: Token | None,
        *specifications: _Specification,
    ) -> list[Element]:
        """Returns an `<acl_permission>` for each xpath, reference or object type, and none if there is no
        such specification. The last specification of each kind wins."""
        specified = {name: value for name, value, _ in specifications}
        permissions: list[Element] = []
        for name in ("xpath", "reference", "object-type"):
            if name in specified:
                permission = self.new_element("acl_permission", right, id)
                permission.attributes["kind"] = right.value().with_text(right.text.lower())
                if id:
                    permission.attributes["id"] = id_value(id)
                add_description(permission, description)
                permission.attributes[name] = specified[name]
                permission.end = specifications[-1].token.end
                permissions.append(permission)
        if "attribute" in specified:
            if "object-type" not in specified:
                message = "an attribute requires the type of its element"
                self.fail(message, specifications[-1].token, "type:TAG attr:NAME")
            permissions[-1].attributes["attribute"] = specified["attribute"]
        return permissions

    def specification(self, token: Token) -> _Specification:
        kind, value = token.match["kind"], self._argument(token)
        if value is None:
            self.fail(f"'{kind}' has no value", token, f"{kind}:...")
        return _Specification(_SPECIFICATION_ATTRIBUTES[kind], value, token)

    def xpath_shortcut(self, token: Token) -> _Specification:
        kind, value = token.match["kind"], self._argument(token)
        xpath = _expand_shortcut(kind, token.match["value"])
        if xpath is None:
            if value is None:
                self.fail(f"'{kind}' has no value", token, f"{kind}:NAME")
            self.crash(f"'{token.text}' has too many parts for '{kind}'", token)
        return _Specification("xpath", (value or token.value()).with_text(xpath), token)

    def user(self, keyword: Token, id: Token, *parts: Element) -> Element:
        return add_children(self.new_object("acl_user", keyword, id), parts)

    def role_reference(self, token: Token) -> Element:
        return self.new_reference("role_ref", token, "id")

    def legacy_role(self, keyword: Token, id: Token, *rights: Element) -> Element:
        return add_children(self.new_object("acl_role", keyword, id), rights)

    def legacy_right(self, right: Token, *specifications: Token) -> Element:
        element = self.new_element(right.text.lower(), right)
        allowed = set(_LEGACY_SUCCESSORS)
        for token in specifications:
            kind, text = token.match["kind"], token.match["value"]
            if token.type == "XPATH_SHORTCUT":
                kind, text = "xpath", _expand_shortcut(kind, text)
            # The shell ends the right at such a word, and expects the next right there.
            if text is None or kind not in allowed:
                self.fail_instead_of("a right", token.text, token, RIGHT_FORM)
            written = token.assigned_value()
            element.attributes[kind] = Value(text, written.start, written.end)
            element.end = token.end
            allowed &= _LEGACY_SUCCESSORS[kind]
        return element

    def _argument(self, token: Token) -> Value | None:
        """Returns the text after the colon of a specification, or None if there is no colon."""
        if token.match["value"] == "":
            self.fail_instead_of("complete", token.text, token, f"{token.match['kind']}:...")
        return token.optional_value("value")


def _expand_shortcut(name: str, argument: str | None) -> str | None:
    """Returns the XPath for a shortcut, or None if the shortcut has too few or too many arguments."""
    steps = _SHORTCUTS[name]
    if argument is None:
        return None if "{}" in steps[0] else steps[0]
    path = ""
    remaining = list(steps)
    for part in argument.split(":"):
        while remaining and "{}" not in remaining[0]:
            path += remaining.pop(0)
        if not remaining:
            return None
        path += remaining.pop(0).replace("{}", part)
    # The shell removes the backslashes from its templates, and with them those in the arguments.
    return path.replace("\\", "")
