"""What the shell's parser rejects or crashes on: the message, the place and the valid form."""

from __future__ import annotations

import pytest

from hadoctor.model.refusal import RefusalStage
from tests.model.crm.statements import FIVE, FOUR, made, refused

PRIMITIVE = "primitive ID [CLASS:[PROVIDER:]]TYPE [params ...] [meta ...] [op ...]"
REFUSED = [
    # text, the word at fault, the message
    ("prmitive a Dummy", "prmitive", "unknown statement 'prmitive'; did you mean 'primitive'?"),
    (
        "op monitor interval=1",
        "op",
        "'op' is not a statement: the line above probably needs a '\\' at its end",
    ),
    ("n2: a", "n2:", "'n2:' is not a statement: the line above probably needs a '\\' at its end"),
    ("commit", "commit", "'commit' is a command of the crm shell, not a statement"),
    ("\ufeffnode a", "\ufeffnode", "byte order mark before the first statement"),
    (
        "primitive a",
        "a",
        "incomplete primitive statement; expected primitive ID [CLASS:[PROVIDER:]]TYPE [params "
        "...] [meta ...] [op ...]",
    ),
    (
        "primitive a b:c:d:e",
        "b:c:d:e",
        "the agent 'b:c:d:e' has more than three parts; expected [CLASS:[PROVIDER:]]TYPE",
    ),
    ("primitive a ocf:", "ocf:", "the agent 'ocf:' has no type; expected [CLASS:[PROVIDER:]]TYPE"),
    (
        "primitive a ocf::x",
        "ocf::x",
        "the agent 'ocf::x' has no provider; expected [CLASS:[PROVIDER:]]TYPE",
    ),
    ("primitive a=b Dummy", "a=b", "'a=b' is not an id"),
    (
        "primitive a Dummy operations x=1",
        "x=1",
        "'x=1' is not '$id=' or '$id-ref='; expected operations $id=ID | operations $id-ref=ID",
    ),
    (
        "primitive a Dummy op monitor a=1 timeout=1",
        "timeout=1",
        "'timeout' must come before the parameter 'a' of the operation; expected op NAME "
        "timeout=... a=...",
    ),
    (
        "primitive a Dummy op start a=1",
        "op",
        "'interval' must come before the parameter 'a' of the operation; expected op NAME "
        "interval=... a=...",
    ),
    ("primitive a Dummy params x:y", "x:y", f"unexpected 'x:y'; expected {PRIMITIVE}"),
    ('primitive a Dummy x=1 ""', '""', f"unexpected empty word; expected {PRIMITIVE}"),
    ("primitive a Dummy params x = 1", "=", "unexpected '='; expected NAME=VALUE, without spaces"),
    ("bundle b dokcer image=x", "dokcer", "unexpected 'dokcer'; did you mean 'docker'?"),
    ("location l a rule 1: defined x an defined y", "an", "unexpected 'an'; did you mean 'and'?"),
    (
        "colocation inf: a b",
        "a",
        "'a' is not a score with ':', and 'inf:' is read as the id;"
        " expected colocation ID SCORE: RSC[:ROLE] RSC[:ROLE]",
    ),
    ("group g a b a", "a", "duplicate member 'a' in group 'g'"),
    ("location l a 100 n1", "100", "no ':' after the score '100'; expected 100: ..."),
    ("location l a inf:n1", "inf:n1", "no space after the ':' in 'inf:n1'; expected inf: n1"),
    ("location l a inf : n1", "inf", "space between 'inf' and ':'; expected inf: ..."),
    (
        "location l",
        "l",
        "incomplete location statement; expected location ID RSC SCORE: NODE | ID RSC rule ...",
    ),
    (
        "location l a role=x",
        "role=x",
        "a score with ':' or a rule is missing after 'role=x'; expected SCORE: NODE | rule ...",
    ),
    (
        "location l /a b/ 1: n",
        "/a",
        "the pattern '/a' does not end with '/'; expected \"/A PATTERN/\"",
    ),
    ("location l { a b", "{", "unclosed '{'; expected { RSC [RSC ...] }"),
    ("location l { } 1: n", "}", "empty set of resources; expected { RSC [RSC ...] }"),
    (
        "location l a 1: n m",
        "m",
        "unexpected 'm'; expected location ID RSC SCORE: NODE | ID RSC rule ...",
    ),
    ("location l a rule x == 1", "==", "unknown operator '=='; did you mean 'eq'?"),
    ("location l a rule x eq", "eq", "a value is missing after 'eq'"),
    (
        "location l a rule x eq 1 or y eq 2 and z eq 3",
        "and",
        "a rule cannot combine 'or' and 'and'",
    ),
    ("location l a rule date IN start=1", "IN", "'IN' must be in lower case"),
    (
        "location l a rule date spec hour=5",
        "hour=5",
        "unknown date field 'hour'; did you mean 'hours'?",
    ),
    (
        "location l a rule date in start=1",
        "start=1",
        "a date field is missing after 'start=1'; expected start=TIME end=TIME",
    ),
    ("colocation c a b", "a", "'a' is not a score with ':'; expected SCORE: RSC RSC"),
    (
        "colocation c inf: a:Mastre b",
        "a:Mastre",
        "unknown role 'Mastre' in 'a:Mastre'; did you mean 'Master'?",
    ),
    (
        "colocation c inf: a:x b c",
        "a:x",
        "unknown role 'x' in 'a:x'; expected Stopped | Started | Promoted | Unpromoted | Master "
        "| Slave",
    ),
    ("colocation c inf: ( a b", "(", "unclosed '('; expected )"),
    ("colocation c inf: a ) b", ")", "unmatched ')'"),
    ("colocation c inf: a ( ) b", ")", "empty set before ')'"),
    ("colocation c inf: ( a ] b", "]", "'(' is closed by ']'; expected )"),
    ("colocation c inf: ( a [ b ] )", "[", "'[' inside '('"),
    (
        "colocation c inf: a b sequential=x",
        "sequential=x",
        "sequential must be true or false, not 'x'",
    ),
    (
        "order o soon: a b",
        "soon:",
        "unknown order kind 'soon'; expected Optional | Mandatory | Serialize",
    ),
    (
        "order o inf: a:strat b",
        "a:strat",
        "unknown action 'strat' in 'a:strat'; did you mean 'start'?",
    ),
    ("order o a symmetrical=no b", "symmetrical=no", "'symmetrical=no' must be the last word"),
    (
        "rsc_ticket t x: a loss-policy=y",
        "loss-policy=y",
        "loss-policy must be stop, demote, fence or freeze, not 'y'",
    ),
    ("role r foo", "foo", "'foo' is not a right; expected read | write | deny"),
    (
        "role r read attr:x",
        "attr:x",
        "an attribute requires the type of its element; expected type:TAG attr:NAME",
    ),
    ("role r read meta", "meta", "'meta' has no value; expected meta:NAME"),
    (
        "alert a /p bogus",
        "bogus",
        "'bogus' is not a part of an alert; expected attributes ... | meta ... | select ... | to "
        "RECIPIENT",
    ),
    (
        "alert a /p SELECT nodes",
        "SELECT",
        "'SELECT' is not a part of an alert; did you mean 'select'?",
    ),
    (
        "alert a /p to { x",
        "x",
        "the closing '}' is missing after 'x'; expected to { RECIPIENT ... }",
    ),
    (
        "bundle b podman image=x",
        "podman",
        "crmsh 4.4 does not support bundles with 'podman'; expected xml <bundle ...>",
    ),
    (
        "bundle b docker image=x primitive p q",
        "q",
        "a bundle has only one primitive, at its end; expected primitive RSC",
    ),
    ("tag 1 a", "1", "'1' is not the id of a tag"),
    (
        "monitor a:x 10",
        "a:x",
        "unknown role 'x' in 'a:x'; expected Stopped | Started | Promoted | Unpromoted | Master "
        "| Slave",
    ),
    (
        "xml <primitves/>",
        "<primitves/>",
        "<primitves> is not allowed in an xml statement; did you mean 'primitive'?",
    ),
    ("xml <a:b/>", "<a:b/>", "<a:b> is not allowed in an xml statement"),
    ("xml <tag id='t'><x:y/></tag>", "<x:y/>", "undeclared prefix in 'x:y'"),
]
CRASHES = [
    ('node a "b', '"', "unclosed double quote"),
    (
        "primitive a Dummy op monitor interval",
        "interval",
        "'interval' of an operation has no value; expected interval=VALUE",
    ),
    ("primitive a Dummy op monitor @x", "@x", "an operation cannot have a reference"),
    ("location l a 1x=2 1: n", "1x=2", "'1x' is not a valid attribute name"),
    (
        'location l a rule x eq ""',
        '""',
        "invalid value '' in a rule: it is empty or has spaces or braces; expected VALUE | "
        "literal{VALUE} | param{NAME} | meta{NAME}",
    ),
    (
        "location l a rule x eq 'b c'",
        "'b c'",
        "invalid value 'b c' in a rule: it is empty or has spaces or braces; expected VALUE | "
        "literal{VALUE} | param{NAME} | meta{NAME}",
    ),
    ("colocation c inf: a:b:c d e", "a:b:c", "'a:b:c' has more than one ':'"),
    ('colocation c inf: a "" b', '""', "empty word in a resource set"),
    ("role r read status:x", "status:x", "'status:x' has too many parts for 'status'"),
    ("bundle b docker docker image=x", "docker", "'docker' has no value; expected docker=VALUE"),
    ("node a x='\x0b'", "\x0b", "control character 0x0b, which a CIB cannot contain"),
    (
        "# -- a --\nnode a",
        "# -- a --",
        "the crm shell crashes on comments that contain '--' or end with '-'; expected other "
        "characters, such as '# ====='",
    ),
    (
        "# a-\nnode a",
        "# a-",
        "the crm shell crashes on comments that contain '--' or end with '-'; expected other "
        "characters, such as '# ====='",
    ),
    (
        "xml <rsc_defaults/>",
        "<rsc_defaults/>",
        "the crm shell crashes on <rsc_defaults> without a list; expected <meta_attributes ...>",
    ),
]


@pytest.mark.parametrize(("text", "word", "said"), REFUSED)
def test_refused(text: str, word: str, said: str) -> None:
    refusal = refused(text)
    assert refusal.stage is RefusalStage.SYNTAX
    assert refusal.at.text == word
    assert refusal.text == said


@pytest.mark.parametrize(("text", "word", "said"), CRASHES)
def test_crash(text: str, word: str, said: str) -> None:
    refusal = refused(text)
    assert refusal.stage is RefusalStage.CRASH
    assert refusal.at.text == word
    assert refusal.text == said


def test_a_control_character_that_is_not_stored_does_no_harm() -> None:
    made("fencing_topology a\x0b b")


def test_crmsh_5_has_other_words() -> None:
    made("bundle b podman image=x", FIVE)
    assert refused("bundle b rkt image=x", FIVE).at.text == "rkt"
    assert refused("node n1:ping", FIVE).expected == "UNAME[:member|remote]"
    made("ms m a", FIVE)
    assert "no command 'ms'" in refused("ms m a", FIVE._replace(session=True)).message


def test_a_typed_property_needs_a_value() -> None:
    typed = FOUR._replace(session=True)
    assert refused("property a=", typed).message == "'a=' has no value"
    assert refused("property a", typed).at.text == "a"
