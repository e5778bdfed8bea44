"""Files as people save, paste and pack them give the findings of the plain file, on the same lines."""

import bz2
import gzip
import html
import io
import lzma
import random
import re
import subprocess
import sys
import tarfile

import pytest

import hadoctor
from hadoctor.collect.inputs.saved_facts import dump_facts
from hadoctor.collect.inputs.snapshot import NodeSnapshot, NodeText
from hadoctor.engine.fix import fix, make_checker
from hadoctor.engine.registry import select_rules
from hadoctor.finding import Applicability
from hadoctor.target import DEFAULT_TARGETS
from tests.generated import rounds
from tests.test_wild import framed

TEXTS = {
    "conf": framed(quorum="    two_nodes: 1"),
    "crm": "node a\nnode b\nprimitive web Dummy \\\n    meta target-role=Stoped\n"
    'property stonith-enabled="false"\n',
    "cib": """\
<?xml version="1.0" encoding="UTF-8"?>
<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/><nodes/>
    <resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"></primitive></resources>
    <constraints/>
  </configuration>
</cib>
""",
}


def each(form):
    return lambda text: "".join(
        form.format(n=n, line=line) for n, line in enumerate(text.splitlines(), 1)
    ).encode()


def around(before, after=""):
    return lambda text: (before + text + after).encode()


# How it is made, a word of the finding, the lines added above, and whether --fix restores it.
FORMS = {
    "utf-16": (lambda text: text.encode("utf-16"), "UTF-16", 0, True),
    "utf-16-be": (lambda text: text.encode("utf-16-be"), "UTF-16", 0, True),
    "utf-32": (lambda text: text.encode("utf-32"), "UTF-32", 0, True),
    "cr": (each("{line}\r"), "CR", 0, True),
    "separators": (each("{line}\u2028"), "separators", 0, True),
    "colours": (each("\x1b[32m{line}\x1b[0m\n"), "colour", 0, True),
    "cat -n": (each("{n:6}\t{line}\n"), "line number", 0, True),
    "bat": (each("{n:4}   \u2502 {line}\n"), "line number", 0, True),
    "cat -A": (each("{line}$\n"), "cat -A", 0, True),
    "more": (lambda t: t.replace("\n", "\n--More--(40%)", 1).encode(), "pager", 0, True),
    "prompt": (around("root@n1:~# cat file\n", "root@n1:~# "), "prompt", 1, True),
    "suse": (around("n1:~ # cat file\n"), "prompt", 1, True),
    "grep": (each("{n}:{line}\n"), "grep", 0, False),
    "diff": (each("+{line}\n"), "diff", 0, False),
    "mail": (each("> > {line}\n"), "mail", 0, False),
    "reply": (lambda t: b"You wrote:\n" + each("> {line}\n")(t) + b"Why?\n", "mail", 1, False),
    "foreign reply": (
        lambda t: b"Am Montag schrieben Sie:\n" + each("> {line}\n")(t) + b"Danke\n",
        "mail",
        1,
        False,
    ),
    "answer below": (lambda t: each("> {line}\n")(t) + b"\nWhy?\n", "mail", 0, False),
    "pdsh": (each("web-1: {line}\n"), "host name", 0, False),
    "pdsh, two hosts": (
        lambda t: each("n1: {line}\n")(t) + each("n2: {line}\n")(t),
        "hosts",
        0,
        False,
    ),
    "fence": (around("Ours:\n```text\n", "```\nAny idea?\n"), "fence", 2, False),
    "html": (lambda t: f"<pre>{html.escape(t)}</pre>".encode(), "HTML", 0, False),
}
ACCEPTED = {("crm", "cr"), ("cib", "cr"), ("cib", "utf-16"), ("cib", "utf-16-be")}


def said(data, name="<text>", above=0):
    report = hadoctor.check(text=data, name=name)
    assert not report.broken
    assert not report.unreadable
    return {(one.code, one.finding.at.line - above, one.finding.message) for one in report.findings}


def fixed(data, name="<text>"):
    return fix(
        data, make_checker(name, select_rules((), ()), DEFAULT_TARGETS), frozenset(Applicability)
    ).data


@pytest.mark.sweep
@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("kind", TEXTS)
def test_one_finding_names_the_cause(kind, form):
    make, word, above, restored = FORMS[form]
    plain, data = TEXTS[kind].encode(), make(TEXTS[kind])
    expected, found = said(plain), said(data, above=above)
    assert expected
    assert expected <= found
    accepted = (kind, form) in ACCEPTED
    assert [word in message for *_, message in found - expected] == [True] * (not accepted)
    if restored and not accepted:
        assert fixed(data) in (fixed(plain), fixed(plain).partition(b"?>\n")[2])
    else:
        assert fixed(data) == data


@pytest.mark.parametrize(
    ("old", "new", "word"),
    [
        (" ", "\u00a0", "no-break"),
        ("-", "\u2013", "dash"),
        ("web", "w\u200beb", "zero-width"),
        ("node a", "\ufeffnode a", "byte order"),
    ],
)
def test_look_alikes_in_crm_text(old, new, word):
    plain = TEXTS["crm"]
    data = plain.replace(old, new).encode()
    assert [word in message for *_, message in said(data) - said(plain)] == [True]
    assert fixed(data) == fixed(plain.encode())


@pytest.mark.parametrize(
    ("kind", "old", "new", "word"),
    [
        ("conf", "    ", "\u00a0" * 4, "no-break"),
        ("conf", " ", "\u00a0", "no-break"),
        ("conf", "    ", "\u2003" * 4, "space"),
        ("conf", "st", "\ufb06", "ligature"),
        ("crm", "st", "\ufb06", "ligature"),
        ("cib", '="(.*?)"', "=\u201c\\1\u201d", "quote"),
        ("cib", '="(.*?)"', '="\\1\u2033', "quote"),
        ("cib", "-", "\u2013", "dash"),
    ],
)
def test_typeset_text(kind, old, new, word):
    plain = TEXTS[kind]
    data = re.sub(old, new, plain).encode()
    assert [word in message for *_, message in said(data) ^ said(plain)] == [True]
    assert fixed(data) == fixed(plain.encode())


@pytest.mark.parametrize(
    "text",
    [
        "node a\nprimitive db Dummy\nlocation never db \u00adinf: a\nproperty stonith\u00adenabled=false\n",
        "node a\nprimi\u00adtive db Dummy\n",
        "node\u00a0a\nprimitive db Dummy params password=a\u2013b\n",
        "totem {$\n    version: 2$\n    # mM-CM-<nchen$\n}$\n",
    ],
)
def test_what_is_only_a_guess_is_not_written(text):
    assert fixed(text.encode()) == text.encode()
    assert len({one for one in said(text) if one[0] in ("PCM001", "COR019")}) == 1


def test_values_and_comments_keep_their_characters():
    value = "a \u2013 it\u2019s"
    crm = f"# {value}\nnode a\nprimitive db Dummy description=\u201c{value}\u201d\n"
    cib = TEXTS["cib"].replace(
        "<primitive", f"<!-- {value} --><primitive description=\u201c{value}\u201d"
    )
    for text in (crm, cib):
        assert f'"{value}"' in fixed(text.encode()).decode()
        assert fixed(text.encode()).decode().count(value) == 2


def test_a_command_in_a_comment_of_a_cib_stays():
    data = TEXTS["cib"].replace("<nodes/>", "<nodes/><!--\n$ cibadmin -Q\n-->").encode()
    assert b"$ cibadmin -Q" in fixed(data)
    assert {one[0] for one in said(data)} == {one[0] for one in said(TEXTS["cib"])}


def test_saved_facts_between_messages_of_ssh():
    saved = dump_facts(
        NodeSnapshot("n1", 0, {"corosync.conf": NodeText("c", TEXTS["conf"].encode())}, {})
    )
    around = f"Warning: Permanently added 'n1' to the list.\n{saved}\nConnection to n1 closed.\n"
    assert said(around) == said(saved) != set()


def test_what_corosync_accepts_is_not_blamed():
    assert said(TEXTS["conf"] + "# \x1b[31mred\n") == said(TEXTS["conf"])


@pytest.mark.parametrize("module", [gzip, bz2, lzma])
@pytest.mark.parametrize("kind", TEXTS)
def test_compressed(kind, module):
    data = module.compress(TEXTS[kind].encode())
    assert said(data) == said(TEXTS[kind])
    assert fixed(data) == data


def archive(folder):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:bz2") as tar:
        for name, text in {
            "version.txt": "1",
            "cib.xml": TEXTS["cib"],
            "corosync.conf": TEXTS["conf"],
        }.items():
            info = tarfile.TarInfo(folder + name)
            info.size = len(text)
            tar.addfile(info, io.BytesIO(text.encode()))
    return data.getvalue()


def test_backup_and_bundle():
    assert said(archive("")) >= said(TEXTS["conf"]) | said(TEXTS["cib"])
    assert "hadoctor diagnose" in hadoctor.check(text=archive("report/n1/")).inputs[0].error


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.crm.j2", "primitive vip IPaddr2 params ip={{ vip }}\n"),
        ("<text>", 'primitive vip IPaddr2 params ip="<%= @vip %>"\n'),
        ("corosync.conf.j2", framed("    token: {{ token }}")),
        ("corosync.conf", framed("{% if slow %}\n    token: 9000\n{% endif %}")),
        ("cib.xml.j2", TEXTS["cib"].replace("web", "{{ name }}")),
    ],
    ids=range(5),
)
def test_template(name, text):
    assert sum("not filled in" in message for *_, message in said(text, name)) == (name == "<text>")
    assert fixed(text.encode(), name) == text.encode()


@pytest.mark.real
def test_fix_leaves_packed_files_alone(tmp_path):
    files = {"a.gz": gzip.compress(TEXTS["conf"].encode("utf-16")), "b.tar.bz2": archive("")}
    for name, data in files.items():
        (tmp_path / name).write_bytes(data)
    command = [sys.executable, "-m", "hadoctor", "check", "--fix", "--unsafe-fixes"]
    assert subprocess.run([*command, *tmp_path.iterdir()], capture_output=True).returncode == 1
    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == files


def test_damaged_forms_get_an_answer():
    dice = random.Random(20)
    for _ in range(rounds(75)):
        data = bytearray(dice.choice(list(FORMS.values()))[0](dice.choice(list(TEXTS.values()))))
        at = dice.randrange(len(data))
        data[at : at + dice.choice((0, 1, 9, 999))] = dice.randbytes(dice.randrange(3))
        assert not hadoctor.check(text=bytes(data)).broken


@pytest.mark.real
@pytest.mark.parametrize("option", ["--diff", "--format=json", "--full"])
def test_restoring_reveals_no_password(option):
    text = "primitive f stonith:fence_ipmilan params password=sesame\n".encode("utf-16")
    command = [sys.executable, "-m", "hadoctor", "check", option, "-"]
    output = subprocess.run(command, input=text, capture_output=True).stdout
    assert b"UTF-16" in output
    assert b"sesame" not in output.replace(b"\\x00", b"")
