"""Which names are those of secrets, and which values are only placeholders."""

import pytest

from hadoctor.util.secret_names import is_secret, is_secret_name, mentions_secret

# Each name of a secret, and the nearest name that is not one.
NAMES = {
    "password_old": "passive_old",
    "passwd_old": "passed_old",
    "passphrase_old": "phrase_old",
    "secret_old": "second_old",
    "credentials": "credit",
    "api_key_old": "api_old",
    "apikey_old": "key_old",
    "access_key_id": "access_id",
    "private_key": "public_key",
    "privatekey": "private",
    "token_key": "token_retransmit",
    "authtoken": "token_warning",
    "snmpcommunity": "community_edition",
    "pass": "bypass",
    "db_pass": "pass_through",
    "db2pass": "compass",
    "pwd": "oldpwd",
    "db.pwd": "pwd_length",
    "DB_PASSWORD": "DB_USER",
}
MISSPELT = {
    "pasvord": "pazvort",
    "paswd": "pasd",
    "pasphrse": "pasfrse",
    "secert": "sceert",
    "secrt": "scrt",
    "sekret": "sekrit",
    "escret": "escrte",
    "toekn": "taken",
    "tokenn": "tokens",
    "passxd": "passed",
    "xtokn_tken": "tken_xx",
    "comunty": "comnty",
    "apiky": "apky",
    "api_ky": "api_x_ky",
    "api-ky": "api-x-ky",
    "api.ky": "api.x.ky",
    "my_api_ky": "my_apx_ky",
    "apitkn": "aptkn",
    "acesskay": "aceskay",
    "tstpas": "tstps",
    "xxassword": "xxxxsword",
    "pasxsworxd": "paxsxsworxd",
    "apsswrod": "apswsrod",
    "db_paswd": "paswd_db",
    "monpasword": "monpassive",
    "monpaswrd": "keyword",
    "monbassword": "monword",
    "dbpaswd": "bypassed",
    "clientsecert": "insert",
    "authtokn": "broken",
    "authtokne": "fastopen",
    "snmpcomunity": "opportunity",
}


@pytest.mark.parametrize(("secret", "other"), [*NAMES.items(), *MISSPELT.items()])
def test_the_name_of_a_secret_and_the_nearest_other(secret, other):
    assert is_secret_name(secret.encode())
    assert not is_secret_name(other.encode())
    assert mentions_secret(f"a {secret}=b".encode())


@pytest.mark.parametrize(
    "ending", ["script", "file", "path", "dir", "url", "method", "profile", "use_empty"]
)
def test_a_name_that_says_where_a_secret_is(ending):
    assert not is_secret_name(f"password_{ending}".encode())
    assert not is_secret_name(f"password-{ending}".encode())
    assert not mentions_secret(f"password_{ending}".encode())
    assert is_secret_name(f"password_{ending}_key".encode())
    assert is_secret_name(f"{ending}_password".encode())


def test_the_end_of_a_long_name_counts():
    assert is_secret_name(b"x" * 500 + b"_password")
    assert is_secret_name(b"password" + b"x" * 92)
    assert not is_secret_name(b"password" + b"x" * 93)


@pytest.mark.parametrize(
    ("placeholder", "secret"),
    [
        ("", " "),
        ("*", "*a"),
        ("******", "a*****"),
        ("/etc/password", "a/b"),
        ("$PASSWORD", "a$b"),
        ("<password>", "a<b>"),
        ("{{ a\n }}", "a{b}"),
        ("%PASSWORD%", "a%"),
        ("@PASSWORD@", "a@"),
        ("lrm://", "lrm:/"),
    ],
)
def test_a_placeholder_is_not_a_secret(placeholder, secret):
    assert not is_secret("password", placeholder)
    assert is_secret("password", secret)
    assert not is_secret("login", secret)


@pytest.mark.parametrize("word", ["tokenabc", "communityabc", "db_passabc", "PASSWDabc", "pwd"])
def test_a_text_mentions_a_name_that_is_joined_to_its_value(word):
    assert mentions_secret(f"a {word} b".encode())


@pytest.mark.parametrize("text", [b"", b"pw", b"params ip=10.0.0.1 login=admin key=1"])
def test_a_text_mentions_no_secret(text):
    assert not mentions_secret(text)


@pytest.mark.parametrize("offset", [0, 1, *range(4087, 4099), 8190, 20_000])
def test_a_name_is_found_anywhere_in_a_large_text(offset):
    assert mentions_secret(b" " * offset + b"pwd" + b" " * 5000)
    assert not mentions_secret(b" " * offset + b"oldpwd" + b" " * 5000)
