"""The work of a command grows no faster than the nodes, resources and files that it is given."""

import shutil
import subprocess

import pytest

from bench import nodes, plan, tasks, verdict, why
from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.embedded import ansible_role
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.report.fold import fold, merge_across_files
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.source import Source
from tests.growth import assert_linear, count_calls
from tests.required import require

SCRIPT = """\
#!/bin/sh
pcs resource create address{i} ocf:heartbeat:IPaddr2 ip=10.1.0.{i} cidr_netmask=24
pcs constraint location adress{i} prefers node1
"""


@pytest.fixture
def command(cli):
    """Returns the work of a command line. Its output must have a text that shows that the input was read."""

    def work_of(line, expected):
        def work():
            done = cli(line)
            assert expected in done.out, done

        return work

    return work_of


@pytest.fixture
def assert_few_simulations(monkeypatch):
    """Returns `assert_linear` for work with the scheduler. Each of its runs takes longer in a larger cluster,
    so their number must not grow at all."""
    require(None if shutil.which("crm_simulate") else "crm_simulate is not installed")
    run, sizes = Scheduler._run, []

    def check(prepare, small, large):
        def counting(size):
            work = prepare(size)

            def counted_run(*arguments, **options):
                sizes.append(size)
                return run(*arguments, **options)

            monkeypatch.setattr(Scheduler, "_run", counted_run)
            return work

        assert_linear(counting, small, large)
        assert 0 < sizes.count(large) <= sizes.count(small)

    return check


@pytest.mark.sweep
@pytest.mark.parametrize("name", ["check", "diagnose"])
def test_saved_nodes_of_one_cluster(command, tmp_path, name):
    def prepare(saved):
        files = nodes.save(tmp_path, saved, 12, 60)
        return command(f"{name} {' '.join(file.name for file in files)}", "fencing")

    assert_linear(prepare, 3, 12)


@pytest.mark.parametrize("name", ["check", "diagnose", "diagnose --format brief"])
def test_what_no_saved_node_shows_is_said_once(cli, tmp_path, name):
    files = nodes.save(tmp_path, 4, 4, 4)
    done = cli(f"{name} {' '.join(file.name for file in files)}")
    assert (done.out + done.err).count("not among the facts") == 1, done


def test_resources_of_saved_nodes(command, tmp_path):
    def prepare(resources):
        nodes.save(tmp_path, 2, 2, resources)
        return command("diagnose node1.json node2.json", "fencing")

    assert_linear(prepare, 25, 125)


def test_named_folders(command, write):
    def prepare(count):
        folders = [f"cluster{number}" for number in range(count)]
        write({f"{folder}/corosync.conf": nodes.corosync_conf(2) for folder in folders})
        return command(f"check --select COR005 {' '.join(folders)}", f"{count} files")

    assert_linear(prepare, 10, 80)


def test_an_unrelated_file_is_opened_once_and_never_resolved(command, write):
    write({"corosync.conf": nodes.corosync_conf(2), "notes/first.md": "Nothing here.\n"})
    work = command("check corosync.conf .", "in 1 file")
    work()  # imports the modules
    before = count_calls(work)
    write({f"notes/{number}.md": "Nothing here.\n" for number in range(20)})
    added = count_calls(work) - before
    assert added["<built-in method posix.open>"] == 20
    assert added["<built-in method posix.lstat>"] == 0


def test_nodes_in_a_corosync_conf(command, write):
    def prepare(count):
        write({"corosync.conf": nodes.corosync_conf(count)})
        return command("check corosync.conf", "in 1 file")

    assert_linear(prepare, 12, 96)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("notation", "file"), [("crm", "a.crm"), ("pcs", "a.sh"), ("cib", "a.xml")]
)
def test_resources_and_constraints(cli, command, write, notation, file):
    def prepare(resources):
        write({"source.crm": verdict.cluster(resources, 3)})
        write({file: cli(f"convert source.crm --to {notation}").out})
        return command(f"check {file}", "in 1 file")

    assert_linear(prepare, 25, 125)


@pytest.mark.real
def test_resources_in_a_verdict(command, write, assert_few_simulations):
    def prepare(resources):
        write({"a.crm": verdict.cluster(resources, 2)})
        return command("check --verdict a.crm", "node2")

    assert_few_simulations(prepare, 20, 60)


@pytest.mark.real
def test_resources_beside_a_stopped_one(command, write, assert_few_simulations):
    def prepare(resources):
        write({"a.crm": verdict.cluster(resources, 2) + why.STOPPED})
        return command("why app1-web a.crm", "nowhere")

    assert_few_simulations(prepare, 20, 60)


@pytest.mark.real
def test_resources_of_a_node_that_stops(command, tmp_path, assert_few_simulations):
    def prepare(resources):
        cib = plan.running_cluster(tmp_path, resources)
        return command(f"plan --stop node1 --against {cib.name}", "on return")

    assert_few_simulations(prepare, 20, 60)


@pytest.mark.slow
@pytest.mark.parametrize("arguments", [".", pytest.param("--pre-commit", marks=pytest.mark.real)])
def test_scripts_with_findings(command, write, arguments):
    def prepare(count):
        folder = write({f"setup{i}.sh": SCRIPT.format(i=i) for i in range(1, count + 1)})
        if arguments == "--pre-commit":
            for git in (["git", "init"], ["git", "add", "."]):
                subprocess.run(git, cwd=folder, capture_output=True, check=True)
        # JSON is not folded. Folding compares up to 20 entries, so it needs the sizes of the next test.
        return command(f"check --format json {arguments}", f"adress{count}")

    assert_linear(prepare, 4, 24, spare_calls=300)


def test_findings_that_are_folded_across_files():
    def prepare(count):
        places = (Source(f"{i}.sh", b"x").whole for i in range(count))
        findings = [
            Reported("CON001", "", Severity.ERROR, Finding(f"no '{at.source.name}'", at))
            for at in places
        ]
        return lambda: merge_across_files(fold(findings))

    assert_linear(prepare, 60, 300)


def test_task_files_of_a_role(command, tmp_path):
    def prepare(count):
        return command(f"check {tasks.role(tmp_path, count).name}", f"in {count} files")

    assert_linear(prepare, 4, 20, spare_calls=300)


def test_a_role_with_more_files_than_the_limit_is_not_read_again_for_each(
    cli, tmp_path, monkeypatch
):
    monkeypatch.setattr(ansible_role, "MAX_ROLE_FILES", 10)
    index, indexed = ansible_role._CommandIndex, []

    def counted(commands):
        indexed.append(commands)
        return index(commands)

    monkeypatch.setattr(ansible_role, "_CommandIndex", counted)
    assert "in 10 files" in cli(f"check {tasks.role(tmp_path, 10).name}").out
    # With main.yml, one file is beyond the limit. It is read once to recognise it, and once to check it.
    assert len(indexed) == 3


@pytest.mark.slow
def test_task_files_with_findings(command, tmp_path):
    """A file with a mistake is read again for other releases."""

    def prepare(count):
        project = tasks.role(tmp_path, count)
        for file in project.rglob("address*.yml"):
            file.write_text(file.read_text().replace("interval=10s", "interval=often"))
        return command(f"check --format json {project.name}", "often")

    assert_linear(prepare, 3, 9, spare_calls=300)


def test_a_script_is_not_followed_again_for_each_release(cli, tmp_path, monkeypatch):
    """A mistake in a directory is tried on other releases, and the report withholds the file's values."""
    extract, sources = embedded._extract_parts, []

    def counted(source):
        sources.append(source)
        return extract(source)

    monkeypatch.setattr(embedded, "_extract_parts", counted)
    (tmp_path / "web.sh").write_text(SCRIPT.format(i=1).replace("netmask", "netmsk"))
    assert "RES003" in cli("check .").out
    assert len(sources) == len(set(sources)) > 0
