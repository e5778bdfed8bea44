"""PCM033 only warns if Pacemaker has written the CIB, because it adds a node when that joins."""

import json

from tests.cli.conftest import cli, write
from tests.repair.fake_cluster import conf
from tests.repair.tables import table

__all__ = ["cli", "write"]
CIB = """\
<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="0" {}><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="true"/>
</cluster_property_set></crm_config><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources/><constraints/></configuration><status/></cib>
"""


@table(
    "name, text, severity",
    {
        "crm text": ("a.crm", "node 1: n1\nnode 2: n2\nproperty stonith-enabled=true\n", "info"),
        "an export": ("cib.xml", CIB.format(""), "info"),
        "a saved CIB": (
            "cib.xml",
            CIB.format('cib-last-written="Sun Jan  3 03:00:00 2027"'),
            "warning",
        ),
        "a live CIB": ("cib.xml", CIB.format('dc-uuid="1" have-quorum="1"'), "warning"),
    },
)
def test_the_severity(cli, write, name, text, severity):
    write({name: text, "corosync.conf": conf(3).decode()})
    document = json.loads(cli("check . --select PCM033 --format json").out)
    assert [finding["severity"] for finding in document["findings"]] == [severity]
