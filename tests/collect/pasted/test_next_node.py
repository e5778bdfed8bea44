"""The next step after pasted text is on a node that can still answer."""

import pytest

from tests.cli.here import hadoctor

UNFENCED = (
    "Mar 22 17:51:28 oak stonith-ng[9]: notice: "
    "Couldn't find anyone to fence (reboot) elm with any device"
)
STOPPED = """\
Jun  2 17:04:06 elm systemd[1]: Started Daily Cleanup.
Jun  2 17:04:07 elm pacemakerd[9]: notice: Additional logging available in /var/log/pacemaker.log

Online: [ oak ]
OFFLINE: [ elm ]

 vip (ocf::heartbeat:IPaddr2): Stopped"""


@pytest.mark.parametrize("text", [UNFENCED, STOPPED], ids=["unfenced", "stopped"])
def test_it_is_not_the_lost_node(text, tmp_path):
    (tmp_path / "paste.txt").write_text(f"{text}\n")
    assert (
        "next, on oak:\n  $ hadoctor diagnose"
        in hadoctor("diagnose", "paste.txt", cwd=tmp_path).stdout
    )
