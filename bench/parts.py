"""The parts of the benchmark. Each prints what it has measured, and returns its aims."""

from __future__ import annotations

import json
import shutil
import subprocess
from functools import partial
from pathlib import Path

from bench import (
    apply,
    bundle,
    cluster,
    editor,
    history,
    inputs,
    node,
    nodes,
    plan,
    released,
    repair,
    resources,
    service_checks,
    stopped_pair,
    tasks,
    verdict,
    why,
)
from bench.measure import Aim, beside, cpu, cpu_and_memory, in_turn, linear, table
from bench.workloads import SIZES
from tests.lab.released import LAST_RELEASE


def cold_start(folder: Path, rounds: int) -> list[Aim]:
    """One small file, from program start to result, and the two answers that need no input."""
    conf, cib, yaml = inputs.two_nodes(folder)
    hadoctor = [*beside("hadoctor"), "check", str(conf)]
    runs = {
        "hadoctor check": lambda: cpu(hadoctor),
        "hadoctor --version": lambda: cpu([*beside("hadoctor"), "--version"]),
        "hadoctor --help": lambda: cpu([*beside("hadoctor"), "--help"]),
    }
    yamllint = [*beside("yamllint"), str(yaml)]
    if Path(yamllint[0]).exists():
        runs["yamllint, the same as YAML"] = lambda: cpu(yamllint)
    if shutil.which("corosync"):
        command = inputs.corosync(conf)
        runs["corosync -t"] = lambda: cpu(command)
    if shutil.which("crm"):
        runs["crm configure verify"] = lambda: cpu(
            ["crm", "configure", "verify"], {"CIB_file": str(cib)}
        )
    if shutil.which("pcs"):
        runs["pcs -f cib.xml config"] = lambda: cpu(["pcs", "-f", str(cib), "config"])
    found = in_turn(runs, rounds)
    table("cold start, a two-node file", found, "hadoctor check")
    return []


def many(folder: Path, rounds: int) -> list[Aim]:
    """A thousand files in one run."""
    files = inputs.clusters(folder, 1000)
    hadoctor = [*beside("hadoctor"), "check", "--format", "brief", str(files)]
    runs = {"hadoctor check, 1000 files": lambda: cpu(hadoctor)}
    if shutil.which("corosync"):
        command = inputs.corosync(next(files.rglob("*.conf")))
        runs["1000 x corosync -t"] = lambda: 1000 * sum(cpu(command) for _ in range(20)) / 20
    found = in_turn(runs, min(rounds, 3))
    table("a thousand files", found, "hadoctor check, 1000 files")
    return []


def search(folder: Path, rounds: int) -> list[Aim]:
    """The search for one cluster among other files."""
    root, check = inputs.unrelated(folder), [*beside("hadoctor"), "check"]
    runs = {
        "hadoctor check": lambda: cpu([*check, str(root)]),
        "only the cluster": lambda: cpu([*check, str(root / "cluster")]),
        "grep -rl pcs": lambda: cpu(["grep", "-rl", "pcs", str(root)]),
    }
    found = in_turn(runs, rounds)
    table("10,000 unrelated files", found, "grep -rl pcs")
    return []


def hook(folder: Path, rounds: int) -> list[Aim]:
    """The hook in a repository with a cluster, scripts, playbooks and guides."""
    inputs.two_nodes(folder)
    for name in ("guides", "playbooks", "pcs"):
        shutil.copytree(Path(__file__).parents[1] / "fixtures" / name, folder / name)
    for command in (["git", "init"], ["git", "add", "."]):
        subprocess.run(command, cwd=folder, capture_output=True, check=True)
    check = [*beside("hadoctor"), "check"]
    runs = {
        "hadoctor check --pre-commit": lambda: cpu([*check, "--pre-commit"], folder=folder),
        "hadoctor check .": lambda: cpu([*check, "."], folder=folder),
    }
    found = in_turn(runs, rounds)
    table("the hook", found, "hadoctor check .")
    return []


def large(folder: Path, rounds: int) -> list[Aim]:
    """A file of one megabyte."""
    data = inputs.megabyte()
    file = folder / "large.conf"
    file.write_bytes(data)
    hadoctor = [*beside("hadoctor"), "check", "--format", "brief", str(file)]
    runs = {"hadoctor check": lambda: cpu(hadoctor)}
    if shutil.which("corosync"):
        command = inputs.corosync(file)
        runs["corosync -t"] = lambda: cpu(command)
    table(f"a file of {len(data) / 1e6:.1f} MB", in_turn(runs, min(rounds, 3)), "hadoctor check")
    return []


def thousand_resources(folder: Path, rounds: int) -> list[Aim]:
    found = in_turn(resources.beside_the_shell(folder, 1000), min(rounds, 3))
    table("a dump of 1000 resources", found, "hadoctor check")
    return []


def five_thousand_resources(folder: Path, _rounds: int) -> list[Aim]:
    """One run of each, as the crm shell takes a minute."""
    found = {name: run() for name, run in resources.beside_the_shell(folder, 5000).items()}
    table("a dump of 5000 resources", found, "hadoctor check")
    return []


def growth(folder: Path, _rounds: int) -> list[Aim]:
    found = resources.growth(folder)
    _with_memory("how the cost grows", found)
    (few, _), (many, _) = found.values()
    return [linear("check: 20,000 resources / 2,000", many / few, 10)]


def saved_nodes(folder: Path, rounds: int) -> list[Aim]:
    aims = []
    for command in ("check", "diagnose"):
        found, ratio = nodes.one_and_many(folder, min(rounds, 2), command)
        table(f"{command} on saved nodes of a cluster with 1000 resources", found, "1 node")
        aims.append(linear(f"{command}: 50 saved nodes / 1 saved node", ratio, nodes.NODES))
    return aims


def task_files(folder: Path, rounds: int) -> list[Aim]:
    found = in_turn(tasks.runs(folder), min(rounds, 3))
    table("the task files of a role, without start-up", found, "10 task files")
    few, many = found.values()
    return [linear("100 task files / 10, without start-up", many / few, 10)]


def stop_of_a_node(folder: Path, rounds: int) -> list[Aim]:
    if not (runs := plan.stops(folder)):
        return []
    found = in_turn(runs, min(rounds, 3))
    table("plan --stop, without start-up", found, "30 resources")
    few, many = found.values()
    return [linear("plan --stop: 300 resources / 30, without start-up", many / few, 10)]


def drift(folder: Path, rounds: int) -> list[Aim]:
    seconds = []
    for count in (10, 1000):
        if not (runs := plan.drift_checks(folder, count)):
            return []
        times = in_turn(runs, min(rounds, 5))
        table(f"the drift check with {count:,} resources", times, "crm_diff")
        seconds.append(times["without start-up"])
    return [linear("drift: 1,000 resources / 10, without start-up", seconds[1] / seconds[0], 100)]


def hostile(folder: Path, _rounds: int) -> list[Aim]:
    _with_memory("20 MB of nonsense", resources.hostile(folder))
    return []


def failover(folder: Path, _rounds: int) -> list[Aim]:
    if not shutil.which("crm_simulate"):
        return []
    text, report = folder / "verdict.crm", folder / "verdict.json"
    text.write_text(verdict.cluster(300, 8))
    check = [*beside("hadoctor"), "check", "--verdict", "--output", f"json={report}"]
    found = cpu_and_memory([*check, str(text)])
    (answer,) = json.loads(report.read_text())["verdict"]["clusters"]
    for one in (answer, *answer["losses"]):
        if one["unchecked"]:
            raise RuntimeError(f"the verdict is incomplete: {one['unchecked']}")
    _with_memory("the loss of each of 8 nodes, with 300 resources", {"hadoctor check": found})
    return []


def _with_memory(title: str, found: dict[str, tuple[float, float]]) -> None:
    print(f"\n{title}")
    for name, (seconds, memory) in found.items():
        print(f"  {name:<32} {seconds:8.3f} s CPU   {memory:.0f} MB")


def _memory(megabytes: float) -> None:
    print(f"  {'memory of hadoctor':<32} {megabytes:8.0f} MB")


def in_editor(folder: Path, _rounds: int) -> list[Aim]:
    editor.print_delays(folder)
    return []


def reasons(folder: Path, rounds: int) -> list[Aim]:
    if not (runs := why.runs(folder)):
        return []
    found = in_turn(runs, rounds)
    table("why a resource among 100 is stopped", found, "hadoctor why")
    return []


def diagnose(_folder: Path, rounds: int) -> list[Aim]:
    found = node.beside_others(rounds)
    if isinstance(found, str):
        print(f"\non a node of a cluster: not measured ({found})")
        return []
    seconds, slowest = found
    table("on a node of a cluster", seconds, node.OWN, "s     ")
    print(f"  {'(of that the slowest probe)':<32} {slowest:8.3f} s")
    return []


def prediction(folder: Path, rounds: int) -> list[Aim]:
    """One new parameter in a cluster with 20 resources."""
    if not (runs := plan.runs(folder)):
        return []
    found = in_turn(runs, rounds)
    table("the effects of a change", found, "hadoctor plan")
    return []


def long_script(folder: Path, rounds: int) -> list[Aim]:
    aims = []
    for name, pushed in (("a commit each", False), ("one commit", True)):
        if found := in_turn(plan.scripts(folder, pushed=pushed), min(rounds, 3)):
            table(f"plan for a script, {name}", found, "10 commands")
            few, many = found.values()
            aims.append(linear(f"plan: 100 commands / 10, {name}", many / few, 10))
    return aims


def support_bundle(folder: Path, _rounds: int) -> list[Aim]:
    found, megabytes = bundle.large_report(folder)
    table("a sos report that unpacks to 300 MB", found, "tar -t")
    _memory(megabytes)
    return []


def pasted_log(folder: Path, rounds: int) -> list[Aim]:
    for kind in history.KINDS:
        found = history.beside_diagnose(folder, min(rounds, 3), kind)
        table(f"60 MB of log: {kind}", found, "hadoctor history")
    return []


def large_logs(folder: Path, _rounds: int) -> list[Aim]:
    for kind in history.KINDS:
        found, memory = history.large_logs(folder, 1000, kind)
        table(f"1 GB of logs: {kind}", found, "grep -c")
        _memory(memory)
    return []


def incidents(folder: Path, rounds: int) -> list[Aim]:
    for logs in history.BUNDLES:
        if found := history.beside_crm(folder, min(rounds, 5), logs):
            table(f"a crm report of {logs}", found, "hadoctor history")
    return []


def all_nodes(_folder: Path, rounds: int) -> list[Aim]:
    found = cluster.one_and_all(rounds)
    if isinstance(found, str):
        print(f"\nall nodes of a cluster: not measured ({found})")
        return []
    table("all nodes of a cluster", found, cluster.ONE, "s     ")
    return []


def key_repair(_folder: Path, rounds: int) -> list[Aim]:
    found = repair.wrong_key(min(rounds, 3))
    if isinstance(found, str):
        print(f"\nthe repair of a wrong key: not measured ({found})")
        return []
    wall = {name: cost.wall_seconds for name, cost in found.items()}
    used = {name: cost.cpu_seconds for name, cost in found.items()}
    logins = {name: cost.logins for name, cost in found.items()}
    table("the repair of a wrong key", wall, repair.TYPED, "s     ")
    table("its CPU time on all nodes", used, repair.TYPED)
    table("its ssh logins", logins, repair.TYPED, "logins")
    ratio = used[repair.FIX] / used[repair.RELEASED_FIX]
    return [
        Aim("logins for the repair of a key", logins[repair.FIX], 6),
        Aim(f"its CPU time / that of {LAST_RELEASE}", ratio, 1.1),
    ]


def change_from_files(resources: int, _folder: Path, rounds: int) -> list[Aim]:
    found = apply.beside_push(resources, min(rounds, 3))
    if isinstance(found, str):
        print(f"\na change from files: not measured ({found})")
        return []
    seconds, wait = found
    table(f"a new timeout among {resources} resources", seconds, apply.PUSH, "s     ")
    return [
        Aim(
            f"apply / plan and cib-push, {resources}", seconds[apply.APPLY] / seconds[apply.PUSH], 3
        ),
        Aim(f"a client's longest wait in s, {resources}", wait, 1),
    ]


def start_of_a_pair(_folder: Path, rounds: int) -> list[Aim]:
    """With hadoctor, a client waits at most 30 s longer than with the typed start."""
    found = stopped_pair.waits(min(rounds, 3))
    if isinstance(found, str):
        print(f"\nthe start of a stopped pair: not measured ({found})")
        return []
    aims = []
    for state, seconds in found.items():
        table(f"a client's wait, {state} stopped", seconds, stopped_pair.TYPED, "s     ")
        longer = seconds[repair.FIX] - seconds[stopped_pair.TYPED]
        aims.append(Aim(f"extra wait in s, {state} stopped", longer, 30))
    return aims


def standby(_folder: Path, rounds: int) -> list[Aim]:
    found = cluster.takeover(rounds)
    if isinstance(found, str):
        print(f"\nthe checks of the standby: not measured ({found})")
        return []
    table("two nodes with nginx and MariaDB", found, cluster.WITHOUT_TAKEOVER, "s     ")
    return []


def checks_of_services(_folder: Path, rounds: int) -> list[Aim]:
    """The time of a diagnosis with these checks grows at most as fast as the cluster."""
    sizes = service_checks.at_three_sizes(rounds)
    if isinstance(sizes, str):
        print(f"\nthe checks of the services: not measured ({sizes})")
        return []
    aims, totals = [], {}
    for (node_count, units), seconds in sizes.items():
        title = f"{node_count} nodes, {units} units"
        table(title, seconds, service_checks.WITHOUT_CHECKS, "s     ")
        totals[node_count, units] = seconds[service_checks.WITH_CHECKS]
    (few_nodes, few_units), *larger = totals
    for node_count, units in larger:
        growth = totals[node_count, units] / totals[few_nodes, few_units]
        name = f"{node_count} nodes, {units} units / {few_nodes} nodes, {few_units} units"
        aims.append(linear(name, growth, node_count * units / (few_nodes * few_units)))
    return aims


def commands_on_files(size: str, folder: Path, rounds: int) -> list[Aim]:
    return _no_slower(size, released.on_files(folder, SIZES[size], rounds), "s CPU")


def changes_in_the_editor(size: str, folder: Path, rounds: int) -> list[Aim]:
    found = released.in_the_editor(folder, SIZES[size], min(rounds, 3))
    return _no_slower(f"editor, {size}", found, "s     ")


def commands_on_a_cluster(size: str, _folder: Path, rounds: int) -> list[Aim]:
    found = released.on_a_cluster(SIZES[size], min(rounds, 5))
    return _no_slower(f"{size} cluster", found, "s     ")


def _no_slower(workload: str, found: released.Times | str, unit: str) -> list[Aim]:
    if isinstance(found, str):
        print(f"\n{workload}: not measured ({found})")
        return []
    aims = []
    for command, seconds in found.items():
        table(f"{workload}: {command}", seconds, LAST_RELEASE, unit)
        ratio = seconds[released.CURRENT] / seconds[LAST_RELEASE]
        aims.append(Aim(f"{workload}: {command} / {LAST_RELEASE}", ratio, 1.1))
    return aims


PARTS = {
    "start": cold_start,
    "files": many,
    "search": search,
    "hook": hook,
    "large-file": large,
    "resources": thousand_resources,
    "resources-5000": five_thousand_resources,
    "growth": growth,
    "saved-nodes": saved_nodes,
    "task-files": task_files,
    "hostile": hostile,
    "verdict": failover,
    "editor": in_editor,
    "diagnose": diagnose,
    "all-nodes": all_nodes,
    "repair": key_repair,
    "apply": partial(change_from_files, 10),
    "apply-large": partial(change_from_files, 500),
    "stopped-pair": start_of_a_pair,
    "standby": standby,
    "service-checks": checks_of_services,
    "bundle": support_bundle,
    "why": reasons,
    "plan": prediction,
    "plan-script": long_script,
    "plan-drift": drift,
    "plan-stop": stop_of_a_node,
    "history": large_logs,
    "history-report": incidents,
    "pasted-log": pasted_log,
    "released": partial(commands_on_files, "small"),
    "released-large": partial(commands_on_files, "large"),
    "released-editor": partial(changes_in_the_editor, "small"),
    "released-editor-large": partial(changes_in_the_editor, "large"),
    "released-live": partial(commands_on_a_cluster, "small"),
    "released-live-large": partial(commands_on_a_cluster, "large"),
}
"""Each gets an empty folder and the number of rounds. The slow ones have fewer rounds."""
