"""The parts of the benchmark. Each prints what it has measured, and returns its aims."""

from __future__ import annotations

import json
import shutil
import subprocess
import time
from pathlib import Path

from bench import (
    bundle,
    cluster,
    editor,
    history,
    inputs,
    node,
    nodes,
    plan,
    repair,
    resources,
    service_checks,
    tasks,
    verdict,
    why,
)
from bench.measure import Aim, beside, cpu, cpu_and_memory, in_turn, table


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
    own = found["hadoctor check"]
    aims = [
        Aim("--version / cold start", found["hadoctor --version"] / own, 0.5),
        Aim("--help / cold start", found["hadoctor --help"] / own, 1),
    ]
    if "crm configure verify" in found:
        aims.append(
            Aim("cold start / crm configure verify", own / found["crm configure verify"], 0.5)
        )
    return aims


def many(folder: Path, rounds: int) -> list[Aim]:
    """A thousand files in one run."""
    files = inputs.thousand(folder)
    hadoctor = [*beside("hadoctor"), "check", "--format", "brief", str(files)]
    runs = {"hadoctor check, 1000 files": lambda: cpu(hadoctor)}
    if shutil.which("corosync"):
        command = inputs.corosync(next(files.rglob("*.conf")))
        runs["1000 x corosync -t"] = lambda: 1000 * sum(cpu(command) for _ in range(20)) / 20
    found = in_turn(runs, min(rounds, 3))
    table("a thousand files", found, "hadoctor check, 1000 files")
    if len(found) < 2:
        return []
    ratio = found["hadoctor check, 1000 files"] / found["1000 x corosync -t"]
    return [Aim("1000 files / 1000 x corosync -t", ratio, 1 / 8)]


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
    whole, start, grep = found.values()
    return [Aim("search of 10,000 files / grep -rl pcs", (whole - start) / grep, 3)]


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
    """A file of one megabyte: the parser alone, and the whole program."""
    from hadoctor.source import Source
    from hadoctor.syntax.corosync import parse
    from hadoctor.target import DEFAULT_COROSYNC

    data = inputs.megabyte()
    file = folder / "large.conf"
    file.write_bytes(data)
    parse(Source("warm", b"a: b\n"), DEFAULT_COROSYNC)
    speeds = []
    for _ in range(5):
        start = time.process_time()
        parse(Source("large", data), DEFAULT_COROSYNC)
        speeds.append(len(data) / 1e6 / (time.process_time() - start))
    speed = sorted(speeds)[len(speeds) // 2]
    hadoctor = [*beside("hadoctor"), "check", "--format", "brief", str(file)]
    runs = {"hadoctor check": lambda: cpu(hadoctor)}
    if shutil.which("corosync"):
        command = inputs.corosync(file)
        runs["corosync -t"] = lambda: cpu(command)
    table(f"a file of {len(data) / 1e6:.1f} MB", in_turn(runs, min(rounds, 3)), "hadoctor check")
    return [Aim("parsed, MB/s", speed, 1.0, at_least=True)]


def thousand_resources(folder: Path, rounds: int) -> list[Aim]:
    found = in_turn(resources.beside_the_shell(folder, 1000), min(rounds, 3))
    return _against_the_shell(found, 1000, 1 / 10)


def five_thousand_resources(folder: Path, _rounds: int) -> list[Aim]:
    """One run of each, as the crm shell takes a minute."""
    found = {name: run() for name, run in resources.beside_the_shell(folder, 5000).items()}
    return _against_the_shell(found, 5000, 1 / 25)


def _against_the_shell(found: dict[str, float], count: int, limit: float) -> list[Aim]:
    table(f"a dump of {count} resources", found, "hadoctor check")
    own, *shell = found.values()
    return [Aim(f"{count} resources / crm configure verify", own / one, limit) for one in shell]


def growth(folder: Path, _rounds: int) -> list[Aim]:
    found = resources.growth(folder)
    _with_memory("how the cost grows", found)
    (few, _), (many, _) = found.values()
    return [Aim("a resource among 20,000 / among 2,000", many / few / 10, 1.3)]


def saved_nodes(folder: Path, rounds: int) -> list[Aim]:
    aims = []
    for command in ("check", "diagnose"):
        found, ratio = nodes.one_and_many(folder, min(rounds, 2), command)
        table(f"{command} on saved nodes of a cluster with 1000 resources", found, "1 node")
        aims.append(Aim(f"{command}: 50 saved nodes / 1 saved node", ratio, 4))
    return aims


def task_files(folder: Path, rounds: int) -> list[Aim]:
    found = in_turn(tasks.runs(folder), min(rounds, 3))
    table("the task files of a role, without start-up", found, "10 task files")
    few, many = found.values()
    return [Aim("100 task files / 10, without start-up", many / few, 10)]


def stop_of_a_node(folder: Path, rounds: int) -> list[Aim]:
    if not (runs := plan.stops(folder)):
        return []
    found = in_turn(runs, min(rounds, 3))
    table("plan --stop, without start-up", found, "30 resources")
    few, many = found.values()
    return [Aim("plan --stop: 300 resources / 30, without start-up", many / few, 10)]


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


def in_editor(folder: Path, _rounds: int) -> list[Aim]:
    return editor.delays(folder)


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
    own = seconds[node.OWN]
    print(f"  {'(of that the slowest probe)':<32} {slowest:8.3f} s")
    return [
        Aim("diagnose, seconds beyond its slowest probe", own - slowest, 1.0),
        Aim("diagnose / pcs status --full", own / seconds[node.PCS], 1.0),
        Aim("diagnose --probe, seconds added at worst", seconds[node.FILTERED] - own, 3.0),
        Aim("diagnose / crm cluster health", own / seconds["crm cluster health"], 0.1),
    ]


def prediction(folder: Path, rounds: int) -> list[Aim]:
    """One new parameter in a cluster with 20 resources."""
    if not (runs := plan.runs(folder)):
        return []
    found = in_turn(runs, rounds)
    table("the effects of a change", found, "hadoctor plan")
    own, by_hand = found.values()
    return [Aim("plan / pcs -f and crm_simulate", own / by_hand, 1)]


def long_script(folder: Path, rounds: int) -> list[Aim]:
    aims = []
    for name, pushed in (("a commit each", False), ("one commit", True)):
        if found := in_turn(plan.scripts(folder, pushed=pushed), min(rounds, 3)):
            table(f"plan for a script, {name}", found, "10 commands")
            few, many = found.values()
            aims.append(Aim(f"plan: 100 commands / 10, {name}", many / few, 4))
    return aims


def support_bundle(folder: Path, _rounds: int) -> list[Aim]:
    found, megabytes = bundle.large_report(folder)
    table("a sos report that unpacks to 300 MB", found, "tar -t")
    return [
        Aim("sos report of 300 MB / tar -t", found["hadoctor"] / found["tar -t"], 3.5),
        Aim("sos report of 300 MB, MB of memory", megabytes, 500),
    ]


def pasted_log(folder: Path, rounds: int) -> list[Aim]:
    aims = []
    for kind in history.KINDS:
        found = history.beside_diagnose(folder, min(rounds, 3), kind)
        table(f"60 MB of log: {kind}", found, "hadoctor history")
        ratio = found["hadoctor diagnose"] / found["hadoctor history"]
        aims.append(Aim(f"diagnose / history, {kind}", ratio, 3))
    return aims


def large_logs(folder: Path, _rounds: int) -> list[Aim]:
    aims = []
    for kind in history.KINDS:
        found, memory = history.large_logs(folder, 1000, kind)
        table(f"1 GB of logs: {kind}", found, "grep -c")
        ratio = found["hadoctor history"] / found["grep -c"]
        aims += [Aim(f"history, {kind} / grep -c", ratio, 10)]
        aims += [Aim(f"history, {kind}, MB of memory", memory, 200)]
    return aims


def incidents(folder: Path, rounds: int) -> list[Aim]:
    aims = []
    for logs in history.BUNDLES:
        if found := history.beside_crm(folder, min(rounds, 5), logs):
            table(f"a crm report of {logs}", found, "hadoctor history")
            ratio = found["hadoctor history"] / found["crm history"]
            # With the small report, both programs mostly start up.
            if logs == history.BUNDLES[0]:
                aims.append(Aim(f"history / crm history, {logs}", ratio, 0.45))
    return aims


def all_nodes(_folder: Path, rounds: int) -> list[Aim]:
    found = cluster.one_and_all(rounds)
    if isinstance(found, str):
        print(f"\nall nodes of a cluster: not measured ({found})")
        return []
    table("all nodes of a cluster", found, cluster.ONE, "s     ")
    return [
        Aim(f"{name}: seconds added by 100 ms", found[name + cluster.SLOW] - found[name], 5)
        for name in (cluster.ALL, cluster.ON)
    ]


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
    share = used[repair.FIX] / used[repair.RELEASED_FIX]
    return [
        Aim("logins for the repair of a key", logins[repair.FIX], 6),
        Aim(f"its CPU time / that of {repair.RELEASE}", share, 2 / 3),
    ]


def standby(_folder: Path, rounds: int) -> list[Aim]:
    found = cluster.takeover(rounds)
    if isinstance(found, str):
        print(f"\nthe checks of the standby: not measured ({found})")
        return []
    table("two nodes with nginx and MariaDB", found, cluster.WITHOUT_TAKEOVER, "s     ")
    added = found[cluster.WITH_TAKEOVER] - found[cluster.WITHOUT_TAKEOVER]
    stop = found[cluster.PLAN_STOP] / found[cluster.WITH_TAKEOVER]
    return [
        Aim("diagnose --all: seconds added by checking the standby", added, 1.5),
        Aim("plan --stop / diagnose --all", stop, 1.5),
    ]


def checks_of_services(_folder: Path, rounds: int) -> list[Aim]:
    """The checks take a limited share at each size, and the whole grows at most as fast as the cluster."""
    sizes = service_checks.at_three_sizes(rounds)
    if isinstance(sizes, str):
        print(f"\nthe checks of the services: not measured ({sizes})")
        return []
    aims, totals = [], {}
    for (node_count, units), seconds in sizes.items():
        title = f"{node_count} nodes, {units} units"
        table(title, seconds, service_checks.WITHOUT_CHECKS, "s     ")
        totals[node_count, units] = seconds[service_checks.WITH_CHECKS]
        ratio = totals[node_count, units] / seconds[service_checks.WITHOUT_CHECKS]
        aims.append(Aim(f"{title}: with / without the checks", ratio, 1.5))
    (few_nodes, few_units), *larger = totals
    for node_count, units in larger:
        growth = totals[node_count, units] / totals[few_nodes, few_units]
        name = f"{node_count} nodes, {units} units / {few_nodes} nodes, {few_units} units"
        aims.append(Aim(name, growth, node_count * units / (few_nodes * few_units)))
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
    "standby": standby,
    "service-checks": checks_of_services,
    "bundle": support_bundle,
    "why": reasons,
    "plan": prediction,
    "plan-script": long_script,
    "plan-stop": stop_of_a_node,
    "history": large_logs,
    "history-report": incidents,
    "pasted-log": pasted_log,
}
"""Each gets an empty folder and the number of rounds. The slow ones have fewer rounds."""
