"""The settings of drop-ins end up in saved facts."""

from hadoctor.collect.probe.systemd import add_failure_reasons
from hadoctor.facts.node.services import Service

from .worlds import world

DROP_IN = """\
[Service]
# Nice=5
LimitNOFILE = 12
ExecStartPre=
ExecStartPre=/usr/bin/unlock hunter2
Environment=A=hunter2 \\
    B=hunter2
"""


def test_free_text_is_left_out():
    unit = Service("corosync", active="active", drop_ins=("/a.conf",))
    found = add_failure_reasons(world({"/a.conf": DROP_IN}), unit, [])
    assert [one.line for one in found.overrides] == [
        "LimitNOFILE=12",
        "ExecStartPre=…",
        "Environment=…",
    ]
