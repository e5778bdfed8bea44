"""Values that are measured twice: the interfaces, and the CPU time."""

from __future__ import annotations

import base64
from typing import Any

from hadoctor.collect.probe.counters import counter_increases
from hadoctor.collect.probe.host.cpu import cpu_time, read_pressure
from hadoctor.collect.probe.network.interface_errors import carriers, read_bond
from hadoctor.collect.probe.world import ProcessInfo, ProcessorTimes
from hadoctor.facts import Unknown
from hadoctor.facts.node.cpu_time import CpuTime
from hadoctor.facts.node.interface_health import Bond, Carriers, Port
from hadoctor.facts.serialize import dump
from tests.collect.probe.frozen import Frozen
from tests.collect.probe.worlds import CONF, world

# From the kernel's Documentation/networking/bonding.rst; the second interface is down.
BOND = """\
Ethernet Channel Bonding Driver: v6.1.0

Bonding Mode: fault-tolerance (active-backup)
Primary Slave: None
Currently Active Slave: eth1
MII Status: up
MII Polling Interval (ms): 1000
Up Delay (ms): 0
Down Delay (ms): 0

Slave Interface: eth1
MII Status: up
Speed: 1000 Mbps
Duplex: full
Link Failure Count: 1
Permanent HW addr: 52:54:00:00:00:01
Slave queue ID: 0

Slave Interface: eth2
MII Status: down
Speed: Unknown
Duplex: Unknown
Link Failure Count: 7
Permanent HW addr: 52:54:00:00:00:02
Slave queue ID: 0
"""
ADDRESSES = """\
[{"ifindex": 5, "ifname": "bond0.7", "flags": ["UP", "LOWER_UP"], "mtu": 1500, "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]},
 {"ifindex": 6, "ifname": "eth9", "flags": ["UP", "LOWER_UP"], "mtu": 1500, "addr_info": [
  {"family": "inet", "local": "10.9.0.1", "prefixlen": 24}]}]
"""
NET = "/sys/class/net/bond0.7"


class Later(Frozen):
    """Some files have another content after the pause."""

    def __init__(
        self, frozen: Frozen, later: dict[str, str], times: ProcessorTimes | None = None
    ) -> None:
        super().__init__(frozen._answers)
        self.later = later
        self.times = times

    def pause(self, seconds: float) -> None:
        read: Any = self._answers["read"]
        read.update({p: base64.b64encode(t.encode()).decode() for p, t in self.later.items()})
        self._answers["measure"]["ProcessorTimes"] = dump(self.times)


def test_errors_of_the_interfaces_of_the_cluster() -> None:
    found = carriers(
        Later(
            world(
                {
                    "/etc/corosync/corosync.conf": CONF,
                    f"{NET}/statistics/rx_errors": "9100\n",
                    f"{NET}/statistics/rx_crc_errors": "9100\n",
                    f"{NET}/statistics/tx_errors": "0\n",
                    f"{NET}/carrier_down_count": "3\n",
                    "/proc/net/bonding/bond0": BOND,
                },
                {"ip -j addr": ADDRESSES},
                {"/proc/net/bonding": ("bond0",), NET: ("flags", "lower_bond0")},
            ),
            {f"{NET}/statistics/rx_errors": "9112\n", f"{NET}/statistics/rx_crc_errors": "9112\n"},
        )
    )
    assert isinstance(found, Carriers)
    (one,) = found.carriers
    assert one.name == "bond0.7"
    assert one.errors == {"rx_errors": 9112, "rx_crc_errors": 9112}
    assert one.recent_errors == {"rx_errors": 12, "rx_crc_errors": 12}
    assert (one.carrier_losses, one.bonds) == (3, ("bond0",))
    assert found.bonds == (Bond("bond0", (Port("eth1", True), Port("eth2", False))),)


def test_a_bond_without_interfaces() -> None:
    assert read_bond(BOND.splitlines()[:9]) == ()
    assert read_bond([]) == ()


def test_a_counter_that_was_set_back_counts_from_nothing() -> None:
    assert counter_increases({"a": 5, "b": 9, "c": 1}, {"a": 7, "b": 2, "d": 1}) == {"a": 2, "b": 2}


BEFORE = ProcessorTimes(100, 0, 100, 800, 0, 0, 0, 100)
GROUP = "/sys/fs/cgroup/system.slice"


def test_time_that_corosync_does_not_get() -> None:
    # proc_pid_stat(5): policy is the 41st field.
    words = ["7", "(corosync)", "S", *("0" for _ in range(37)), "0", "0"]
    throttled = f"{GROUP}/corosync.service/cpu.stat"
    found = cpu_time(
        Later(
            world(
                {
                    "/proc/7/status": "State:\tS (sleeping)\nNSpid:\t7\nVmLck:\t       0 kB\n",
                    "/proc/7/stat": " ".join(words) + "\n",
                    "/proc/7/cgroup": "4:memory:/a\n0::/system.slice/corosync.service\n",
                    "/proc/pressure/cpu": "some avg10=17.68 avg60=50.00 avg300=4.56 total=8\n",
                    f"{GROUP}/cpu.max": "max 100000\n",
                    f"{GROUP}/corosync.service/cpu.max": "20000 100000\n",
                    throttled: "usage_usec 1\nnr_periods 9\nnr_throttled 117\nthrottled_usec 0\n",
                },
                processes=[ProcessInfo("corosync", 7, ("/usr/sbin/corosync", "-f"))],
                measures=[BEFORE],
            ),
            {throttled: "nr_throttled 120\nthrottled_usec 34000000\n"},
            BEFORE._replace(system=110, idle=860, steal=110),
        )
    )
    assert isinstance(found, CpuTime)
    assert (found.policy, found.memory_locked, found.waiting) == ("SCHED_OTHER", False, 0.5)
    assert (found.stolen, found.idle) == (0.125, 0.75)
    (quota,) = found.quotas
    assert quota == ("/system.slice/corosync.service", 0.2, 120, 34.0, 3)


def test_without_the_daemon_the_host_is_told_all_the_same() -> None:
    found = cpu_time(world(measures=[BEFORE]))
    assert isinstance(found, CpuTime)
    assert (found.policy, found.quotas, found.stolen) == ("", (), 0.0)


def test_nonsense_is_no_time() -> None:
    assert isinstance(cpu_time(world()), Unknown)
    assert read_pressure(["full avg60=1.0", "some avg10=x"]) is None
