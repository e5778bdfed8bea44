"""Transforms the `xml` statement: a part of the CIB, written as XML."""

from __future__ import annotations

from hadoctor.model.crm.object_kinds import KINDS
from hadoctor.model.crm.reading.transformer import Transformer
from hadoctor.spelling import suggest
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element

_ALLOWED_TAGS = tuple(tag for tag in KINDS if tag != "op")


class Xml(Transformer):
    def xml(self, keyword: Token, *words: Token) -> Element:
        from hadoctor.syntax.xml import parse_text

        statement = self.statement
        document = parse_text(statement.raw or "", self.source, statement.raw_offsets())
        for problem in document.problems:
            if problem.fatal:
                self.fail(problem.message, problem.at)
        root = document.root
        if root is None:
            self.fail("no element", words[-1], "xml <ELEMENT .../>")
        if root.tag not in _ALLOWED_TAGS or root.get("xmlns"):
            message = f"<{root.tag}> is not allowed in an xml statement"
            self.fail(message, root.span, suggestion=suggest(root.tag, _ALLOWED_TAGS) or "")
        if not root.children and root.tag in ("rsc_defaults", "op_defaults"):
            message = f"the crm shell crashes on <{root.tag}> without a list"
            self.crash(message, root.span, "<meta_attributes ...>")
        self._check_prefixes(root)
        return root

    def _check_prefixes(self, root: Element) -> None:
        """Raises StatementError for a name with a colon whose prefix is not a declared namespace. A CIB
        normally declares none."""
        declared = {"xml", "xmlns"}
        for element in root.walk():
            # The attribute `xmlns:PREFIX` declares a prefix.
            declared |= {name[6:] for name in element.attributes if name.startswith("xmlns:")}
            for name in (element.tag, *element.attributes):
                prefix, colon, local_name = name.partition(":")
                if colon and (prefix not in declared or not local_name or ":" in local_name):
                    at = element.span if name == element.tag else element.place(name)
                    self.fail(f"undeclared prefix in '{name}'", at)
