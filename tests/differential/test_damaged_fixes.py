"""Safe fixes of damaged and pasted text, with the real corosync and the real crm shell.

If the program read the damaged text, it reads the same after the fixes. If only the fixes make it
readable, the program reads what was there before the damage.
"""

import random
import re

import pytest

from hadoctor.engine.fix import fix
from hadoctor.finding import Applicability
from tests.daemon import available
from tests.daemon.fixtures import HOSTS
from tests.daemon.pool import Pool
from tests.examples import check
from tests.generated import rounds
from tests.shell.fixtures import shell

__all__ = ["shell"]

EXAMPLES = rounds(30)
CONF = """\
totem {
    version: 2
    cluster_name: head-office
    transport: udp
    token: 5000
    interface {
        bindnetaddr: 10.0.0.0
        mcastaddr: 239.1.2.3
        mcastport: 5415
        ttl: 2
    }
}
nodelist {
    node {
        name: web-1
        nodeid: 1
        ring0_addr: 10.0.0.1
    }
}
quorum {
    provider: corosync_votequorum
}
"""
CRM = """\
node 1: web-1
node 2: web-2
primitive first-db Dummy \\
    params state="/run/a state" \\
    meta target-role=Stopped resource-stickiness=-10
location never first-db -inf: web-2
property stonith-enabled=false
"""
LOG = """\
Oct 03 02:41:18 n1 corosync[1544]:   [TOTEM ] A processor failed
Oct 03 02:49:52 n1 corosync[1544]:   [TOTEM ] A new membership was formed
2026-10-03T02:41:18 n1 first
2026-10-03T02:49:52 n1 second
ERROR: one thing
ERROR: another thing
"""
DAMAGE = [
    *(("-", one) for one in "\u00ad\u2013\u2011\u2212"),
    *((" ", one) for one in "\u00a0\u2003"),
    *((": ", one) for one in (" = ", " ", ":\u00a0")),
    ("fi", "\ufb01"),
    ("(?<=[a-z])(?=t)", "\u00ad"),
    ("(?<=[a-z])(?=t)", "\u200b"),
    ('"(.*)"', "\u201c\\1\u201d"),
    (": (.+)", ': "\\1"'),
    (": (.+)", ": \u201c\\1\u201d"),
    ("(?<=.)$", " # as agreed"),
    ("(?<=.)$", ";"),
    ("^", "\u00a0"),
]


def damaged(text):
    """Each kind of damage in the whole text, and in each single line."""
    lines = text.splitlines(keepends=True)
    for old, new in DAMAGE:
        yield "".join(re.sub(old, new, line[:-1]) + "\n" for line in lines)
        for at, line in enumerate(lines):
            yield "".join((*lines[:at], re.sub(old, new, line[:-1]), "\n", *lines[at + 1 :]))


def fixed(text, name):
    safe = frozenset({Applicability.SAFE})
    return fix(text.encode(), lambda data: check(data, name=name), safe).data


def changed(text, name):
    """Some damaged texts that safe fixes change, before and after."""
    texts = sorted(set(damaged(text)) - {text})
    random.Random(1).shuffle(texts)
    pairs = ((one.encode(), fixed(one, name)) for one in texts)
    found = (pair for pair in pairs if pair[0] != pair[1])
    return [pair for _, pair in zip(range(EXAMPLES), found, strict=False)]


@pytest.mark.real
def test_corosync_reads_what_was_meant():
    available.require()
    pairs = changed(CONF, "corosync.conf")
    texts = list({CONF.encode(), *(text for pair in pairs for text in pair)})
    with Pool(hosts=HOSTS) as pool:
        answers = pool.start_many([(text, ("10.0.0.1",)) for text in texts], effective=True)
    read = {text: one.cmap for text, one in zip(texts, answers, strict=True) if one.started}
    # corosync accepts a comment after a name as a part of it, so no safe fix may remove that one.
    repaired = {new for _, new in pairs if new in read and not re.search(rb"name: .* #", new)}
    loaded = [(old, new) for old, new in pairs if old in read or new in repaired]
    meant = read[CONF.encode()]
    assert [old for old, new in loaded if read.get(new) != read.get(old, meant)] == []
    assert len(loaded) > 20


@pytest.mark.real
def test_the_shell_reads_what_was_meant(shell):
    pairs, meant = changed(CRM, "a.crm"), shell.load(CRM.encode()).cib
    assert meant
    assert [
        old for old, new in pairs if shell.load(new).cib != (shell.load(old).cib or meant)
    ] == []
    assert len(pairs) > 20


def test_pasted_lines_stay():
    lines = CONF.splitlines(keepends=True)
    for at in (0, 2, 15, len(lines)):
        assert LOG.encode() in fixed("".join((*lines[:at], LOG, *lines[at:])), "corosync.conf")


def test_two_nodes_without_the_braces_between_them_stay():
    text = CONF.replace("10.0.0.1\n", "10.0.0.1\nname: web-2\nnodeid: 2\nring0_addr: 10.0.0.2\n")
    assert text.partition("nodelist")[2].encode() in fixed(text, "corosync.conf")


def test_a_line_with_another_comment_sign_does_not_become_a_setting():
    text = CONF.replace("    token", "    ! token")
    assert fixed(text, "corosync.conf") == text.encode()


def test_no_line_is_removed_because_another_cannot_be_read():
    text = CONF.replace("transport: udp", "transport is udp")
    assert fixed(text, "corosync.conf") == text.encode()
