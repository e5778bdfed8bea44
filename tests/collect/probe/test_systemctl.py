"""systemd is only asked about units that may be installed."""

from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.tasks.units import possible_units
from hadoctor.collect.probe.world import DirectWorld
from hadoctor.facts import Missing, Unknown
from tests.collect.probe.test_clock import SYSTEMD

UNITS = ["sbd.service", "ntp.service", "os-update.timer", "getty@tty1.service", "srv.mount"]


class Node(DirectWorld):
    def __init__(self, folders):
        self.folders = folders

    def names(self, folder):
        return self.folders.get(folder, Unknown("absent", Missing.NO_FILE))

    def stat(self, path):
        return SYSTEMD[path]


def test_services_and_timers_need_a_file():
    node = Node({"/lib": ("sbd.service",), "/run": ("os-update.timer",)})
    found = possible_units(node, UNITS, ["/etc", "/run", "/lib"])
    assert set(UNITS) - set(found) == {"ntp.service"}


def test_a_folder_that_cannot_be_listed_may_have_any_unit():
    node = Node({"/lib": ("sbd.service",), "/etc": Unknown("denied", Missing.NO_PERMISSION)})
    assert possible_units(node, UNITS, ["/etc", "/lib"]) == tuple(UNITS)


def test_nothing_runs_if_no_unit_is_installed():
    assert show_units(Node({"/lib/systemd/system": ("sbd.service",)}), ["ntp.service"], ()) == {}
