"""Splitting, input from anywhere, `check` on mixed text, and hostile text."""

import bz2
import io
import json
import random
import shutil
from contextlib import suppress
from pathlib import Path

import pytest

from hadoctor.cli.check import run_check
from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options
from hadoctor.collect.pasted.lines import plain_lines
from hadoctor.diagnosis.input_files import split_into_parts

FOLDER = Path(__file__).parents[3] / "fixtures/pasted"
MAIL = FOLDER / "mail-with-log-and-excerpt/mail.txt"
SESSION = FOLDER / "crm-session-with-messages/session.txt"
ROUNDS = 12
LOG = "Mar 11 01:12:40 oak2 corosync[911]:   [MAIN  ] Completed service synchronization\n"


@pytest.fixture
def run(capsys):
    def ended(command, *paths, **options):
        paths = tuple(map(str, paths))
        given = Options(paths=paths * (command == "check"), no_config=True, **options)
        with pytest.raises(SystemExit) as end:
            run_check(given) if command == "check" else run_diagnose(given, None, paths)
        return end.value.code, *capsys.readouterr()

    return ended


@pytest.mark.parametrize(
    ("prompt", "node"),
    [
        ("[root@oak1 ~]# ", "oak1"),
        ("root@oak1:/etc/pve# ", "oak1"),
        ("oak1:~ # ", "oak1"),
        ("oak1# ", "oak1"),
        ("admin@oak1:~$ sudo ", "oak1"),
        ("\x1b[1;31moak1:~ #\x1b[0m ", "oak1"),
        ("> > [root@oak1 ~]# ", "oak1"),
        ("# ", ""),
        ("$ sudo ", ""),
        ("", ""),
    ],
)
def test_prompts_tell_the_command_and_the_node(prompt, node):
    lines = plain_lines(f"Hello\n{prompt}cat /etc/hosts\n192.0.2.1 oak1\n".encode())
    (found,) = split_into_parts("", lines)
    assert found.part == ("192.0.2.1 oak1\n", node, "cat /etc/hosts", 3)


def test_a_terminal_is_told_how_to_end(run, monkeypatch):
    stdin = io.TextIOWrapper(io.BytesIO(MAIL.read_bytes()))
    stdin.isatty = lambda: True
    monkeypatch.setattr("sys.stdin", stdin)
    code, out, err = run("diagnose", "-")
    assert (code, "RUN036" in out, "paste, then Ctrl-D" in err) == (1, True, True)


def test_compressed_files_and_folders_are_read(run, tmp_path):
    (tmp_path / "mail.bz2").write_bytes(bz2.compress(MAIL.read_bytes()))
    (tmp_path / "notes").write_text("Ask the network team.\n")
    for path in (tmp_path, tmp_path / "mail.bz2"):
        code, out, _ = run("diagnose", path)
        assert (code, "RUN036" in out) == (1, True)
    code, _, err = run("diagnose", tmp_path / "notes")
    assert (code, "pcs status --full" in err, "hadoctor check" in err) == (3, True, False)


def test_json_and_html_say_what_was_recognised_and_what_is_wanted(run):
    report = json.loads(run("diagnose", MAIL, format="json")[1])
    assert {"what": "log lines", "node": "oak2"} in report["recognised"]
    assert report["wanted"][2] == {"command": "corosync-cfgtool -s", "node": None}
    page = run("diagnose", MAIL, format="html")[1]
    assert "Recognised: log lines from oak2" in page
    assert "corosync-quorumtool -s; corosync-cfgtool -s" in page
    assert "on oak2" in page


@pytest.mark.real
@pytest.mark.parametrize("format_", ["human", "json", "html"])
def test_passwords_are_masked(run, format_):
    out = run("diagnose", SESSION, format=format_, verbose=True)[1]
    assert "FEN039" in out
    assert "Tr0mbone" not in out


def test_check_takes_the_configuration_and_changes_nothing(run, tmp_path):
    path, text = tmp_path / "post.txt", f"{LOG}\ntotem {{\n  tokn: 3000\n  ...\n}}\n"
    path.write_text(text)
    _, out, err = run("check", path, format="brief", fix=True, unsafe_fixes=True)
    assert [line.split(":")[1] for line in out.splitlines()] == ["4"]
    assert f"not checked: log lines; run: hadoctor diagnose {path}" in err
    assert path.read_text() == text


def test_a_mistake_in_commands_that_several_nodes_share(run, tmp_path):
    file = tmp_path / "session.txt"
    file.write_text(f"[root@oak1 ~]# pcs resource create vip IPaddr2 ip=192.0.2.300\n{LOG}")
    code, out, _ = run("diagnose", file)
    assert code == 1
    assert out.count("error RES005") == 1
    assert "session.txt:1:" in out


def test_a_file_named_corosync_conf_is_no_excerpt(run, tmp_path):
    path = shutil.copy(
        FOLDER / "conf-without-beginning-and-end/post.txt", tmp_path / "corosync.conf"
    )
    for command in ("check", "diagnose"):
        code, out, _ = run(command, path)
        assert (code, "COR001" in out) == (1, True)


def _damaged(lines, every, chance):
    lines = lines[chance.randrange(len(lines)) // 3 :]
    for _ in range(chance.randint(1, 6)):
        at = chance.randrange(len(lines))
        line, cut = lines[at], chance.randint(0, len(lines[at]))
        lines[at : at + 1] = chance.choice(
            [
                [line[:cut], line[cut:]],
                [b"..."],
                [line.strip()],
                [line, chance.choice(every)],
                [line[:cut] + chance.choice([b"\xff", b"9" * 5000, b"\\", b"\0", b"{", b"\r"])],
            ]
        )
    return b"\n".join(lines)


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(3))
def test_damaged_text_breaks_nothing(seed, tmp_path, capsys):
    chance, path = random.Random(seed), tmp_path / "paste.txt"
    files = sorted(one for one in FOLDER.glob("*/*") if one.name != "expected")
    texts = [one.read_bytes().split(b"\n") for one in files]
    every = [line for text in texts for line in text]
    for _ in range(ROUNDS):
        path.write_bytes(
            b"\n".join(_damaged(text, every, chance) for text in chance.sample(texts, 2))
        )
        with suppress(SystemExit):
            run_check(Options(paths=(str(path),), no_config=True))
        with pytest.raises(SystemExit) as ended:
            run_diagnose(Options(paths=(), no_config=True), None, [str(path)])
        assert ended.value.code in (0, 1, 3), capsys.readouterr().out
        capsys.readouterr()


@pytest.mark.parametrize(
    ("text", "pointed"),
    [
        ('pcs resource update books node_list="n1 n2 n3"', True),
        ("#!/bin/sh\ncrm resource move web \\\n  n2", True),
        ("[root@n1 ~]# pcs node standby n2", True),
        ("[root@n1 ~]# pcs resource status", False),
        ("[root@n1 ~]# pcs resource enable web\nsomething unheard of", False),
    ],
)
def test_commands_alone_are_pointed_to_plan_and_check(run, tmp_path, text, pointed):
    (tmp_path / "paste").write_text(f"{text}\n")
    code, _, said = run("diagnose", tmp_path / "paste")
    assert code == 3
    assert ("hadoctor plan FILE" in said and "hadoctor check FILE" in said) == pointed


@pytest.mark.parametrize(("end", "reported"), [("stonith-ena", False), ("batch-limit=9\n", True)])
def test_properties_that_break_off_do_not_show_their_defaults(run, tmp_path, end, reported):
    (tmp_path / "paste").write_text(
        "root@oak1:~# crm configure show\nnode 1: oak1\nprimitive web Dummy\n"
        f"property cib-bootstrap-options: \\\n\tcluster-infrastructure=corosync \\\n\t{end}"
    )
    assert ("FEN002" in run("diagnose", tmp_path / "paste")[1]) is reported
