"""A configuration is validated once, unless it is edited, rejected or needs an upgrade."""

import pytest

from hadoctor.scheduler.validation import ValidatedConfigurations
from hadoctor.util.sandbox import SandboxResult

CIB = (
    b'<cib epoch="1" validate-with="pacemaker-3.9">'
    b'<configuration><node id="1"/></configuration><status/></cib>'
)
OLD = CIB.replace(b"3.9", b"1.2")


@pytest.mark.parametrize(
    ("first", "second", "codes", "validated"),
    [
        pytest.param(CIB, CIB, [0, 0], [False], id="the same"),
        pytest.param(CIB, CIB.replace(b"<status", b'<status a="b"'), [0, 0], [False], id="status"),
        pytest.param(CIB, CIB.replace(b"><", b">\n <"), [0, 0], [False], id="layout"),
        pytest.param(CIB, CIB.replace(b'id="1"', b'id="2"'), [0, 0], [True], id="edited"),
        pytest.param(CIB, OLD, [0, 0], [True], id="another schema"),
        pytest.param(OLD, OLD, [0, 0], [True], id="upgraded"),
        pytest.param(CIB, CIB, [1, 1], [True], id="rejected"),
        pytest.param(CIB, CIB, [0, 1, 1], [False, True], id="it fails later"),
    ],
)
def test_the_second_run(first, second, codes, validated):
    runs = []

    def simulate(cib):
        runs.append(b'"none"' not in cib)
        written = {"cib": cib.replace(b"1.2", b"3.9"), "graph": b"<graph/>"}
        return SandboxResult(codes[len(runs) - 1], b"", b"", written)

    known = ValidatedConfigurations()
    known.run(first, simulate)
    result = known.run(second, simulate)
    assert runs == [True, *validated]
    assert result.written == {"cib": second.replace(b"1.2", b"3.9"), "graph": b"<graph/>"}
