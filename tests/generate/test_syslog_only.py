"""A corosync.conf for a repair needs no log folder."""

from hadoctor.generate.corosync_conf import corosync_conf
from hadoctor.generate.description import Description, NodeSpec
from hadoctor.model.address import parse


def test_only_the_logging_differs():
    cluster = Description("shop", (NodeSpec("n1", 1, (parse("10.0.0.1"),)),), "knet")
    settings, _, logging = corosync_conf(cluster).partition("logging {")
    assert "logfile" in logging
    assert (
        corosync_conf(cluster, syslog_only=True) == settings + "logging {\n    to_syslog: yes\n}\n"
    )
