"""Findings, fixes and quoted lines do not repeat the secrets of their source."""

import pytest

from hadoctor.finding import Edit, Finding, Fix, Note
from hadoctor.model.redaction import (
    NearbySecrets,
    redact_finding,
    repeats_argument,
    reveals_secret,
    shown_bytes,
    without_arguments,
)
from hadoctor.source import Evidence, Source
from tests.util.marked import masked, plain, table

TEXT = b"params passwd='Zq7Xw9Kv x1 horse 4711 Node1' host=Node1 secret=Hy3L token=Mn5Rt"


def whole(data, name="a.crm"):
    return Source(name, data).whole


@table(
    {
        "a word of the secret": "unknown «Zq7Xw9Kv» and «x1»",
        "another case": "«ZQ7XW9KV»",
        "another secret": "«Hy3L»",
        "another word": "unknown Zq8",
        "four characters of it": "«q7Xw»",
        "three characters of it": "q7X",
        "five characters after an option": "-«pMn5Rt»",
        "four characters after an option": "-pHy3L",
        "after a long prefix": "«" + "A" * 39 + "Mn5Rt»",
        "a word that is also public": "'Node1' 'NODE1'",
        "our own wording": "a horse 4711",
        "wording in quotes": "'«horse»' and '«4711»'",
        "a quotation within a quotation": "'a '«horse»' b'",
        "wording around quotes": "horse 'a' horse",
    }
)
def test_a_sentence(text):
    sentence = NearbySecrets([whole(TEXT)]).sentence(plain(text).decode())
    assert sentence.encode() == masked(text)


def test_a_message_that_quotes_nothing_needs_no_search(monkeypatch):
    monkeypatch.delattr(Source, "secrets_within")
    message = "needs the node's folder /var/log/corosync"
    assert NearbySecrets([whole(TEXT)]).sentence(message) == message


def test_a_comment_like_a_key_does_not_garble_a_message():
    nearby = NearbySecrets([whole(b"# key: value in a comment")])
    assert nearby.sentence("unknown key 'x' in section 'in'") == "unknown key 'x' in section '**'"


def test_a_secret_with_a_quote_does_not_end_a_quotation():
    nearby = NearbySecrets([whole(b"passwd=\"a' horse 'b\"")])
    assert "horse" not in nearby.sentence("unknown 'a' horse 'b'")


def test_the_interval_that_a_fix_adds_is_not_a_piece_of_a_secret():
    nearby = NearbySecrets([whole(b'params passwd="a 3.0 timeout=7"')])
    assert nearby.mask_copied_text("op interval=0 0 timeout=7") == "op interval=0 * *******=*"


def test_copied_text_has_no_wording_of_ours():
    text = "a «horse» «4711» Node1"
    assert NearbySecrets([whole(TEXT)]).mask_copied_text(plain(text).decode()).encode() == masked(
        text
    )


def test_without_secrets_nothing_is_hidden():
    nearby = NearbySecrets([whole(b"login=Zq7Xw9Kv")])
    assert nearby.sentence("Zq7Xw9Kv") == nearby.mask_copied_text("Zq7Xw9Kv") == "Zq7Xw9Kv"


@pytest.mark.parametrize(("distance", "expected"), [(999, "****"), (1000, "Hy3L")])
def test_secrets_count_within_a_thousand_bytes(distance, expected):
    before = Source("a", b"pwd=Hy3L" + b" " * distance)
    assert NearbySecrets([before.span(8 + distance, 8 + distance)]).sentence("Hy3L") == expected
    after = Source("a", b"pwd=Hy3L".rjust(distance + 4))
    assert NearbySecrets([after.span(0, 0)]).sentence("Hy3L") == expected


def test_a_word_is_public_only_nearby():
    source = Source("a", b"Hy3L" + b" " * 3000 + b"pwd=Hy3L" + b" " * 3000 + b"Hy3L")
    assert NearbySecrets([source.span(3004, 3007)]).sentence("Hy3L") == "****"


def test_the_secrets_and_public_words_of_all_places_count():
    places = [whole(b"pwd=Hy3L pwd=Node1 pwd=Node2 Node2"), whole(b"Node1 pwd=Mn5Rt")]
    assert NearbySecrets(places).sentence("Hy3L Mn5Rt Node1 Node2") == "**** ***** Node1 Node2"


@pytest.mark.parametrize("has_fix", [True, False])
def test_each_text_of_a_finding_is_redacted(has_fix):
    at, elsewhere = whole(b"pwd=Hy3L"), whole(b"pwd=Mn5Rt")

    def finding(words):
        fix = Fix(f"title {words}", (Edit(at, "a"),)) if has_fix else None
        notes = (Note(elsewhere, f"note {words}"),)
        return Finding(f"message {words}", at, notes, f"why {words}", fix=fix)

    assert redact_finding(finding("Hy3L Mn5Rt Other")) == finding("**** ***** Other")


def test_a_finding_without_secrets_stays():
    finding = Finding("unknown Hy3L", whole(b"login=Hy3L"))
    assert redact_finding(finding) == finding


@pytest.mark.parametrize(
    ("start", "end", "new", "reveals"),
    [
        pytest.param(0, 2, "horse", True, id="repeats the secret"),
        pytest.param(0, 2, "Käse".encode().decode("latin-1"), True, id="repeats it in UTF-8"),
        pytest.param(0, 2, "mule", False, id="another word"),
        pytest.param(0, None, "secret=mule", True, id="a new text with a secret"),
        pytest.param(0, None, "login=mule", False, id="a new text without one"),
        pytest.param(0, 2, "secret=mule", False, id="our own example in a part of the text"),
    ],
)
def test_a_fix_that_reveals_a_secret(start, end, new, reveals):
    source = Source("a.crm", "ip=1 pwd='horse Käse'".encode())
    edit = Edit(source.span(start, end or len(source.data)), new)
    assert reveals_secret(Fix("title", (Edit(source.span(0, 0), "a"), edit))) is reveals


@pytest.mark.parametrize(("word", "repeats"), [(b"tool", False), (b"abc", True), (b"pcs", False)])
def test_a_fix_that_rewrites_a_hidden_argument(word, repeats):
    source = Source("a.sh", b"tool -p abc\npcs status")
    start = source.data.index(word)
    fix = Fix("title", (Edit(source.span(start, start + len(word)), "a"),))
    assert repeats_argument(fix) is repeats
    assert reveals_secret(fix) is repeats


def test_each_part_of_a_text_is_shown_without_secrets():
    text = "tool -p «abc»\npcs a pwd=«def» b"
    source = Source("a.sh", plain(text))
    for start in range(len(source.data)):
        for end in range(start, len(source.data) + 1):
            assert shown_bytes(source, start, end) == masked(text)[start:end]


@pytest.mark.parametrize(
    ("kind", "name", "text"),
    [
        pytest.param(Source, "a.bash", "tool -p «a»", id="script by its name"),
        pytest.param(Source, "a", "#!/bin/sh\ntool -p «a»", id="script by its first line"),
        pytest.param(Source, "a", "tool -p a", id="text without cluster commands"),
        pytest.param(Source, "a.md", "pcs status\ntool -p «a»\ntool b", id="document with pcs"),
        pytest.param(Source, "a.md", "crm status\ntool -p «a»", id="document with crm"),
        pytest.param(Source, "a.yml", "${PCS}\ntool -p «a»", id="variable for pcs"),
        pytest.param(Source, "a.yml", '"$CRM"\ntool -p «a»', id="variable for crm"),
        pytest.param(Source, "a", " <cib>crm status\ntool -p a", id="XML"),
        pytest.param(Evidence, "a", "pcs status\ntool -p a", id="output of a command"),
    ],
)
def test_the_texts_whose_arguments_are_hidden(kind, name, text):
    assert without_arguments(kind(name, plain(text))) == masked(text)
