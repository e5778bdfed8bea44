"""Commands in shell scripts and pasted sessions."""

import random
import subprocess

import pytest

from hadoctor import check
from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.embedded import script
from hadoctor.source import Source, TooLargeError
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.pcs import parse_commands
from tests.generated import rounds

A = "pcs resource create a Dummy"
B = "pcs resource create b Dummy"


def read(text, name="x"):
    return [part.source.text.strip() for part in embedded.parts(Source(name, text.encode()))]


@pytest.mark.parametrize(
    "text",
    [
        *(f"{prompt}{A}" for prompt in ("$ ", "# ", "[root@n1 ~]# ", "n1:~ # ", "root@n1:~#")),
        f"sudo -u root -E env LANG=C /usr/sbin/{A} >/dev/null 2>&1 || true",
        f"ssh -o A=b $OPTIONS root@n1 {A}",
        f"ssh n1 'sudo {A}'",
        f"podman exec -it -u root c bash -ec '{A}'",
        f"ssh n1 bash <<'E'\n{A}\nE\n",
        f"out=$({A} | tee log)",
        f"(cd / && {A})",
        f"for n in n1 n2; do ssh $n {A}; done",
        f"if pcs resource show a; then pcs resource delete a; fi; {A}",
        f"pcs resource delete a || true\n{A}",
        f"#!/bin/sh\n# {B}\necho '{B}'\ncat <<E\n{B}\nE\n{A}",
        f"Don't wait.\npcs is a tool\nif in doubt (ask\n{A}\nIt's done.",
        f"[root@n1 ~]# {A}\nError: see 'pcs resource create --help'\n",
        f'run() {{ "$@"; }}\nrun {A}',
        "$PCS resource create a Dummy",
        "$ pcs resource \\ \n> create a Dummy",
        "f() { pcs resource create $N $1; }\nN=a\nf Dummy",
    ],
)
def test_the_command_is_found(text):
    assert read(text) == [A]


@pytest.mark.parametrize("misspelt", ["pcs constrant order a then b", "pcs resorce group add g a"])
def test_a_misspelt_first_word_is_no_prose(misspelt):
    assert read(f"{A}\n{misspelt}\n") == [f"{A}\n{misspelt}"]


@pytest.mark.parametrize(
    ("text", "rest"),
    [
        (f"{A} x=<ADDRESS> y={{{{ a | b }}}} z=$(id -u)", "x=<ADDRESS> y={{ a | b }} z=$(id -u)"),
        (f"X=1; [ $1 ] && X=2; {A} x=$X", "x=$X"),
        (f"X=1; read X; {A} x=$X", "x=$X"),
        (f"X=1; while :; do {A} x=$X; X=2; done", "x=$X"),
        (f"X=1; (X=2); {A} x=$X", "x=1"),
        (f"{A} x=\u201ca b\u201d \u2013group g", 'x="a b" --group g'),
    ],
)
def test_arguments(text, rest):
    assert read(text) == [f"{A} {rest}"]


@pytest.mark.parametrize(
    "form",
    ["if x; then {}; else {}; fi", "case $1 in x) {};; *) {};; esac", "x && {}\ny && {}"],
)
def test_alternatives_are_separate(form):
    assert read(form.format(A, f"{A} fake=1")) == [A, f"{A} fake=1"]


def test_a_quote_ends_with_its_block():
    first = f'{A} x="1\n'
    source = Source("x", f'{first}{B} "y=2"\n'.encode())
    (part,) = script.parts(source, [(0, len(first)), (len(first), len(source.data))])
    assert [one.words[-1].text for one in parse_commands(part.source)] == ['x="1', "y=2"]


def test_comments_in_a_configuration_are_no_commands():
    assert not read(f"# {A}\n# {B}\ntotem {{\n}}\n")


def test_findings_have_their_place_and_can_be_suppressed():
    line = 'ssh n1 "crm configure primitive a IPaddr2 params ip=$IP cidr_netmaks=24"\n'
    places = [
        [
            one.finding.at.text
            for one in check(text=text, name="x.sh").findings
            if one.code == "RES003"
        ]
        for text in (f"IP=10.0.0.9\n{line}", f"IP=10.0.0.9\n# hadoctor: ignore[RES003]\n{line}")
    ]
    assert places == [["cidr_netmaks"], []]


def test_a_script_with_three_parts():
    text = f"tee c <<E\ntotem {{\n}}\nE\n{A}\ncrm configure primitive b Dummy\n"
    found = embedded.parts(Source("x.sh", text.encode()))
    assert [part.kind for part in found] == ["crm", "pcs", "corosync.conf"]


@pytest.mark.real
def test_the_words_are_those_that_bash_passes(tmp_path):
    stub = tmp_path / "pcs"
    stub.write_text("#!/bin/sh\nprintf '%s\\0' \"$@\"; printf '\\1'\n")
    stub.chmod(0o755)
    choices = (
        r"""a x=1 $V ${W} "$V" "a${W}b" $E "$E" \; '"' "it's" a#b $Q "$Q" '|' ${V:-z}""".split()
    )
    choices += "'a  b'", r'"c \" \d"', r"\ "
    forms = [
        *("{}", "true && {} 2>/dev/null", "({})", "{{ {}; }} | cat", "if true; then {}; fi"),
        *("f() {{ {}; }}; f", "for V in p 'q r'; do {} $V; done; V=v", "env X=1 {} # no"),
        *('g() {{ "$@"; }}; g {}', "case a in a) {};; esac"),
    ]
    chance = random.Random(1)
    lines = ["#!/bin/bash", "V=v W=' p  q ' E=", """export Q="i's \\"#" """]
    for number in range(150):
        words = ["".join(f"{one}''" for one in chance.choices(choices, k=2)) for _ in range(3)]
        rest = chance.choice((" ", " \\\n  ")).join(words)
        lines.append(chance.choice(forms).format(f"pcs resource update r{number} {rest}"))
    text = "\n".join(lines)
    environment = {"PATH": f"{tmp_path}:/usr/bin:/bin"}
    real = subprocess.run(
        ["bash", "-c", text],
        env=environment,
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=True,
    )
    (part,) = script.parts(Source("x.sh", text.encode()))
    ours = [[word.text for word in one.words] for one in parse_commands(part.source)]
    assert ours == [call.split("\0")[:-1] for call in real.stdout.split("\1")[:-1]]


def test_any_text_is_read_and_has_its_places():
    bits = [
        A,
        "crm configure group g ",
        "ssh n ",
        "sh -c ",
        "cat >f ",
        "tee ",
        "echo ",
        "f() ",
        "f ",
    ]
    bits += """if then else fi for in do done case esac ;; <<E E $( ${ $V V=a "$@" {1..2} {{ }}""".split()
    bits += [*"\n\n\n   ;|&(){}<>'\"`\\#$\r\u201c", "totem {", "local ", "shift"]
    chance = random.Random(1)
    for _ in range(rounds(400)):
        source = Source("x", " ".join(chance.choices(bits, k=25)).replace("  ", "").encode())
        for part in script.parts(source):
            place = original_span(part.source.whole)
            assert place.source is source
            assert 0 <= place.start <= place.end <= len(source.data)


@pytest.mark.parametrize(
    "text",
    [
        "$(" * 3000,
        "if a; then " * 3000,
        "f() { " * 3000,
        "V=aaaa\n" + "V=$V$V\n" * 100 + f"{A} " + "$V" * 3000,
    ],
    ids=range(4),
)
def test_expansion_is_bounded(text):
    found = script.parts(Source("x.sh", f"{B}\n{text}".encode()))
    assert 0 < sum(len(part.source.data) for part in found) < 1_000_000


@pytest.mark.parametrize(
    "text",
    [
        "ssh n " * 200,
        "for a in 1 2 3 4 5 6 7 8; do " * 12 + f"{A} $a",
        "".join(f"f{n}() {{ f{n + 1}; f{n + 1}; {A} x; }}\n" for n in range(60)) + "f0",
    ],
    ids=range(3),
)
def test_a_script_that_expands_too_much_is_refused(text):
    with pytest.raises(TooLargeError, match="expand to too much text"):
        script.parts(Source("x.sh", f"{B}\n{text}".encode()))


def test_a_crm_file_that_is_written_loses_its_role():
    text = "cat >x.crm <<E\nlocation l b rule $role=Started 5: #uname eq a\nE\n"
    assert "$role" in [one.finding.at.text for one in check(text=text, name="x.sh").findings]
