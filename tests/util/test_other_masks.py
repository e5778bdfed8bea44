"""The code that masks one kind of output: changed files, diffs, facts, simulations and descriptions."""

from typing import NamedTuple

import pytest

from hadoctor.collect.inputs.snapshot_secrets import configuration_masks, without_passwords
from hadoctor.collect.probe.tasks.changed_files import diff_with_copy, is_public
from hadoctor.collect.probe.tasks.redaction import redact_line
from hadoctor.collect.probe.world import FileStat
from hadoctor.collect.remote.agent.simulations import SandboxResult, Secrets
from hadoctor.engine.diff import masked_diff
from hadoctor.facts import Unknown
from hadoctor.generate.toml_text import without_secrets
from hadoctor.util.toml import tomllib

PUBLIC = FileStat("file", 0o644, "root", "root", 100, 0.0, 0.0)
PRIVATE = PUBLIC._replace(mode=0o660)


@pytest.mark.parametrize(
    "word", "pass pwd pw secret key psk cred auth user login bearer community salt token".split()
)
def test_the_rest_of_a_line_after_a_suspect_word(word):
    assert redact_line(f"db_{word.upper()}_1 = a b") == f"db_{word.upper()}_1 = ***"


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ('"pw": a', '"pw": ***'),
        ("pw(a)", "pw(***"),
        ("<pw>a", "<pw>***"),
        ("pwm a", "pwm a"),
        ("token: 3000", "token: 3000"),
        ("token: 3000a", "token: ***"),
        ("a -p b -Pc -a d -w e -x f", "a -p *** -P*** -a *** -w *** -x f"),
        ("a -p 'b c' d", "a -p ***"),
        ('a -p "b c" d', "a -p ***"),
        ("a -v b c -n passwd", "a -v *** -n passwd"),
        ("a --value=b -n secret", "a --value=*** -n secret"),
        ("a -v b -n port", "a -v b -n port"),
        ("a -u me:b -U me%c -u me", "a -u me:*** -U me%*** -u me"),
        ("me:a@db me/b@db me@db", "me:***@db me/***@db me@db"),
        ("db:5432:shop:me:a", "db:5432:shop:me:***"),
        ("db:*:shop:me:a", "db:*:shop:me:***"),
        ("db:port:shop:me:a", "db:port:shop:me:a"),
        ("$6$abcdefgh {SSHA}abcdefgh $6$abcdefg", "$6$*** {SSHA}*** $6$abcdefg"),
        ("a" * 19 + "1", "***"),
        ("a" * 18 + "1", "a" * 18 + "1"),
        ("a" * 20, "a" * 20),
        ("." * 101, "." * 100),
        ("-v " + "." * 280 + " passwd", "-v *** passwd"),
    ],
)
def test_a_line_of_an_unknown_format(line, expected):
    assert redact_line(line) == expected


@pytest.mark.parametrize(
    "name",
    "authKEY secrets passwd shadow creds token private ssh/a ssl/a pki/a a.pem a.crt a.p12 a.pw".split(),
)
def test_a_file_whose_name_suggests_a_key(name):
    assert not is_public(f"/etc/{name}", PUBLIC)


@pytest.mark.parametrize(
    ("name", "state", "expected"),
    [
        ("a.pwm", PUBLIC, True),
        ("a", PRIVATE, False),
        ("a", PRIVATE._replace(mode=0o773), False),
        ("a", PUBLIC._replace(kind="link"), False),
        ("a", Unknown("gone"), False),
        ("corosync/corosync.conf", PRIVATE, True),
        ("corosync/corosync.conf.d", PRIVATE, False),
        ("ufw/a", PRIVATE, True),
        ("firewalld/a", PRIVATE, True),
        ("nftables.conf", PRIVATE, True),
        ("sysconfig/ip6tables", PRIVATE, True),
        ("sysconfig/a", PRIVATE, False),
    ],
)
def test_which_files_may_be_shown(name, state, expected):
    assert is_public(f"/etc/{name}", state) is expected


class Files(NamedTuple):
    """The part of a `World` that has files, by their paths."""

    texts: dict
    states: dict

    def stat(self, path):
        return self.states.get(path, PUBLIC)

    def real(self, path):
        return path

    def read(self, path, size):
        return self.texts[path].encode()[:size]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("a  b\n\n# c", ["a b"]),
        ("pasword=a", ["pasword=*"]),
        ("psk:\na\nb", ["psk:", "***", "b"]),
        ("psk:\n\n# a\nb\nc", ["psk:", "***", "c"]),
        (" psk:\n  a\n  b\n  c\n d\n  e", ["psk:", "***", "***", "***", "d", "e"]),
        ("psk:\n pw:\n  a\n b", ["psk:", "***", "***", "***"]),
        ("port:\n a", ["port:", "a"]),
        ("." * 200 + " psk:\na", ["." * 100, "***"]),
        ("<psk>\na\n</psk>\nb", ["<psk>", "***", "</psk>", "b"]),
        ("a\n-----BEGIN A", []),
        ("a\n\0", []),
    ],
)
def test_the_lines_of_a_changed_file(text, expected):
    world = Files({"/etc/a": text, "/etc/a.old": ""}, {})
    assert diff_with_copy(world, "/etc/a", "/etc/a.old") == tuple(f"+ {line}" for line in expected)


@pytest.mark.parametrize(
    ("copy", "text", "states", "is_shown"),
    [
        pytest.param("/etc/b", "x", {}, True, id="public, in the same folder"),
        pytest.param("/etc/b", "x", {"/etc/a": PRIVATE}, False, id="the file is private"),
        pytest.param("/etc/b", "x", {"/etc/b": PRIVATE}, False, id="the copy is private"),
        pytest.param("/etc/b", "x", {"/etc/b": Unknown("gone")}, False, id="the copy is gone"),
        pytest.param("/etc/d/b", "x", {}, False, id="in another folder"),
        pytest.param("/b", "x\na", {"/b": PRIVATE}, True, id="half of the lines are equal"),
        pytest.param("/b", "x\ny\na", {}, False, id="a third of the lines are equal"),
        pytest.param("/b", "x\na", {"/b": PUBLIC._replace(owner="me")}, False, id="another owner"),
        pytest.param("/b", "x\na", {"/b": PUBLIC._replace(kind="link")}, False, id="a link"),
    ],
)
def test_which_copies_are_shown(copy, text, states, is_shown):
    world = Files({"/etc/a": "a", copy: text}, states)
    assert ("- x" in diff_with_copy(world, "/etc/a", copy)) is is_shown


def test_a_file_that_is_replaced_by_a_private_one_while_it_is_read():
    class Replaced(Files):
        def read(self, path, size):
            self.states["/etc/a"] = PRIVATE
            return super().read(path, size)

    assert diff_with_copy(Replaced({"/etc/a": "a", "/etc/b": "x"}, {}), "/etc/a", "/etc/b") == ()


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param(b"pwd=Hy3L a", b"pwd=Hy3L b", ["-pwd=**** a", "+pwd=**** b"], id="in both"),
        pytest.param(b"xwd=Hy3L", b"pwd=Hy3L", ["-xwd=****", "+pwd=****"], id="name restored"),
        pytest.param(b"pwd=Hy3L", b"xwd=Hy3L", ["-pwd=****", "+xwd=****"], id="name lost"),
        pytest.param(b"p\0w\0d\0=\0a\0", b"b", ["-pwd=*", "+b"], id="UTF-16"),
        pytest.param(b"\x1b[1mpwd\x1b(B\x1b[m=a", b"b", ["-pwd=*", "+b"], id="colours"),
        pytest.param(b"\x1b[1ma", b"a", ["-\x1b[1ma", "+a"], id="colours without a secret"),
        pytest.param(
            b"pcs a\ntool -p c", b"pcs a\nother -p c", ["-tool -p *", "+other -p *"], id="arguments"
        ),
    ],
)
def test_a_diff(before, after, expected):
    assert masked_diff(before + b"\n", after + b"\n", "a", "b")[3:] == expected


class Fact(NamedTuple):
    name: str
    reason: str
    more: object


def test_the_messages_within_facts():
    def facts(password, argument):
        message = f"no {password}"
        inner = Fact("Hy3L", password, (message, 1, None))
        return {"a": Fact(message, f"tool -p {argument}", [inner])}

    masks = configuration_masks([b"params passwd=Hy3L"])
    assert without_passwords(facts("Hy3L", "abc"), masks) == facts("****", "***")


def test_the_password_of_a_url_is_known():
    masks = configuration_masks([b"params ip=1", b"params uri=a://me:Hy3L@b"])
    assert masks.messages(b"no Hy3L") == b"no ****"


def test_stars_do_not_show_that_a_password_is_a_word_of_the_logs():
    masks = configuration_masks([b"params passwd=quorum secret=Hy3L"])
    assert masks.messages(b"quorum Hy3L") == b"quorum ****"


def cib(first, second):
    resources = "".join(
        f'<primitive id="{name}"><instance_attributes><nvpair name="passwd" value="{value}" />'
        '<nvpair name="login" value="me" /></instance_attributes></primitive>'
        for name, value in (("a", first), ("b", second))
    )
    return f"<cib><configuration><resources>{resources}</resources></configuration></cib>".encode()


def test_a_simulation_gets_the_real_value_unless_it_was_changed():
    secrets = Secrets(cib("Hy3L", "Mn5R"))
    assert secrets.unmask(cib("****", "****")) == cib("Hy3L", "Mn5R")
    assert secrets.unmask(cib("****", "new")) == cib("Hy3L", "new")


def test_the_result_of_a_simulation():
    def result(first, second):
        graph = f'<graph><attributes passwd="{first}" login="me" /></graph>'.encode()
        written = {"cib": cib(first, second), "graph": graph}
        return SandboxResult(1, cib(first, second), f"no {second}".encode(), written)

    masked = Secrets(cib("Hy3L", "Mn5R")).mask_result(result("Hy3L", "Mn5R"))
    assert masked == result("****", "****")


def test_a_description_of_a_cluster():
    text = '[[resource]]\nname = "db"\nparameters = { login = "me", passwd = "%s" }\n'
    assert tomllib.loads(without_secrets(text % "Hy3L")) == tomllib.loads(text % "")
