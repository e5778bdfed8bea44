"""Transforms rules, with their expressions about node attributes and dates."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.crm.dialect import Dialect
from hadoctor.model.crm.reading.scores import score_attribute
from hadoctor.model.crm.reading.transformer import Transformer, add_children
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element, Value

RANGE_LIMITS = ("start", "end")


class Rules(Transformer):
    _first_connective: Token | None = None
    """The first `and` or `or` of the current rule."""

    def rule(self, rule: Element, *parts: Element | Token) -> Element:
        if self._first_connective and self._first_connective.type == "OR":
            rule.attributes["boolean-op"] = self._first_connective.value()
        return add_children(rule, (part for part in parts if isinstance(part, Element)))

    def rule_head(
        self, keyword: Token, id: Token | None, role: Token | None, score: Token | None
    ) -> Element:
        self._first_connective = None
        rule = self._new_rule(keyword, id, role)
        rule.attributes.update(score_attribute(score) if score else {"score": Value("INFINITY")})
        return rule

    def rule_reference(self, keyword: Token, reference: Token, role: Token | None) -> Element:
        rule = self._new_rule(keyword, reference, role)
        rule.end = (role or reference).end
        return rule

    def connective(self, token: Token) -> Token:
        first = self._first_connective = self._first_connective or token
        # The shell compares them as written, so it also rejects `or` together with `OR`.
        if token.text != first.text:
            self.fail(f"a rule cannot combine '{first.text}' and '{token.text}'", token)
        return token

    def comparison(self, attribute: Token, operator: Token, value: Token) -> Element:
        expression = self.new_element("expression", attribute, value)
        expression.attributes["operation"] = operator.value("operation")
        expression.attributes["attribute"] = attribute.value()
        if type := operator.optional_value("type"):
            expression.attributes["type"] = type
        if in_braces := value.optional_value("in_braces"):
            expression.attributes["value"] = in_braces
            expression.attributes["value-source"] = value.value("text")
        else:
            expression.attributes["value"] = value.value("text")
        return expression

    def operator(self, token: Token) -> Token:
        type = token.match["type"]
        if type and type.lower() not in self.dialect.schema_values.expression_types:
            self.fail_instead_of("an operator", token.text, token, operator_form(self.dialect))
        return token

    def existence_test(self, operation: Token, attribute: Token) -> Element:
        expression = self.new_element("expression", operation, attribute)
        expression.attributes["operation"] = operation.value()
        expression.attributes["attribute"] = attribute.value()
        return expression

    def date_limit(self, keyword: Token, operation: Token, time: Token) -> Element:
        expression = self._new_date_expression(keyword, operation, operation.text, time)
        expression.attributes["end" if operation.type == "LT" else "start"] = time.value()
        return expression

    def date_range(self, keyword: Token, operation: Token, *fields: Token) -> Element:
        expression = self._new_date_expression(keyword, operation, "in_range", fields[-1])
        self._add_date_fields(expression, "duration", fields)
        return expression

    def date_spec(self, keyword: Token, operation: Token, *fields: Token) -> Element:
        expression = self._new_date_expression(keyword, operation, "date_spec", fields[-1])
        self._add_date_fields(expression, "date_spec", fields)
        return expression

    def _new_rule(self, keyword: Token, id: Token | None, role: Token | None) -> Element:
        rule = self.new_element("rule", keyword)
        if id:
            # The shell keeps the case of the name.
            rule.attributes[id.match["name"]] = id.assigned_value()
        if role:
            rule.attributes["role"] = self.role_value(role)
        return rule

    def _new_date_expression(
        self, keyword: Token, operation: Token, stored_operation: str, last: Token
    ) -> Element:
        expression = self.new_element("date_expression", keyword, operation)
        expression.attributes["operation"] = operation.value().with_text(stored_operation)
        expression.end = last.end
        return expression

    def _add_date_fields(self, expression: Element, tag: str, fields: Sequence[Token]) -> None:
        """Sets `start` and `end` on the expression, and all other fields on a child with the given tag. A
        range with exactly `start` and `end` has no such child."""
        child = self.new_element(tag, fields[0], fields[-1])
        if {field.match["name"] for field in fields} != set(RANGE_LIMITS):
            expression.children.append(child)
        for field in fields:
            owner = expression if field.type == "RANGE_LIMIT" else child
            owner.attributes[field.match["name"]] = field.assigned_value()


def operator_form(dialect: Dialect) -> str:
    return f"[{'|'.join(dialect.schema_values.expression_types)}:]lt|gt|lte|gte|eq|ne"
