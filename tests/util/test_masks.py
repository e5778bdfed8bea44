"""`Masks` removes secrets from what leaves a node, by their names and by the values that the CIB has."""

import pytest

from hadoctor.util.masks import Masks
from tests.util.marked import masked, plain, table

PASSWORD = "Zq7Xw9Kv4Jm8"
KEY = b"ABCDEFGHIJKLMNOP" * 8


def cib(*passwords, rest=""):
    pairs = "".join(f'<nvpair name="password" value="{password}"/>' for password in passwords)
    return (pairs + rest).encode()


def in_each_kind_of_message(masks, text):
    return {
        masks.words(text),
        masks.line(text.decode()).encode(),
        masks.passwords(text.decode()).encode(),
    }


@pytest.mark.parametrize("length", range(4, 13))
def test_a_password_of_four_or_more_characters_is_masked_in_messages(length):
    password = PASSWORD[:length]
    text = f"«{password}» was rejected ('«{password}»')"
    assert in_each_kind_of_message(Masks([cib(password)]), plain(text)) == {masked(text)}


@pytest.mark.parametrize("length", [1, 2, 3])
def test_a_shorter_password_is_masked_only_after_its_name(length):
    password = PASSWORD[:length]
    text = f"{password} was rejected: password=«{password}»"
    assert Masks([cib(password)]).words(plain(text)) == masked(text)


@table(
    {
        "seven characters, as a word": "-P «Zq7Xw9K».",
        "seven characters, within words": "-PZq7Xw9K Zq7Xw9Kx",
        "eight characters, within a word": "-P«Hy3Lm5Rt»x",
        "another case": "hy3lm5rt",
        "a password that begins with another": "«Hy3Lm5Rt-more»",
        "a password that ends with another": "«A-Hy3Lm5Rt»",
        "special characters": "«a.c+» abcc «(a|b)*[cd]»",
    }
)
def test_where_a_password_is_recognised(text):
    short = cib("Zq7Xw9K", "Hy3Lm5Rt", "a.c+")
    masks = Masks([short, cib("Hy3Lm5Rt-more", "A-Hy3Lm5Rt", "(a|b)*[cd]")])
    assert in_each_kind_of_message(masks, plain(text)) == {masked(text)}


@pytest.mark.parametrize(
    ("entity", "character"),
    [("&lt;", "<"), ("&gt;", ">"), ("&quot;", '"'), ("&apos;", "'"), ("&amp;", "&"), ("&#33;", "!"),
     ("&#x2B;", "+"), ("&#xe4;", "ä"), ("&#128273;", "🔑"), ("&#x1F511;", "🔑"), ("&#xD800;", "?"),
     ("&other;", "&other;")],
)  # fmt: skip
def test_a_password_is_masked_with_and_without_xml_escapes(entity, character):
    text = f"«ab{entity}c&amp;d» or «ab{character}c&d», not abc&d"
    assert Masks([cib(f"ab{entity}c&amp;d")]).words(plain(text)) == masked(text)


def test_a_cib_that_also_has_a_password_within_options():
    configuration = cib("abcd", rest='<nvpair name="options" value="password=efgh"/>')
    assert Masks([configuration]).words(b"abcd password=efgh") == b"**** password=****"


@pytest.mark.parametrize("value", ["abcd", "'abcd'", '"abcd"'])
def test_the_passwords_of_crm_text_are_known(value):
    masks = Masks([f"primitive a b params passwd={value} login=efgh".encode()])
    assert masks.words(b"efgh abcd") == b"efgh ****"


@pytest.mark.parametrize(
    ("configuration", "is_public"),
    [
        (cib("abcd", rest='<node id="abcd"/>'), True),
        (cib("abcd", rest='<node uname="abcd"/>'), True),
        (cib("abcd", rest='<primitive type="abcd"/>'), True),
        (cib("abcd", rest='<primitive description="abcd"/>'), False),
        (cib("abcd", rest='<nvpair name="cluster-name" value="abcd"/>'), True),
        (cib("abcd", rest='<nvpair name="username" value="abcd"/>'), True),
        (cib("abcd", rest='<nvpair name="login" value="abcd"/>'), True),
        (cib("abcd", rest='<nvpair name="options" value="abcd"/>'), False),
        (b"primitive abcd b params passwd=abcd", True),
        (b"primitive abcd-1 b params passwd=abcd", False),
    ],
)
def test_stars_do_not_show_that_a_password_is_a_known_name(configuration, is_public):
    expected = b"abcd pwd=****" if is_public else b"**** pwd=****"
    assert Masks([configuration]).words(b"abcd pwd=abcd") == expected


def test_stars_do_not_show_that_a_password_is_a_word_of_the_logs():
    assert Masks([cib("fence", "hedge")], [b"fence"]).words(b"fence hedge") == b"fence *****"


@table(
    {
        "seven characters": "Zq7Xw9K",
        "eight characters": "«Zq7Xw9Kv»",
        "a word": "password",
        "a word with a capital": "«Password»",
        "a word with a digit": "«password1»",
        "an address": "10.0.0.100",
        "a date": "«2020-01-01»",
    }
)
def test_only_an_unusual_password_is_masked_in_any_file(text):
    masks = Masks([cib(plain(text).decode())])
    assert masks.text(plain(f"a {text} b")) == masked(f"a {text} b")


@pytest.mark.parametrize("name", ["exit-reason", "exitreason", "exit_reason"])
def test_an_exit_reason_is_a_message(name):
    text = f'<op a="abcd" {name}="no «abcd» here" reason="abcd"/>'
    assert Masks([cib("abcd")]).text(plain(text)) == masked(text)


@table(
    {
        "four characters are left": "." * 76 + "«Zq7X»",
        "three characters are left": "." * 77 + "Zq7",
        "one character is missing": "." * 80 + f"«{PASSWORD[:-1]}»",
        "too short to have been cut": "." * 75 + "Zq7X",
        "not at the end": "." * 80 + "Zq7X.",
        "a beginning that repeats": "." * 80 + "«abababab»",
        "a long password": "«" + "x" * 199 + "»",
    }
)
def test_a_line_that_was_cut_within_a_password(text):
    masks = Masks([cib(PASSWORD, "ababababab", "x" * 300)])
    assert masks.line(plain(text).decode()).encode() == masked(text)
    assert masks.passwords(plain(text).decode()).encode() == masked(text)


@table(
    {
        "a word": "password=«a,b» login=c",
        "double quotes stay": 'password="«a \\" b»" c',
        "single quotes stay": "password='«a b»' c",
        "empty quotes": 'password="" c',
        "an unclosed quote": 'password=«"a b»\nc',
        "only a quote": 'password=«"»',
        "different quotes": "password=«\"a'»",
        "equal ends that are not quotes": "password=«aba» secret=«XaX»",
        "within XML": '<a b="password=«c»">secret=«d»</a>',
        "nvpair": '<nvpair name="password" value="«a\r\nb»"/>',
        "long option": "--password  «a» --secret=«b» c",
        "a word in a sentence": "the password is wrong",
        "a name that only contains one": "token_cache=1",
        "corosync's token": "token=3000",
        "URL": "https://me:«abc»@host",
        "a change in Pacemaker's log": "nvpair[@id='f-a-pwd']:  @value=«a b»\nc",
        "a change of another value": "nvpair[@id='pwd-a-ip']:  @value=abc",
        "typographic quotes, which rules report": "password=“«a»\xa0«ä»\u200b«€»‟",
        "a short key": "key: «abc»",
        "two keys": "key: «abc»\nkey: «d»",
        "the syntax within a key": "key: «a» #«b#»{«c»}\t«d»",
        "a key broken across lines": "totem {\nkey: «abc»\n«def»\n}",
    }
)
def test_a_secret_is_masked_by_its_name_and_keeps_its_syntax(text):
    masks = Masks([])
    assert masks.text(plain(text)) == masked(text)
    assert masks.words(plain(text)) == masked(text)


def test_masking_only_passwords_ignores_names():
    assert Masks([cib("abcd")]).passwords("abcd pwd=efgh") == "**** pwd=efgh"


def test_a_comma_ends_a_password_only_in_fstab():
    line = b"//a/b /c cifs password=abc,ro 0 0"
    assert Masks([]).text(line, "/etc/fstab") == b"//a/b /c cifs password=***,ro 0 0"
    assert Masks([]).text(line, "/etc/other") == b"//a/b /c cifs password=****** 0 0"


def test_a_line_with_a_byte_that_was_not_utf_8():
    assert Masks([cib("abcd")]).line("\udcff abcd pwd=e") == "? **** pwd=*"


def replacement(key):
    return Masks([]).text(b"key: " + key).removeprefix(b"key: ")


def test_a_strong_key_is_replaced_by_a_digest_of_its_length():
    digest = replacement(KEY)
    assert len(digest) == len(KEY)
    assert set(digest) <= set(b"0123456789abcdef")
    assert digest == replacement(KEY) != replacement(KEY[:-1] + b"Q")


def test_a_key_has_the_same_digest_in_a_file_as_in_a_line():
    text = b"totem {\nkey: %s\n}"
    assert Masks([]).text(text % KEY) == text % replacement(KEY)


@pytest.mark.parametrize(
    "key", [KEY[:-1], KEY.replace(b"P", b"A")], ids=["127 characters", "15 different characters"]
)
def test_a_key_that_could_be_guessed_from_a_digest_gets_stars(key):
    assert replacement(key) == b"*" * len(key)
