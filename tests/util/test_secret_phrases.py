"""A quoted line loses the secret after a word such as "password", but keeps the causes that mention one."""

from xml.etree import ElementTree

import pytest

from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.events import masked_matches
from hadoctor.util.masks import Masks
from hadoctor.util.secrets import mask_line, mask_named_secrets
from tests.patience import ends
from tests.util.marked import masked, plain, table

LINES = {
    "after a blank": "failed for user admin with password «horse»",
    "after a colon": "cannot parse line 4: db_password: «horse»",
    "after a sign with blanks": "bad line: secret = «a b»",
    "after a sign": "login password=«a b c»",
    "after a verb": "the password is «horse»",
    "after its owner": "the password of root was «horse»",
    "after a change": "password changed to «horse»",
    "a word that begins like an ordinary one": "password «failed1»",
    "a token": "rejected api_token: «horse»",
    "an ambiguous word before a secret": "invalid token «Zq7Xw9Kv» here",
    "digits in a sentence": "password «123456» was rejected",
    "punctuation in a sentence": "with password «p@ss!x» for root",
    "quotes in a sentence": "bad secret: «'correct horse'» was rejected",
    "later in a sentence": "bad secret value «Zq7Xw9Kv» given",
    "a tag": "sent <password>«a b»</password><user>me</user>",
    "a name in brackets": "Array ( [password] => «horse» )",
    "a list for pcs": '["pcs", "host", "auth", "-p", "«a b»", "n1"]',
    "an escaped list": r'"ran [\"pcs\", \"host\", \"auth\", \"-p\", \"«abc»\", \"n1\"]"',
    "a list on several lines": '[\n "pcs",\n "host",\n "auth",\n "-p",\n "«abc»"\n]',
    "a list without quotes": "[pcs, host, auth, -p, «abc», n1]",
    "quoted words": "'crm_attribute' '-n' 'passwd' '-v' '«abc»'",
    "a long option in a tuple": "(u'pcs', u'--password', u'«abc»', u'n1')",
    "a typographic dash": "pcs host auth n1 \u2013p «abc» n2",
    "a cookie": "erlang_cookie=«ABC»",
    "in parentheses": "start of db: error (password=«a) b») | call=5",
    "in brackets": "stderr [ bad password=«a b» ]",
    "in quotes": ">>> 'requirepass «a b»' wrong number of arguments",
    "in quotes that are not closed": ">>> 'masterauth «\"abc»",
    "before the reason": "cannot open secret «db.txt»: Permission denied",
    "in JSON": '{"password": "«a b»", "user": "me"}',
    "in a command of the cluster": "pcs stonith update f password=«abc» ip=bmc",
    "after a command of the cluster": "crm resource cleanup; password=«a b»",
    "in SQL": "CREATE USER r IDENTIFIED BY '«a b»' failed",
    "in HAProxy": "parsing: stats auth admin:«abc» failed",
    "a misspelt setting": "unknown variable 'wsrep_sst_auht=«sst:abc»'",
    "a signed URL": "GET https://a.example/b?sv=1&sig=«abc%3D»&se=2 failed",
    "a list of words": "Command '['ipmitool', '-U', '«a»', '-P', '«abc»']' returned 1",
    "a quoted program": '"${TOOL}" -p «abc»',
    "sshpass": "sshpass -p «abc» pcs status",
}
CAUSES = [
    "[ ERROR: Failed to get token: Connection timed out ]",
    "cannot get token: AADSTS7000222: keys are expired",
    "cannot read secret: /run/secrets/db",
    "failed to get credentials: Unauthorized",
    'FATAL:  password authentication failed for user "app"',
    "Access denied for user 'x'@'localhost' (using password: YES)",
    "fe_sendauth: no password supplied",
    "sudo: a password is required",
    "Failed password for root from 192.0.2.1 port 22",
    "Failed: You have to enter password, password script or identity file",
    "Using a password on the command line interface can be insecure.",
    "wrong password: access denied",
    "cannot open /etc/passwd: Too many open files",
    "required parameter 'password' has no value",
    "Result of start operation for db-secret on n1: error",
    "Token has not been received in 2250 ms",
    "A processor failed, forming new configuration: token timed out (3000ms)",
    "unknown variable 'innodb_buffer=128m'",
    'avc: denied { read } for comm="httpd" name="passwd" tcontext=u:r:passwd_file_t:s0 permissive=1',
    "avc: denied { read } for comm=httpd name=passwd dev=dm-0 permissive=1",
    "sha256sum -c SHA256SUMS",
]


@table(LINES)
def test_the_rest_of_a_line(text):
    assert mask_line(plain(text).decode()) == masked(text).decode()


@table(LINES)
def test_a_line_that_leaves_a_node(text):
    assert Masks(()).line(plain(text).decode()) == masked(text).decode()
    shown = zip(Masks(()).messages(plain(text)), masked(text), strict=True)
    assert all(actual == wanted for actual, wanted in shown if wanted == ord("*"))


@pytest.mark.parametrize("line", CAUSES)
def test_a_cause_stays(line):
    assert mask_line(line) == line


@pytest.mark.parametrize("mode", ["-r--------", "-rw-r--r--", "--w-------", "-rwsr-xr-x"])
def test_the_mode_of_a_file_is_not_an_option(mode):
    line = f"now {mode} root:root"
    assert mask_line(line) == Masks(()).line(line) == line
    for command in (f"tool {mode} -p S3cret", f"tool {mode}=S3cret", f"{line}; tool -p S3cret"):
        assert "S3cret" not in mask_line(command)


def test_every_known_message_is_recognised_with_its_masks():
    lost = [
        line
        for kind in message_kinds("history").values()
        for wording in kind.wordings
        for line, _ in wording.samples
        if kind not in [match[0] for match in masked_matches(line, "history")]
    ]
    assert lost == []


def test_a_result_is_recognised_although_its_reason_has_a_password():
    line = "notice: Result of start operation for db on n1: error (bad password abc) | call=5"
    reasons = [values.get("reason") for _, _, values in masked_matches(line, "history")]
    assert "bad password ***" in reasons


@pytest.mark.parametrize("reason", ["password a&amp;b", "with password &quot;a b&quot;"])
def test_an_exit_reason_stays_valid_xml(reason):
    operation = ElementTree.fromstring(
        Masks(()).text(f'<a exit-reason="{reason}" b="1"/>'.encode())
    )
    assert (
        operation.get("exit-reason").partition("password")[2].strip(" *"),
        operation.get("b"),
    ) == (
        "",
        "1",
    )


def test_a_setting_in_a_saved_file():
    assert Masks(()).text(b"secret = a b\nport = 1\n") == b"secret = ***\nport = 1\n"


def test_a_configuration_loses_only_the_word():
    text = 'net { shared-secret "«abc»"; }\nstray password «Zq7Xw9Kv» ip=1\ngroup g secret web'
    assert mask_named_secrets(plain(text)) == masked(text)


@pytest.mark.sweep
@pytest.mark.parametrize(
    "word",
    [
        "password for ",
        "(password ",
        "['a', '-b', ",
        "sshpass -e ",
        "'pass",
        "secret a ",
        '="a -p ',
        "<pwd>",
        "http://a/1a345678 ",
        "<!--",
    ],
)
def test_a_long_line_ends(word):
    with ends():
        assert len(mask_line(word * 3000)) == len(word) * 3000
