"""A service's own test of its configuration: which arguments it gets, and when it counts as passed."""

import os
import shutil

import pytest

from hadoctor.collect.probe.config_tests import service_test
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks import tester, units
from hadoctor.collect.probe.tasks.config_settings import ConfigSetting
from hadoctor.collect.probe.tasks.sandbox import ConfigTest, run_isolated
from hadoctor.collect.probe.tasks.unit_arguments import unit_arguments
from hadoctor.facts import Unknown
from hadoctor.model.pacemaker.services import ServiceEntry, catalogue_entry
from tests import required

from .test_isolation import SECRET, folder

__all__ = ["folder"]
HAPROXY = catalogue_entry("systemd:haproxy")
RHEL = "-Ws -f $CONFIG -f $CFGDIR -p $PIDFILE $OPTIONS"


def unit(folder, written, shown=None, environment="", file=""):
    """The properties of a unit, as systemctl shows them."""
    (folder / "unit").write_text("[Service]\nExecStart=/bin/old\n")
    (folder / "drop-in").write_text(f"[Service]\nExecStart=\nExecStart=/sbin/haproxy {written}\n")
    (folder / "variables").write_text(file)
    command = f"/sbin/haproxy {written if shown is None else shown}".strip()
    return [
        ("ExecStart", f"{{ path=/sbin/haproxy ; argv[]={command} ; ignore_errors=no ; pid=0 }}"),
        ("Environment", environment),
        ("EnvironmentFiles", f"{folder}/missing (ignore_errors=yes)"),
        ("EnvironmentFiles", f"{folder}/variables (ignore_errors=no)"),
        ("FragmentPath", f"{folder}/unit"),
        ("DropInPaths", f"{folder}/drop-in"),
    ]


@pytest.mark.parametrize(
    ("written", "shown", "environment", "file", "arguments"),
    [
        (RHEL, None, "CONFIG=/a CFGDIR=/b PIDFILE=/c", 'OPTIONS=""', "-Ws|-f|/a|-f|/b|-p|/c"),
        ("$A", None, "A=old", "#A=x\nA='-f /new'\n", "-f|/new"),
        ("$A", None, "", 'A="-f \\\n/new -x \\"a b\\""\n', "-f|/new|-x|a b"),
        ("$A $B", None, '"A=-S /s" B=1', "", "-S|/s|1"),
        ("$A $B", None, "A=-S /s B=1", "", "-S|/s|1"),
        ("--a=${A} $$A", None, "", "A=x y ", "--a=x y|$A"),
        ("-g 'daemon on; pid x;'", "-g daemon on; pid x;", "", "", "-g|daemon on; pid x;"),
        ("-f \\\n  /etc/%i.cfg", "-f /etc/shop.cfg", "", "", "-f|/etc/shop.cfg"),
    ],
)
def test_the_arguments_of_a_unit(tmp_path, written, shown, environment, file, arguments):
    properties = unit(tmp_path, written, shown, environment, file)
    assert unit_arguments(System(), properties, []) == arguments.split("|")


def test_a_unit_without_arguments(tmp_path):
    assert unit_arguments(System(), unit(tmp_path, ""), []) == []


def test_arguments_that_cannot_be_known(tmp_path):
    ambiguous = unit(tmp_path, "-g 'pid %i;'", "-g pid shop;")
    assert isinstance(unit_arguments(System(), ambiguous, []), Unknown)
    hidden = unit_arguments(System(), unit(tmp_path, "$A"), [f"{tmp_path}/variables"])
    assert hidden.why.endswith("variables could not be read")


def test_only_existing_paths_leave_the_node(tmp_path, monkeypatch):
    (tmp_path / "conf.d").mkdir()
    (tmp_path / "shop.cfg").touch()
    variables = f"CONFIG={tmp_path}/shop.cfg CFGDIR={tmp_path}/conf.d"
    properties = unit(tmp_path, RHEL, None, variables, f"OPTIONS=-x /top/{SECRET}")
    monkeypatch.setattr(units, "show_properties", lambda _, names: dict.fromkeys(names, properties))
    settings = units.read_units(System(), ["haproxy.service"], [])["haproxy.service"]
    assert {f"{tmp_path}/shop.cfg", f"{tmp_path}/conf.d"} < {setting.value for setting in settings}
    assert SECRET not in repr(settings)


@pytest.mark.parametrize(
    ("program", "shown"),
    [("haproxy", "'<arguments of haproxy.service>'"), ("sh", "-f /etc/a.cfg")],
)
def test_a_script_has_other_arguments_than_the_tester(program, shown):
    files, settings = ("/sbin/haproxy", "/etc/a.cfg", ""), [ConfigSetting("starts", program, "")]
    test = service_test(HAPROXY, files, "haproxy.service", settings)
    assert test.need.name == f"/sbin/haproxy -c {shown}"


class Answers:
    def __init__(self, *results):
        self.results = iter(results)

    def on_node(self, *_):
        return next(self.results)


@pytest.mark.parametrize(
    ("results", "problem", "why_unchecked"),
    [
        ([ConfigTest(0), ConfigTest(1, ("unknown keyword",))], "", ""),
        ([ConfigTest(0), ConfigTest(0)], "", "its test also passes with an invalid line in /a.cfg"),
        (
            [ConfigTest(0), Unknown("too slow")],
            "",
            "its test could not be tried with an invalid line: too slow",
        ),
        ([ConfigTest(1, ("unknown keyword",))], "fails", ""),
    ],
)
def test_a_test_must_reject_an_invalid_line(results, problem, why_unchecked):
    test = service_test(HAPROXY, ("/sbin/haproxy", "/a.cfg", ""), "", [])
    need = test.run(Answers(*results), "", [], [])
    assert (need.problem, need.why_unchecked) == (problem, why_unchecked)


@pytest.mark.real
@pytest.mark.parametrize(
    ("script", "is_proven"), [("! grep -q invalid $0", True), ("cat $0", False)]
)
def test_the_invalid_line_stays_in_the_sandbox(folder, script, is_proven):
    config = folder / "app.conf"
    config.write_text("port 1")
    entry = ServiceEntry("app", test=("{tester}", "-c", script, "{config}"))
    test = service_test(entry, ("/bin/sh", str(config), ""), "", [])
    assert (test.run(System(), "nobody", [], []) == test.need) is is_proven
    assert config.read_text() == "port 1"


@pytest.mark.real
def test_no_line_is_added_to_an_open_file_of_the_node(folder):
    with (folder / "open").open("w") as file:
        (folder / "link").symlink_to(f"/proc/self/fd/{file.fileno()}")
        result = run_isolated(System(), ["/bin/true"], "", [], "", {f"{folder}/link": "line"})
    assert isinstance(result, Unknown)
    assert not (folder / "open").read_text()


@pytest.mark.real
def test_a_typo_in_a_file_that_only_the_unit_names(folder, monkeypatch):
    program = folder / "haproxy"
    program.write_text('#!/bin/sh\n! grep -h -e unknown -e invalid "$3" "$5"\n')
    program.chmod(0o755)
    (folder / "main.cfg").write_text("global\n")
    (folder / "api.cfg").write_text("backend\n")
    properties = unit(folder, "-f $A -f $B", None, f"A={folder}/main.cfg B={folder}/api.cfg")
    monkeypatch.setattr(tester, "show_properties", lambda *_: {"haproxy.service": properties})
    files, starts = (str(program), f"{folder}/main.cfg", ""), ConfigSetting("starts", "haproxy", "")
    test = service_test(HAPROXY, files, "haproxy.service", [starts])
    assert test.run(System(), "", [], []) == test.need
    (folder / "api.cfg").write_text("unknown keyword\n")
    assert test.run(System(), "", [], []).prevents_start


@pytest.mark.real
@pytest.mark.parametrize("daemonize", ["yes", "no"])
def test_redis(folder, daemonize):
    program = os.environ.get("HADOCTOR_REDIS") or shutil.which("redis-server")
    required.require(None if program else "needs redis-server")
    config = folder / "redis.conf"
    config.write_text(f"daemonize {daemonize}\nlogfile /tmp/redis.log\n")
    test = service_test(catalogue_entry("systemd:redis"), (program, str(config), ""), "", [])
    assert test.run(System(), "nobody", [], []) == test.need
    config.write_text(f"daemonize {daemonize}\nrequirepas {SECRET}\nmasterauht {SECRET}\n")
    need = test.run(System(), "nobody", [], [])
    assert need.prevents_start
    assert "'requirepas'" in need.lines[0]
    assert SECRET not in repr(need)
