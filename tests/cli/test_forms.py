"""Every command gives the same answer for an altered text as for the clean one, or does not pass it."""

import bz2
import gzip
import io
import json
import lzma
import textwrap
import zipfile
from pathlib import Path

import pytest

from hadoctor.collect.bundle.layouts import find_nodes
from hadoctor.collect.bundle.load import load
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.inputs.restore_lines import restored_stream
from hadoctor.collect.logs.files import read_log_files
from hadoctor.collect.pasted.lines import restored_lines
from hadoctor.collect.pasted.split import split
from hadoctor.facts.logs.timestamps import parse_stamp
from tests.patience import ends

FIXTURES = Path(__file__).parents[2] / "fixtures"
SAMPLES = FIXTURES / "forms"
FACTS = FIXTURES / "cut-off"
LOG = """\
Mar 10 04:12:01 elm1 corosync[1402]:   [TOTEM ] A processor failed, forming new configuration.
Mar 10 04:12:05 elm1 corosync[1402]:   [TOTEM ] Failed to receive the leave message. failed: 2
Mar 10 04:12:05 elm1 pacemaker-controld[1431]:  notice: Node elm2 state is now lost
Mar 10 04:12:06 elm1 pacemaker-schedulerd[1430]:  warning: Cluster node elm2 will be fenced: peer is no \
longer part of the cluster
Mar 10 04:12:14 elm1 pacemaker-controld[1431]:  notice: Peer elm2 was terminated (reboot) by elm1 on \
behalf of pacemaker-controld.1431: OK
"""
STATUS = """\
Cluster Summary:
  * Stack: corosync
  * Current DC: yew1 (version 2.1.5-a3f44794f94) - partition with quorum

Node List:
  * Online: [ yew1 yew2 ]

Full List of Resources:
  * copy (ocf:linbit:drbd): Stopped

Failed Resource Actions:
  * copy_start_0 on yew1 'not installed' (5): call=7, status='complete', exitreason='no drbdadm', exec=0ms
  * copy_start_0 on yew2 'not installed' (5): call=7, status='complete', exitreason='no drbdadm', exec=0ms
"""
CRM = """\
node a
node b
primitive web Dummy
property stonith-enabled=false
primitive vip IPaddr2 params cidr_netmask=24 nic=eth0 iflabel=web lvs_support=false ip=192.0.2.300
"""


def each(form):
    return lambda text: "".join(
        form.format(n=n, line=line) + "\n" for n, line in enumerate(text.splitlines(), 1)
    ).encode()


def by_line(change):
    return lambda text: "".join(change(line) + "\n" for line in text.splitlines()).encode()


def folded(width):
    return by_line(lambda line: "\n".join(line[at:][:width] for at in range(0, len(line), width)))


def filled(width):
    return by_line(lambda line: textwrap.fill(line, width, break_long_words=False))


def cut(width, mark):
    return by_line(lambda line: line[: width - len(mark)] + mark if line[width:] else line)


def zipped(text):
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("input", text)
    return data.getvalue()


ENCODED = {
    "gzip": lambda text: gzip.compress(text.encode()),
    "bzip2": lambda text: bz2.compress(text.encode()),
    "xz": lambda text: lzma.compress(text.encode()),
    "zip": zipped,
    "UTF-16": lambda text: text.encode("utf-16"),
    "BOM": lambda text: text.encode("utf-8-sig"),
    "CRLF": each("{line}\r"),
}
PREFIXED = {
    "colours": each("\x1b[32m{line}\x1b[0m"),
    "cat -n": each("{n:6}\t{line}"),
    "less -N": each("{n:7} {line}"),
    "grep -n": each("{n}:{line}"),
    "pdsh": each("elm1: {line}"),
    "mail": each("> > {line}"),
}
WRAPPED = {
    "terminal": folded(80),
    "narrow terminal": folded(64),
    "mail program": filled(72),
    "wrapped and quoted": lambda text: each("> {line}")(filled(72)(text).decode()),
}
CUT = {"pager": cut(80, ">"), "ellipsis": cut(80, "…"), "dots": cut(80, "..."), "cut": cut(80, "")}
FORMS = {**ENCODED, **PREFIXED, **WRAPPED, **CUT, "priority": each("<29>{line}")}
FORMS["no-break spaces"] = by_line(lambda line: line.replace(" ", "\u00a0"))

# The command line, its input, the forms that keep its answer, and those that only must not pass.
INTACT = [*ENCODED, *PREFIXED]
COMMANDS = {
    "check": ("check --no-config input", CRM, INTACT, [*WRAPPED, "pager"]),
    "plan": ("plan --no-config input --against before.crm", CRM, ENCODED, [*PREFIXED, "pager"]),
    "diagnose a status": ("diagnose --no-config input", STATUS, [*INTACT, "terminal"], CUT),
    "diagnose a log": ("diagnose --no-config input", LOG, [*INTACT, *WRAPPED, "priority"], CUT),
    "history": ("history input", LOG, [*INTACT, *WRAPPED, "priority", "no-break spaces"], CUT),
    "why": ("why elm2 input", LOG, [*INTACT, *WRAPPED, "priority"], CUT),
    "compare": (f"diagnose --no-config {FACTS}/n2.json --compare input", None, INTACT, ()),
}


def answer(done):
    """Returns the exit code and the statements of a JSON report, without places and quoted lines."""
    statements = set()

    def collect(fields):
        keys = ("message", "cause", "trigger", "fenced", "node")
        if fields.get("code") != "PCM001" and any(map(fields.get, keys)):
            statements.add(tuple(" ".join(str(fields.get(key)).split()) for key in keys))
        return fields

    json.loads(done.out, object_hook=collect)
    return done.code, statements


@pytest.fixture(scope="module")
def clean_answers():
    """The answer of each command to its unaltered text."""
    return {}


@pytest.mark.real
@pytest.mark.parametrize(
    ("command", "form"),
    [(name, form) for name, (*_, same, lossy) in COMMANDS.items() for form in (*same, *lossy)],
)
def test_every_form_with_every_command(cli, clean_answers, command, form):
    line, text, same, _ = COMMANDS[command]
    text = text or json.dumps(json.loads((FACTS / "n2.json").read_text()), indent=1)
    Path("before.crm").write_text(CRM.replace("2.300", "2.30"))
    if command not in clean_answers:
        Path("input").write_text(text)
        clean_answers[command] = answer(cli(f"{line} --format json"))
    clean = clean_answers[command]
    assert clean[0] == 1
    assert clean[1]
    Path("input").write_bytes(FORMS[form](text))
    done = cli(f"{line} --format json")
    assert done.code in (1, 3)
    if form in same:
        assert answer(done) == clean


@pytest.mark.parametrize(
    ("folder", "expected"),
    [
        ("wrapped-log", "n2 was fenced because it was alive but cut off"),
        ("log-cut-by-pager", "--no-pager"),
        ("log-with-colours", "moved from node1 to node2 because alice"),
        ("log-with-line-numbers", "moved from node1 to node2 because alice"),
        ("month-names", "Sep 25 21:53:37: 'vip'"),
        ("summer-time", "1 incident in"),
        ("coloured-log", "elm2 was fenced"),
    ],
)
def test_history_of_altered_logs(cli, folder, expected):
    done = cli(f"history {' '.join(map(str, sorted((SAMPLES / folder).iterdir())))}")
    assert expected in done.out
    assert "no node was lost" not in done.out
    assert "x1b" not in done.out


@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("diagnose paste-with-prefix/numbered.txt", "RUN282"),
        ("diagnose paste-with-prefix/pdsh.txt", "RUN044"),
        ("check byte-order-mark-hides-findings/clean.txt", "FEN002"),
        ("check byte-order-mark-hides-findings/bom.txt", "FEN002"),
    ],
)
def test_findings_in_altered_texts(cli, line, code):
    done = cli(line.replace(" ", f" --no-config {SAMPLES}/"))
    assert (done.code, code in done.out) == (1, True)


@pytest.mark.real
def test_a_cut_configuration_is_not_passed(cli):
    Path("input").write_bytes(CUT["pager"](f"{CRM}primitive new Dummy params fake={'a' * 99}\n"))
    Path("before.crm").write_bytes(Path("input").read_bytes().replace(b">", b""))
    for line in ("check --no-config input", "plan --no-config input --against before.crm"):
        done = cli(line)
        assert (done.code != 0, done.out.count("cut off")) == (True, 1), done.out


def test_the_repeated_hour_does_not_reorder_an_incident(tmp_path):
    text = LOG.replace("Mar 10 04:12:01", "Oct 25 02:59:58").replace("Mar 10 04:12", "Oct 25 02:00")
    (tmp_path / "log").write_text(text)
    events = read_log_files([str(tmp_path / "log")]).nodes[0].events
    assert events[-1].time - events[0].time == 16


@pytest.mark.parametrize("form", CUT)
def test_cut_lines_are_reported(form, tmp_path):
    (tmp_path / "log").write_bytes(CUT[form](LOG))
    logs = read_log_files([str(tmp_path / "log")])
    assert (logs.has_lost_text, logs.incomplete, "cut off" in logs.gaps[0]) == (True, True, True)
    assert Alteration.CUT in restored_lines(CUT[form](LOG)).alterations


@pytest.mark.parametrize(
    ("end", "is_cut"),
    [("fen>", True), ("<null>", False), ('id="a"/>', False), ("->", False), ("wait...", False)],
)
def test_a_single_cut_line(end, is_cut):
    line = f"{LOG.splitlines()[2]} {end}\n".encode()
    assert (Alteration.CUT in restored_lines(line).alterations) is is_cut


@pytest.mark.parametrize("command", ["diagnose --no-config", "history"])
def test_a_log_with_few_messages_that_are_all_cut(cli, command):
    prefix = "Oct 12 10:00:01 node1.example.com pacemaker-controld[1740]:  notice: "
    messages = ["Result of monitor operation for web on node1: not running"] * 2
    messages += ["State transition S_IDLE -> S_POLICY_ENGINE"]
    Path("input").write_bytes(CUT["cut"]("".join(f"{prefix}{text}\n" for text in messages)))
    done = cli(f"{command} input")
    assert (done.code, "cut off" in done.out) == (3, True)


FAULTY_PASTES = [
    path.parent
    for path in sorted(FIXTURES.glob("pasted/*/expected"))
    if path.read_text().startswith(("RUN", "DRB"))
]
NARROW = {"narrow pager": cut(50, ">"), "terminal of 72": folded(72)}
CUT_AWAY = {
    "log-without-rpc-pipefs": "No such file or directory",
    "log-exit-code-5-from-a-script": "not installed",
}
"""The pastes whose fault shows only beyond column 80, each with the words that show it."""


@pytest.mark.sweep
@pytest.mark.parametrize("folder", FAULTY_PASTES, ids=lambda folder: folder.name)
def test_no_form_of_a_faulty_paste_passes(cli, folder):
    """The only exception is a cut that leaves no mark, and takes away the words that show the fault."""
    forms = {**PREFIXED, **WRAPPED, **CUT, **NARROW}
    texts = {path.name: path.read_text() for path in folder.iterdir() if path.name != "expected"}
    passed = []
    for form in sorted(forms):
        for name, text in texts.items():
            Path(name).write_bytes(forms[form](text))
        if form == "cut" and (words := CUT_AWAY.get(folder.name)):
            assert words in "".join(texts.values())
            assert not any(words in Path(name).read_text() for name in texts)
        elif cli(f"diagnose --no-config {' '.join(sorted(texts))}").code not in (1, 3):
            passed.append(form)
    assert not passed


def bundle_with(layout, log):
    """Writes the smallest bundle of a layout, with this log."""
    header = b"#==[ Log File ]===#\n# /var/log/pacemaker/pacemaker.log\n"
    files = {
        "crm_report": {"elm1/RUNNING": b"1", "elm1/journal.log": log},
        "sos report": {"etc/hostname": b"elm1", "sos_commands/logs/journalctl_--no-pager": log},
        "supportconfig": {"basic-environment.txt": b"\n", "ha.txt": header + log},
    }
    for name, data in files[layout].items():
        Path("bundle", name).parent.mkdir(parents=True, exist_ok=True)
        Path("bundle", name).write_bytes(data)
    return "bundle"


@pytest.mark.parametrize("form", [*PREFIXED, *WRAPPED, "priority", "pager", "cut"])
@pytest.mark.parametrize("layout", ["crm_report", "sos report", "supportconfig"])
def test_the_logs_in_a_bundle_are_restored(tmp_path, monkeypatch, layout, form):
    monkeypatch.chdir(tmp_path)
    tree, problems = load(bundle_with(layout, FORMS[form](LOG)))
    (node,) = find_nodes(tree, "bundle")
    (log,) = node.logs.values()
    if form in CUT:
        assert "cut off" in problems[0]
    else:
        assert (list(filter(None, log.split("\n"))), problems) == (LOG.splitlines(), [])


def test_a_bundle_with_a_cut_log_does_not_pass(cli):
    done = cli(f"diagnose --no-config {bundle_with('sos report', CUT['pager'](LOG))}")
    assert (done.code in (1, 3), "cut off" in done.out + done.err) == (True, True)


def test_clean_logs_pass_through_untouched():
    paths = sorted(FIXTURES.glob("incidents/*/*/*.gz"))
    assert paths
    for path in paths:
        data = gzip.decompress(path.read_bytes())
        stream, alterations = restored_stream([data])
        assert (next(stream) is data, alterations) == (True, ()), path


def test_a_long_wrapped_log_keeps_its_lines_and_their_numbers():
    data = folded(80)(LOG * 2000)
    stream, _ = restored_stream(data[at : at + 50_000] for at in range(0, len(data), 50_000))
    restored = b"".join(stream)
    assert restored.count(b"\n") == data.count(b"\n")
    assert list(filter(None, restored.decode().split("\n"))) == LOG.splitlines() * 2000


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (LOG.replace("Mar", "Μάρ"), "unknown month 'Μάρ'"),
        (LOG.replace("Mar 10", "10.03."), "no readable time"),
        (LOG.replace("Mar 10 04:12:", "[   12.0000").replace(" elm1 ", "] elm1 "), "no log line"),
        (
            "Tue 2026-03-10 04:12:01.000000 UTC [s=1]\n    _BOOT_ID=1\n    MESSAGE=Node elm2 is lost\n",
            "verbose",
        ),
    ],
)
def test_an_unreadable_log_next_to_a_readable_one(cli, write, text, reason):
    write({"n/elm1/journal.log": text, "n/elm1/syslog": "Mar 10 04:00:00 elm1 cron[1]: ok\n"})
    done = cli("history n")
    assert (done.code, reason in " ".join(done.out.split())) == (3, True)


@pytest.mark.parametrize(
    "names",
    [
        "janv. févr. mars avril mai juin juil. août sept. oct. nov. déc.",
        "gen feb mar apr mag giu lug ago set ott nov dic",
        "sty lut mar kwi maj cze lip sie wrz paź lis gru",
        "янв фев мар апр мая июн июл авг сен окт ноя дек",
        "tammi helmi maalis huhti touko kesä heinä elo syys loka marras joulu",
        "Oca Şub Mar Nis May Haz Tem Ağu Eyl Eki Kas Ara",
        " ".join(f"{number}월" for number in range(1, 13)),
    ],
)
def test_months(names):
    assert [parse_stamp(f"{name} 10 04:12:01 ").month for name in names.split()] == [*range(1, 13)]


@pytest.mark.parametrize("typed", ["", "[root@admin ~]# pdsh -w yew[1-2] crm_mon -1\n"])
def test_the_output_of_several_hosts_is_kept_apart(typed):
    mixed = "".join(f"yew1: {line}\nyew2: {line}\n" for line in STATUS.splitlines())
    parts = split(restored_lines((typed + mixed).encode()).lines)
    assert [(part.node, part.text) for _, part in parts] == [
        ("yew1", STATUS),
        ("yew2", STATUS),
    ]


@pytest.mark.sweep
@pytest.mark.parametrize("piece", [" ", "1", "a: ", "> ", "a" + " " * 19, "pdsh -w ", "a(", "\n"])
def test_hostile_lines_are_read_to_their_end(piece):
    data = f"{LOG[:40]}{piece * 50_000}\n{piece * 50_000}\nn1: a\n".encode()
    with ends():
        lines = restored_lines(data).lines
        stream = b"".join(restored_stream([data])[0])
    assert "n1: a" in lines
    assert stream.endswith(b"\nn1: a\n")
