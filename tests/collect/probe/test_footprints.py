"""The needs that real processes and scripts show. This machine is first the active node, and after a change
the standby. All servers are on the loopback interface."""

import grp
import os
import pwd
import shutil
import socket
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from hadoctor.collect.probe import footprints
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks import destinations, process_footprint, service_needs
from hadoctor.collect.probe.tasks.local_files import LocalFiles
from hadoctor.collect.probe.tasks.service_sources import ServiceQuestion, ServiceSources
from hadoctor.facts import Unknown, serialize
from hadoctor.facts.node.footprint import Account, Destination, Footprint, Membership, Program
from hadoctor.facts.node.readiness import BoundPort, Need, NeedKind, Readiness
from hadoctor.facts.node.start_obstacles import serving_obstacles, start_obstacles, untried_servers
from tests.collect.probe.test_requests import configuration
from tests.required import require


class NoResources:
    services = primitives = ()


class ThisMachine(System):
    def __init__(self):
        super().__init__()
        self.questions, self.hosts, self.days_ahead = 0, {"db": ("127.0.0.1",)}, 0

    def on_node(self, task, *arguments):
        self.questions += 1
        return super().on_node(task, *arguments)

    def resolve(self, name):
        return self.hosts.get(name) or Unknown("no such name")

    def now(self):
        return time.time() + self.days_ahead * 86400


class Nodes:
    def __init__(self, folder, stack):
        self.folder, self.stack, self.world = folder, stack, ThisMachine()
        self.agent, self.hidden = folder / "agent", ()
        self.id = f"app{os.getpid()}"
        self.write("agent", "#!/bin/sh\n")

    def write(self, name, content):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        path.chmod(0o755)
        return path

    def start(self, *command, user=None, pass_fds=(), **variables):
        """Starts a program that copies its input, as an agent would."""
        process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env={"OCF_RESOURCE_INSTANCE": self.id, **variables},
            user=user,
            pass_fds=pass_fds,
        )
        self.stack.enter_context(process)
        process.stdin.write(b"ready\n")
        process.stdin.flush()
        assert process.stdout.readline() == b"ready\n"

    def server(self):
        listener = self.stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        return listener, listener.getsockname()[1]

    def inspect(self, name):
        question = ServiceQuestion(self.id, name == "alice", script=str(self.agent))
        empty = Readiness(name, {self.id: ()}, hidden_folders=self.hidden)
        found = footprints.with_services_inspected(self.world, NoResources, empty, [question], [])
        return serialize.load(Readiness, serialize.dump(found))

    def obstacles(self, change=lambda: None):
        alice = self.inspect("alice")
        measured = footprints.measured_footprints([alice])
        alice = footprints.with_footprints_checked(self.world, alice, measured)
        change()
        bob = footprints.with_footprints_checked(self.world, self.inspect("bob"), measured)
        return [item.need.description for item in start_obstacles(self.id, bob, alice)]


@pytest.fixture
def nodes(tmp_path, monkeypatch):
    # These tests may themselves run as a unit.
    monkeypatch.setattr("hadoctor.collect.probe.tasks.resource_processes.unit_of", lambda _: "")
    # A cluster of another test may have an executor in the same control group.
    monkeypatch.setattr("hadoctor.collect.probe.tasks.resource_processes.EXECUTORS", ())
    with ExitStack() as stack:
        yield Nodes(tmp_path, stack)


def system_library(name):
    paths = [*Path("/usr").glob(f"lib*/*/{name}"), *Path("/usr").glob(f"lib*/{name}")]
    require(None if paths else f"{name} is not installed")
    return paths[0].read_bytes()


def start_linked_program(nodes):
    """Starts a copy of sed that needs a library of its own."""
    old, new = b"libselinux.so.1", b"libshopapp.so.1"
    sed = Path(shutil.which("sed")).read_bytes()
    require(None if old in sed else "sed is not linked with libselinux")
    program = nodes.write("shop-1.2/shopd", sed.replace(old, new))
    library = nodes.write(
        "shop-1.2/lib/libshopapp.so.1.5", system_library(old.decode()).replace(old, new)
    )
    library.with_name(new.decode()).symlink_to(library.name)
    nodes.start(program, "-u", "", LD_LIBRARY_PATH=str(library.parent))
    return program, library


@pytest.mark.real
class TestProgramsAndLibraries:
    def test_the_standby_lacks_the_program(self, nodes):
        program, _ = start_linked_program(nodes)
        assert nodes.obstacles(program.unlink) == [f"the program {program} is missing"]

    def test_the_standby_lacks_a_library(self, nodes):
        _, library = start_linked_program(nodes)
        assert nodes.obstacles(library.unlink) == ["the library libshopapp.so.1 is missing"]

    def test_another_version_is_enough(self, nodes):
        program, _ = start_linked_program(nodes)
        assert nodes.obstacles(lambda: program.parent.rename(nodes.folder / "shop-1.10.1")) == []

    def test_another_version_may_need_other_libraries(self, nodes):
        program, library = start_linked_program(nodes)

        def upgrade():
            shutil.rmtree(library.parent)
            program.unlink()
            shutil.copy(shutil.which("cat"), program)

        assert nodes.obstacles(upgrade) == []

    def test_shared_storage_moves_with_the_service(self, nodes):
        program, _ = start_linked_program(nodes)
        nodes.hidden = (str(program.parent),)
        assert nodes.obstacles(lambda: shutil.rmtree(program.parent)) == []

    def test_a_library_that_an_upgrade_has_replaced(self, nodes):
        _, library = start_linked_program(nodes)
        newer, link = library.with_suffix(".6"), library.with_suffix("")
        shutil.copy(library, newer)
        library.unlink()
        link.unlink()
        link.symlink_to(newer.name)
        assert nodes.obstacles() == []

    def test_a_library_that_was_removed_everywhere(self, nodes):
        start_linked_program(nodes)[1].unlink()
        assert nodes.obstacles() == ["the library libshopapp.so.1 is missing"]

    @pytest.mark.parametrize(("name", "is_missing"), [("other.so", True), ("geo-3.so", False)])
    def test_a_module(self, nodes, name, is_missing):
        module = nodes.write("geo-2.so", system_library("libz.so.1"))
        nodes.start(shutil.which("cat"), LD_PRELOAD=str(module))
        obstacles = nodes.obstacles(lambda: module.rename(nodes.folder / name))
        assert obstacles == ([f"the module {module} is missing"] if is_missing else [])

    def test_a_program_that_only_switches_the_user(self, nodes):
        program = nodes.write("runuser", Path(shutil.which("cat")).read_bytes())
        nodes.start(program)
        assert nodes.obstacles(program.unlink) == []

    def test_another_resource_has_its_own_needs(self, nodes):
        program = nodes.write("copy", Path(shutil.which("cat")).read_bytes())
        nodes.start(program, OCF_RESOURCE_INSTANCE="other")
        assert nodes.obstacles(program.unlink) == []


class TestScripts:
    def test_a_command_of_a_script_that_the_agent_calls(self, nodes):
        tool = nodes.write("bin/warm-cache", "x")
        helper = nodes.write(
            "helper", f"#!/bin/sh\nPATH={tool.parent}\nwarm-cache; no-such-command\n"
        )
        nodes.write("agent", f"#!/bin/sh\n{helper} start\n")
        assert nodes.obstacles() == []
        obstacles = nodes.obstacles(lambda: tool.chmod(0o644))
        assert obstacles == ["the command warm-cache cannot be executed"]
        tool.chmod(0o755)
        assert nodes.obstacles(tool.unlink) == ["the command warm-cache is missing"]

    def test_a_command_that_the_standby_does_not_call(self, nodes):
        tool = nodes.write("old-tool", "x")
        nodes.write("agent", f"#!/bin/sh\n{tool}\n")
        assert nodes.obstacles(lambda: (tool.unlink(), nodes.write("agent", "#!/bin/sh\n"))) == []

    def test_a_python_module(self, nodes):
        app = nodes.write("app/main.py", "import sys, cart\n")
        nodes.write("app/cart.py", "import prices\n")
        prices = nodes.write("app/prices.py", "")
        nodes.write("agent", f"#!/bin/sh\npython3 {app} &\n")
        assert nodes.obstacles(prices.unlink) == ["the module prices is missing"]

    def test_a_name_that_the_standby_does_not_resolve(self, nodes):
        nodes.write("agent", "#!/bin/sh\nDB=mysql://db/app\nOLD=mysql://gone/app\n")
        assert nodes.obstacles(nodes.world.hosts.clear) == ["the host db does not resolve"]


@pytest.mark.real
@pytest.mark.parametrize(
    ("days", "problem"), [(1, ""), (3, "expired on"), (-0.5, ""), (-2, "not valid before")]
)
def test_the_validity_of_a_certificate(nodes, days, problem):
    require(None if shutil.which("openssl") else "openssl is not installed")
    path = nodes.folder / "site.pem"
    options = "req -x509 -newkey ed25519 -nodes -days 2 -subj /CN=shop -keyout /dev/null -out"
    subprocess.run(["openssl", *options.split(), path], check=True, capture_output=True)
    nodes.write("agent", f"#!/bin/sh\nCERT={path}\n")
    obstacles = nodes.obstacles(lambda: setattr(nodes.world, "days_ahead", days))
    assert [problem in text for text in obstacles] == ([True] if problem else [])


@pytest.mark.real
class TestServers:
    def test_an_open_connection(self, nodes):
        listener, port = nodes.server()
        with socket.create_connection(("127.0.0.1", port)) as client:
            nodes.start(shutil.which("cat"), pass_fds=[client.fileno()])
        nodes.stack.enter_context(listener.accept()[0])
        assert nodes.obstacles() == []
        refused = f"the server 127.0.0.1:{port} cannot be reached: connection refused"
        assert nodes.obstacles(listener.close) == [refused]

    def test_a_named_server_needs_no_open_connection(self, nodes):
        listener, port = nodes.server()
        nodes.write("agent", f"#!/bin/sh\nDB=db:{port}\n")
        refused = f"the server db:{port} cannot be reached: connection refused"
        assert nodes.obstacles(listener.close) == [refused]

    def test_a_server_that_moves_too(self, nodes):
        listener, port = nodes.server()
        nodes.start(shutil.which("cat"), pass_fds=[listener.fileno()])
        listener.close()
        nodes.write("agent", f"#!/bin/sh\nDB=db:{port}\n")
        needs = nodes.inspect("alice").needs[nodes.id]
        assert (NeedKind.PORT, str(port)) in [need[:2] for need in needs]
        assert NeedKind.SERVER not in [need.kind for need in needs]

    def test_a_floating_address(self, nodes, monkeypatch):
        listener, port = nodes.server()
        monkeypatch.setattr(footprints, "parameter_values", lambda *_: {"127.0.0.1"})
        nodes.write("agent", f"#!/bin/sh\nDB=db:{port}\n")
        assert nodes.obstacles(listener.close) == []

    def test_one_server_of_a_pool_is_enough(self, nodes):
        (first, port), (second, other) = nodes.server(), nodes.server()
        nodes.write("agent", f"#!/bin/sh\nDB1=db:{port}\nDB2=127.0.0.1:{other}\n")
        assert nodes.obstacles(first.close) == []
        assert len(nodes.obstacles(second.close)) == 1

    def test_a_unix_socket(self, nodes):
        path = nodes.folder / "php.sock"
        listener = nodes.stack.enter_context(socket.socket(socket.AF_UNIX))
        listener.bind(str(path))
        listener.listen()
        nodes.write("agent", f"#!/bin/sh\nPHP=unix:{path}\n")
        assert nodes.obstacles(listener.close) == [f"the server {path} is not running"]

    def test_the_server_sees_no_client(self, nodes):
        listener, port = nodes.server()
        assert destinations.knock([("127.0.0.1", port)]) == {("127.0.0.1", port): ""}
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()


@pytest.mark.parametrize(
    ("wants", "script", "is_started"),
    [
        ("cache.service", "", True),
        ("cache.socket", "", True),
        ("", "systemctl start cache", True),
        ("other.service", "systemctl start cache-warmer", False),
        ("", "echo cache", False),
    ],
)
def test_a_local_server_that_the_service_starts_itself(nodes, wants, script, is_started):
    question = ServiceQuestion("app", script=str(nodes.write("agent", f"#!/bin/sh\n{script}\n")))
    sources = ServiceSources(nodes.world, LocalFiles([]), question, [("Wants", wants)])
    assert sources.starts("cache.service") is is_started


@pytest.mark.parametrize(("bound", "blocks"), [("*", True), ("::", False)])
def test_a_socket_for_both_ip_versions(bound, blocks):
    active = Readiness(ports=(BoundPort(bound, 80),))
    need = footprints._with_ip_versions(Need(NeedKind.PORT, "80", value="::"), active)
    assert BoundPort("0.0.0.0", 80).blocks(need.value, need.name) is blocks


def test_a_missing_route_needs_no_packet(monkeypatch):
    monkeypatch.setattr(destinations, "source_address", lambda _: "")
    monkeypatch.setattr(destinations, "knock", lambda endpoints: dict.fromkeys(endpoints, "sent"))
    assert destinations.why_unreachable([("127.0.0.1", 80)]) == {
        ("127.0.0.1", 80): "there is no route"
    }


@pytest.mark.parametrize(
    ("agent", "address", "is_listed"),
    [
        ("Route", "192.0.2.9", True),
        ("Dummy", "192.0.2.9", False),
        ("Route", "192.0.2.100", False),
        ("Route", "127.0.0.1", False),
    ],
)
def test_a_server_behind_a_moving_route_is_listed_as_not_checked(agent, address, is_listed):
    server = Destination(address, 7000, address, is_outside_cluster=False)

    class Active(System):
        def on_node(self, task, *arguments):
            return service_needs.InspectedServices(
                {}, {"app": Footprint(destinations=(server,))}, ""
            )

    crm = f"primitive way {agent}\nprimitive vip IPaddr2 params ip=192.0.2.100\n"
    alice, bob = (Readiness(name, {"app": ()}) for name in ("alice", "bob"))
    alice = footprints.with_services_inspected(
        Active(), configuration(crm), alice, [ServiceQuestion("app", True)], []
    )
    why = "the way to 192.0.2.9:7000 is not tried, as 'way' moves routes between the nodes"
    reasons = [item.need.why_unchecked for item in start_obstacles("app", bob, alice)]
    assert reasons == ([why] if is_listed else [])
    assert any(untried_servers("app", "bob", alice)) is is_listed


def checked(**fields):
    measured = {"app": Footprint(**fields)}
    readiness = footprints.with_footprints_checked(
        System(), Readiness("bob", {"app": ()}), measured
    )
    return readiness.needs["app"]


class TestAccounts:
    def test_a_missing_user(self):
        (need,) = checked(users=(Account("no-such-user"), Account("nobody")))
        assert need.description == "the user no-such-user is missing"

    def test_the_id_only_matters_with_shared_files(self):
        (need,) = checked(users=(Account("nobody", owns_shared_files=True), Account("root")))
        assert (need.name, need.value) == ("nobody", str(pwd.getpwnam("nobody").pw_uid))

    def test_a_membership(self):
        own = grp.getgrgid(pwd.getpwnam("nobody").pw_gid).gr_name
        (need,) = checked(
            memberships=(Membership("nobody", "root", "/k"), Membership("nobody", own))
        )
        assert need.description == "the group root does not include nobody, which needs it for /k"

    @pytest.mark.parametrize(
        ("named", "needing"), [("/etc/keys/a", ["web"]), ("/a", ["web", "job"])]
    )
    def test_two_services_of_one_user(self, named, needing):
        both = dict.fromkeys(
            ("web", "job"), Footprint(memberships=(Membership("u", "g", "/etc/keys"),))
        )
        own = process_footprint.with_own_memberships(both, {"web": [named], "job": []})
        assert [id_ for id_, footprint in own.items() if footprint.memberships] == needing

    def test_a_dynamic_user_exists_only_while_its_unit_runs(self, monkeypatch):
        monkeypatch.setattr(pwd, "getpwuid", lambda _: pwd.getpwnam("nobody"))
        assert [*map(process_footprint._user_name, (61200, 1000))] == ["", "nobody"]

    @pytest.mark.real
    def test_the_user_of_a_process(self, nodes):
        require(None if os.geteuid() == 0 else "needs root")
        nodes.start(shutil.which("cat"), user="nobody")
        assert nodes.inspect("alice").footprints[nodes.id].users == (Account("nobody"),)


@pytest.mark.real
@pytest.mark.parametrize(
    ("change", "written", "problem"),
    [
        (lambda data: data.chmod(0o755), 60, "cannot be written by nobody"),
        (lambda data: data.chmod(0o755), -60, ""),
        (lambda data: data.chmod(0o700), -60, "cannot be read by nobody"),
        (Path.rmdir, 60, ""),
    ],
)
def test_a_named_folder_that_the_user_may_not_use(nodes, change, written, problem):
    """`written` is in seconds after the start. A folder that the standby lacks may be created later."""
    require(None if os.geteuid() == 0 else "needs root")
    data = Path(nodes.stack.enter_context(TemporaryDirectory(dir="/tmp")))
    data.chmod(0o777)
    os.utime(data, (0, time.time() + written))
    nodes.write("agent", f"#!/bin/sh\nDATA={data}\n")
    nodes.start(shutil.which("cat"), user="nobody")
    assert nodes.obstacles(lambda: change(data)) == ([f"{data} {problem}"] if problem else [])


def test_a_program_that_has_lost_its_capabilities():
    assert checked(programs=(Program("/bin/sh"),)) == ()
    (need,) = checked(programs=(Program("/bin/sh", has_capabilities=True),))
    assert "capabilities" in need.problem


def test_a_node_that_does_not_answer_is_not_checked():
    class Silent:
        def on_node(self, *_):
            return Unknown("no answer")

    measured = {"app": Footprint((Program("/bin/sh"),))}
    bob = footprints.with_footprints_checked(Silent(), Readiness("bob", {"app": ()}), measured)
    (obstacle,) = start_obstacles("app", bob, Readiness("alice", {"app": ()}))
    assert "no answer" in obstacle.need.why_unchecked


@pytest.mark.parametrize(
    ("kind", "blocks_clients", "blocks_promotion"),
    [
        (NeedKind.SERVER, True, True),
        (NeedKind.CERTIFICATE, True, True),
        (NeedKind.MODULE, False, True),
        (NeedKind.LIBRARY, False, False),
    ],
)
def test_what_a_running_instance_needs(kind, blocks_clients, blocks_promotion):
    alice = Readiness("alice", {"app": (Need(kind, "x"),)})
    bob = Readiness("bob", {"app": (Need(kind, "x", problem="is missing"),)})
    answers = [any(serving_obstacles("app", bob, alice, promotes=mode)) for mode in (False, True)]
    assert answers == [blocks_clients, blocks_promotion]


@pytest.mark.parametrize(("node_count", "resource_count"), [(2, 2), (6, 40)])
def test_each_node_gets_two_questions(node_count, resource_count, monkeypatch):
    used = Footprint((Program("/bin/sh"),))
    monkeypatch.setattr(service_needs.FootprintMeter, "measure", lambda *_, **__: used)
    questions = [ServiceQuestion(f"app{number}") for number in range(resource_count)]
    world, empty = ThisMachine(), Readiness("", {item.id: () for item in questions})
    first = [
        footprints.with_services_inspected(world, NoResources, empty, questions, [])
        for _ in range(node_count)
    ]
    measured = footprints.measured_footprints(first)
    assert measured == dict.fromkeys(empty.needs, used)
    for readiness in first:
        footprints.with_footprints_checked(world, readiness, measured)
    assert world.questions == 2 * node_count
