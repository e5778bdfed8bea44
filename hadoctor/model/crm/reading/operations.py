"""Transforms the operations of a primitive, and the `monitor` statement."""

from __future__ import annotations

import re
from typing import NoReturn

from hadoctor.model.crm.reading.transformer import (
    Located,
    Transformer,
    add_children,
    canonical_spelling,
)
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element, Value

_TIME_WITH_UNIT = re.compile(r"[0-9]+[a-z]+")


class Operations(Transformer):
    def operations(self, *operations: Element) -> Element:
        # The head is the first keyword `op`.
        keyword = self.word_at(operations[0])
        return add_children(self.new_element("operations", keyword), operations)

    def named_operations(self, keyword: Token, id: Token, *operations: Element) -> Element:
        element = self.new_element("operations", keyword, id)
        element.attributes[id.match["name"].lower()] = id.assigned_value()
        return add_children(element, operations)

    def operation(self, op: Element, *lists: Element) -> Element:
        return add_children(op, lists)

    def operation_head(self, keyword: Token, name: Token, *pairs: Element) -> Element:
        op = self.new_element("op", keyword, name)
        op.attributes["name"] = name.value()
        parameters: list[Element] = []
        for pair in pairs:
            pair_name = pair.get("name")
            if pair_name is None:
                self.crash("an operation cannot have a reference", pair)
            if pair_name.lower() not in self.dialect.schema_values.operation_attributes:
                parameters.append(pair)
            elif parameters:
                self._reject_late_attribute(pair_name, parameters[0], pair)
            else:
                op.attributes[pair_name] = self._operation_attribute(pair_name, pair)
            op.end = pair.end
        if "interval" not in op.attributes and (interval := self._default_interval(name.text)):
            # The shell appends the default to the words of the operation, and so after any parameter.
            if parameters:
                self._reject_late_attribute("interval", parameters[0], keyword)
            op.attributes["interval"] = interval
        if parameters:
            op.children.append(self.new_element("instance_attributes", parameters[0], pairs[-1]))
            op.children[0].children.extend(parameters)
        return op

    def monitor(self, keyword: Token, resource: dict[str, Value], times: Token) -> Element:
        """Returns an `<op>` with the extra attribute `rsc`, which names its primitive and is not stored in
        the CIB."""
        op = self.new_element("op", keyword)
        op.attributes["name"] = Value("monitor")
        op.attributes.update(resource)
        for name, value in zip(("interval", "timeout"), times.split_at_colon(), strict=True):
            if value and value.text:
                op.attributes[name] = value
        return op

    def monitored_resource(self, token: Token) -> dict[str, Value]:
        resource, role = token.split_at_colon()
        if role is None or not role.text:
            return {"rsc": resource}
        roles = self.dialect.schema_values.roles
        if stored := canonical_spelling(role.text, roles):
            return {"role": role.with_text(stored), "rsc": resource}
        if not role.text.isdigit():
            message = f"unknown role '{role.text}' in '{token.text}'"
            self.fail_unknown(message, role.text, roles, token)
        return {"instance": role, "rsc": resource}

    def _operation_attribute(self, name: str, pair: Element) -> Value:
        value = pair.attributes.get("value")
        if value is None:
            self.crash(f"'{name}' of an operation has no value", pair, f"{name}=VALUE")
        is_time = name in ("interval", "timeout")
        if is_time and self._adds_units() and not _TIME_WITH_UNIT.fullmatch(value.text):
            return value.with_text(f"{value.text}s")
        return value

    def _adds_units(self) -> bool:
        """Returns whether the shell appends `s` to a time without a unit. Since 4.6.1 it does in a session,
        except for `primitive ID @TEMPLATE`."""
        return (
            self.dialect.session
            and self.dialect.crmsh.since("4.6.1")
            and not self.statement.words[2].text.startswith("@")
        )

    def _default_interval(self, operation: str) -> Value | None:
        """Returns the interval that the shell adds. Since 4.4.2, it has a unit, and a monitor gets none."""
        if self.dialect.crmsh.before("4.4.2"):
            return Value("0")
        return None if operation == "monitor" else Value("0s")

    def _reject_late_attribute(self, name: str, parameter: Element, at: Located) -> NoReturn:
        parameter_name = parameter.get("name")
        self.fail(
            f"'{name}' must come before the parameter '{parameter_name}' of the operation",
            at,
            f"op NAME {name}=... {parameter_name}=...",
        )
