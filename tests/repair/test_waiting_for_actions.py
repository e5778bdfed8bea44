"""When a repair stops waiting for the cluster's actions."""

from hadoctor.collect.probe.world import CommandResult
from hadoctor.repair.on_node import waiting
from tests.repair.tables import table

BUSY, IDLE, DELAYED = "S_TRANSITION_ENGINE", "S_IDLE", "S_IDLE, with a transition-delay"


@table("codes, states, code, waits", {
    "the actions end": ([0], [], 0, 1),
    "they take longer": ([124, 124, 0], [BUSY, BUSY], 0, 3),
    "one is pending, but the cluster does nothing": ([124, 124], [BUSY, IDLE], 0, 2),
    "it only delays its next transition": ([124, 0], [DELAYED], 0, 2),
    "the controller does not answer": ([124] * 9, [""] * 9, 124, 5),
    "the cluster stays busy": ([124] * 9, [BUSY] * 9, 124, 5),
    "the command fails": ([102], [], 102, 1),
})  # fmt: skip
def test_the_wait_ends_when_the_cluster_is_idle(codes, states, code, waits, monkeypatch):
    delay = "30s" if DELAYED in states else "0"
    codes, states, calls = iter(codes), iter(states), []

    def run_program(command, _limit):
        if command[1] == "--wait":
            calls.append(command)
            return CommandResult(next(codes), "", "")
        if command[0] == "crm_attribute":
            return CommandResult(0, f"{delay}\n", "")
        if command[1] == "--dc_lookup":
            return CommandResult(0, "Designated Controller is: n2\n", "")
        assert command[1] == "--status=n2"
        return CommandResult(0, f"Controller on n2 in state {next(states)}: ok\n", "")

    monkeypatch.setattr(waiting, "run_program", run_program)
    monkeypatch.setattr(waiting, "find_program", str)
    monkeypatch.setattr(waiting.time, "monotonic", lambda: 10 * len(calls))
    assert (waiting.wait_for_actions("crm_resource", 60).code, len(calls)) == (code, waits)
