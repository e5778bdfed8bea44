"""A fence agent only ever gets `status`. The judges are its own parser, and the logs of the devices."""

import json
import subprocess
import sys

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hadoctor.collect.probe.fencing.status_input import AGENTS, OLD_NAMES, status_input
from hadoctor.facts import Unknown
from hadoctor.model.pacemaker.fence_parameters import parse_host_map
from tests.lab import fence_devices as devices

LEFT_OUT = {
    "action": "reboot",
    "option": "off",
    "pcmk_status_action": "off",
    "pcmk_list_action": "off",
    "pcmk_monitor_action": "off",
    "method": "cycle",
    "delay": "600",
}
REFUSED = [
    {"password": "x\naction=off"},
    {"password": "x\raction=off"},
    {" action": "off"},
    {"Action": "off"},
    {"ip": "127.0.0.1 chassis power off"},
    {"ipmitool_path": "/usr/bin/ipmitool chassis power off"},
    {"password_script": "/bin/true;virsh"},
    {"password": "one", "passwd": "two"},
    {"ipport": ""},
]


@pytest.mark.parametrize("parameters", REFUSED)
def test_what_is_not_understood_is_refused(parameters):
    assert isinstance(status_input("fence_ipmilan", parameters, "n1", "n1"), Unknown)


@pytest.mark.parametrize("agent", ["external/sbd", "fence_sbd", "fence_scsi", "../fence_virsh"])
def test_other_agents_are_refused(agent):
    assert isinstance(status_input(agent, {}, "n1", "n1"), Unknown)


def test_the_actions_of_a_device_are_left_out():
    assert status_input("fence_idrac", LEFT_OUT, "n", "") == status_input(
        "fence_idrac", {}, "n", ""
    )


@pytest.mark.parametrize(("own", "value"), [({}, b"true"), ({"disable_timeout": "no"}, b"no")])
def test_timeouts_are_off_unless_the_device_wants_them(own, value):
    assert b"disable_timeout=" + value in status_input("fence_aws", own, "n", "").split()


PARSER = """
import io, json, logging, sys
sys.path.append("/usr/share/fence")
import fencing
logging.disable()
for line in sys.__stdin__:
    sys.stdin = io.TextIOWrapper(io.BytesIO(bytes.fromhex(line)), "utf-8")
    names = [name for name, option in fencing.all_opt.items() if "longopt" in option]
    print(json.dumps(fencing.process_input(names)), flush=True)
"""
PIECES = (
    "action",
    "=",
    "off",
    "\naction=off",
    "\raction=off",
    "\x85",
    "\0",
    " ",
    '"',
    "\\",
    ";",
    ",",
)
TEXTS = st.one_of(
    st.sampled_from(["off", "reboot", "1", "vm-1"]),
    st.lists(st.sampled_from(PIECES), max_size=4).map("".join),
    st.text(max_size=4),
)


@pytest.mark.real
def test_the_real_parser_always_reads_status():
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    accepted = []

    @settings(max_examples=1000, deadline=None)
    @given(st.sampled_from(sorted(AGENTS)), TEXTS, st.data())
    def check(agent, port, data):
        known = (st.sampled_from(sorted(names)) for names in (AGENTS[agent], OLD_NAMES, LEFT_OUT))
        parameters = data.draw(st.dictionaries(st.one_of(*known, TEXTS), TEXTS, max_size=3))
        plug = parse_host_map(f"n2:2;n1:{port}").ports.get("n1", "n1")
        text = status_input(agent, parameters, "n1", plug)
        if not isinstance(text, Unknown):
            print(text.hex(), file=parser.stdin, flush=True)
            assert json.loads(parser.stdout.readline())["--action"] == "status"
            accepted.append(parameters)

    with subprocess.Popen(["/usr/bin/python3", "-c", PARSER], text=True, **pipes) as parser:
        check()
    assert sum(map(bool, accepted)) > 20


CALL = """
import json, sys
from hadoctor.collect.remote.agent.plugs import call_agent
state, why = call_agent(*json.load(sys.stdin))
print(state.value, why)
"""


class Bench:
    """Both devices, in a network of their own. A local shell stands in for ssh."""

    def __init__(self, folder):
        self.folder = folder
        files = devices.device_files(str(folder), "127.0.0.1")
        files |= {"power": "#!/bin/sh\n", "vm": "n1", "old": "", "key": ""}
        files["ssh"] = f"#!/bin/sh\nPATH={folder}:$PATH PS1='[EXPECT]# ' exec bash --norc\n"
        for name, text in files.items():
            (folder / name).write_text(text)
            (folder / name).chmod(0o755)

    def run(self, command, text):
        """Returns the output of a command, which must leave no process."""
        script = f"""
            ip link set lo up
            {devices.board_command(self.folder)} >/dev/null &
            until ss -lun | grep -q :623; do sleep 0.02; done
            "$@" 2>&1
            sleep 0.3
            ps -eo stat=,comm= > {self.folder}/left
        """
        unshare = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        words = [*unshare, "sh", "-c", script, "sh", *command]
        out = subprocess.check_output(words, input=text, text=True, timeout=60)
        rows = (self.folder / "left").read_text().splitlines()
        assert {row.split()[1] for row in rows if row[0] != "Z"} == {"sh", "ipmi_sim", "ps"}
        return out.strip()

    def ask(self, agent, parameters, plug="vm", limit=30):
        login = {"ipaddr": "127.0.0.1", "login": "fencer", "passwd": devices.PASSWORD}
        if agent == "fence_virsh":
            login |= {"ssh_path": f"{self.folder}/ssh", "identity_file": f"{self.folder}/key"}
        question = json.dumps([agent, login | parameters, "n1", plug, limit])
        answer = self.run([sys.executable, "-c", CALL], question)
        assert not devices.switching(self.log())
        return answer

    def log(self):
        return (self.folder / "log").read_text().splitlines()


@pytest.fixture
def bench(tmp_path):
    return Bench(tmp_path)


@pytest.mark.real
@pytest.mark.parametrize(
    ("agent", "parameters", "plug", "answer"),
    [
        ("fence_ipmilan", LEFT_OUT, "n1", "on"),
        ("fence_ipmilan", {"passwd": "wrong"}, "n1", "failed"),
        ("fence_ipmilan", {"passwd": f"{devices.PASSWORD}\naction=off"}, "n1", "no-test"),
        ("fence_ipmilan", {"passwd": "x" * 5000}, "n1", "skipped"),
        ("fence_virsh", LEFT_OUT, "vm", "on"),
        ("fence_virsh", {}, "old", "off"),
        ("fence_virsh", {"missing_as_off": "false"}, "gone", "off"),
        ("fence_virsh", {}, "vm; virsh destroy vm", "no-test"),
    ],
)
def test_a_real_agent_switches_nothing(bench, agent, parameters, plug, answer):
    assert bench.ask(agent, parameters, plug, limit=8).split()[0] == answer


BEHIND_A_PROXY = """
import shutil, socket, subprocess, sys
from concurrent.futures import ThreadPoolExecutor
from hadoctor.collect.remote.agent.plugs import call_agent
proxy = socket.create_server(("127.0.0.1", 3128))
program = shutil.copy("/bin/cat", sys.argv[1] + "/pacemaker-fenced")
with subprocess.Popen([program], stdin=subprocess.PIPE, env={"https_proxy": "http://127.0.0.1:3128"}):
    login = {"ip": "127.0.0.2", "username": "u", "password": "p", "ssl_insecure": "1"}
    with ThreadPoolExecutor() as pool, proxy:
        pool.submit(call_agent, "fence_vmware_rest", login, "n1", "n1", 30)
        proxy.settimeout(30)
        with proxy.accept()[0] as client:
            print(client.recv(100).decode())
"""


@pytest.mark.real
def test_a_real_agent_uses_the_proxy_of_the_fencer(bench):
    said = bench.run([sys.executable, "-c", BEHIND_A_PROXY, str(bench.folder)], "")
    assert said.startswith("CONNECT 127.0.0.2:443")


@pytest.mark.real
def test_the_log_would_show_a_switch(bench):
    text = f"ip=127.0.0.1\nusername=fencer\npassword={devices.PASSWORD}\npower_timeout=1\n"
    bench.run(["fence_ipmilan"], text)
    assert "board set power 0" in devices.switching(bench.log())


@pytest.mark.real
@pytest.mark.parametrize("agent", ["fence_ipmilan", "fence_virsh"])
def test_an_agent_without_input_knows_no_device(bench, agent):
    assert "You have to" in bench.run([agent], "")
    assert not bench.log()


@pytest.mark.real
def test_a_hanging_device_ends_in_a_timeout(bench):
    (bench.folder / "hang").touch()
    assert bench.ask("fence_virsh", {}, limit=4) == "failed fence_virsh did not answer in 4 s"
    assert bench.log() == ["virsh domstate vm"]
