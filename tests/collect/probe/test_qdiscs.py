"""Reads the output of tc."""

from hadoctor.collect.probe.network.packet_drops import read_qdiscs

# Recorded with iproute2 6.1 on Linux 6.1; the lab's kernel may have no netem.
SHOWN = """\
qdisc noqueue 0: dev lo root refcnt 2
qdisc netem 8001: dev eth0 root refcnt 2 limit 1000 delay 200ms  20ms loss 30% 25%
qdisc prio 1: dev eth1 root refcnt 2 bands 3 priomap 1 2 2 2 1 2 0 0 1 1 1 1 1 1 1 1
qdisc netem 8002: dev eth1 parent 1:3 limit 1000 corrupt 5% rate 8Kbit
qdisc netem 8003: dev eth2 root refcnt 2 limit 1000
qdisc blackhole 8004: dev eth3 root refcnt 2
qdisc tbf 8005: dev eth4 root refcnt 3 rate 1Kbit burst 1600b lat 0us
qdisc tbf 8006: dev eth5 root refcnt 3 rate 100Mbit burst 32Kb lat 50ms
qdisc tbf 8007: dev eth6 root refcnt 3 rate 2500Kbit burst 32Kb lat 50ms
"""


def test_only_those_that_disturb_are_kept():
    assert read_qdiscs(SHOWN).disturbing == (
        ("eth0", "root", "netem delay 200ms loss 30%"),
        ("eth1", "parent 1:3", "netem corrupt 5% rate 8Kbit"),
        ("eth3", "root", "blackhole"),
        ("eth4", "root", "tbf rate 1Kbit"),
    )
