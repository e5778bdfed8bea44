"""Transforms bundles."""

from __future__ import annotations

from hadoctor.model.crm.dialect import container_types
from hadoctor.model.crm.reading.attribute_lists import AttributeLists
from hadoctor.model.crm.reading.resources import member_reference
from hadoctor.model.crm.reading.transformer import add_description
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element

BUNDLE_PRIMITIVE_FORM = "primitive RSC"
_MAPPINGS = ("port-mapping", "storage-mapping")
_REPEATABLE_TAGS = ("meta_attributes", "crmsh-ref")


class Bundles(AttributeLists):
    def bundle(
        self, keyword: Token, id: Token, description: Token | None, *parts: Element
    ) -> Element:
        bundle = self.new_object("bundle", keyword, id)
        add_description(bundle, description)
        for part in parts:
            earlier = None if part.tag in _REPEATABLE_TAGS else bundle.first(part.tag)
            if earlier is None:
                bundle.children.append(part)
                continue
            # If a part is named again, the shell extends it and moves it after the other parts.
            earlier.attributes.update(part.attributes)
            earlier.children.extend(part.children)
            if part.end > part.head_end:
                earlier.end = part.end
            bundle.children.remove(earlier)
            bundle.children.append(earlier)
        return bundle

    def container_type(self, keyword: Token) -> Token:
        type, crmsh = keyword.text.lower(), self.dialect.crmsh
        if type not in container_types(crmsh):
            message = f"crmsh {crmsh.words} does not support bundles with '{type}'"
            self.fail(message, keyword, "xml <bundle ...>")
        return keyword

    def bundle_part(self, keyword: Token, *pairs: Element) -> Element:
        owner = part = self.new_element(keyword.text.lower(), keyword)
        for pair in pairs:
            name, value = pair.get("name"), pair.attributes.get("value")
            # The shell looks only at the name, so `port-mapping=x` begins a mapping too.
            if name in _MAPPINGS:
                owner = self.new_element(name, pair)
                part.children.append(owner)
                continue
            if name is None or value is None:
                text = self.word_at(pair).text
                self.crash(f"'{text}' has no value", pair, f"{text}=VALUE")
            owner.attributes[self.attribute_name(name, pair)] = value
            owner.end = part.end = pair.end
        return part

    def mapping(self, keyword: Token) -> Element:
        return self.bare_name(keyword)

    def bundle_primitive(self, keyword: Token, *pairs: Element) -> Element:
        pair, form = pairs[-1], BUNDLE_PRIMITIVE_FORM
        if len(pairs) > 1:
            self.fail("a bundle has only one primitive, at its end", pair, form)
        if pair.get("value"):
            self.fail_instead_of("a primitive", self.word_at(pair).text, pair, form)
        name = pair.attributes.get("name")
        if name is None:
            self.crash("the primitive of a bundle cannot be a reference", pair, form)
        return member_reference(self.source, name)
