"""Hostile input always gets an answer without a traceback, in time and memory that grow linearly.
Each text has a few hundred kilobytes, so quadratic algorithms would not finish in time."""

from __future__ import annotations

import resource
import subprocess
import sys
import time
from pathlib import Path

import pytest

from hadoctor.model.public import parts_of

N = 20_000
TEXTS = {
    "braces": b"totem {\n" + b"{" * 40 * N,
    "open": b"totem {\n" + b"{\n" * N,
    "deep": b"a {\n" * N + b"}\n" * N,
    "close": b"totem {\n}\n" + b"}\n" * N,
    "comments": b"totem {\n" + b"token: x # y\n" * N + b"}\n",
    "long": b"totem {\nx: " + b"a" * 40 * N + b"\n}\n",
    "interfaces": b"totem {\n" + b'interface {\nlinknumber: 1\nfoo: "b\xa0"\n}\n' * N + b"}\n",
    "nodes": b"nodelist {\n"
    + b"node {\nring0_addr: 10.0.0.1\nnodeid: 1\nname: a\n}\n" * N
    + b"}\n",
    "subsystems": b"logging {\n" + b"logger_subsys {\nsubsys: X\ndebug: maybe\n}\n" * N + b"}\n",
    "unknown": b"totem {\n" + b"tokn: 1\n" * N + b"}\n",
    "junk": b"x y z\n" * N,
    "nul": b"\0" * 40 * N,
    "pasted": b"node { name: a  ring0_addr: 10.0.0.1 }\n" * N,
    "template": b"ring0_addr: {{ ip }}\n" * N,
    "odd": b"totem {\n" + "tökén: “5”\n".encode() * N + b"}\n",
    "members": b"totem {\ninterface {\n" + b"member {\nmemberaddr: 10.0.0.1\n}\n" * N + b"}\n}\n",
    "keys": b"totem {\n" + b"".join(b"k%d: 1\n" % n for n in range(N)) + b"}\n",
}


def limited() -> None:
    """A gigabyte is thousands of times the size of the input, and minutes are just as generous."""
    resource.setrlimit(resource.RLIMIT_AS, (1 << 30, 1 << 30))
    resource.setrlimit(resource.RLIMIT_CPU, (60, 60))


@pytest.mark.real
@pytest.mark.parametrize("name", TEXTS)
@pytest.mark.parametrize("target", ["3.1", "2.4"])
def test_an_answer(name: str, target: str, tmp_path: Path) -> None:
    file = tmp_path / "corosync.conf"
    file.write_bytes(TEXTS[name])
    command = [sys.executable, "-m", "hadoctor", "check", "--target", f"corosync={target}"]
    done = subprocess.run([*command, str(file)], capture_output=True, preexec_fn=limited)
    assert done.returncode == 1, done.stderr[-2000:]
    assert b"Traceback" not in done.stderr
    assert f"target: corosync {target}".encode() in done.stdout


@pytest.mark.parametrize(
    ("name", "start", "unit"),
    [
        *(
            ("a.crm", b"primitive a b params x=", unit)
            for unit in (b"{", b"{%", b"<%", b"a ", b"\n")
        ),
        ("a.crm", b"primitive a b ", b"meta "),
        ("a.crm", b"location ", b"a:"),
        ("a.toml", b"", b"a"),
        ("cib.xml", b'<cib><nvpair name="options" value="', b" "),
    ],
)
def test_public_parts_are_found_in_linear_time(name, start, unit):
    def seconds(count):
        began = time.process_time()
        parts_of(start + unit * count + b"!", name)
        return time.process_time() - began

    assert seconds(N) < 0.1 + 30 * seconds(N // 10)
