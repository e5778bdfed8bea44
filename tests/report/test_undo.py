"""What an undo asks, and how it ends."""

from hadoctor.command import sh
from hadoctor.repair.gate.prediction import Prediction, Risk
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.undo import PlannedUndo, UndoOutcome, UndoState
from hadoctor.repair.undo_items import UndoItem
from hadoctor.repair.verify.outages import Outage
from hadoctor.repair.work.step import Disruption, Harm
from hadoctor.report.change import question
from hadoctor.report.ending import ending_lines
from hadoctor.report.undo import undo_change, undo_ending
from tests.repair.tables import table

ITEM = UndoItem("id", "open the port", "kept")
MOVE = Prediction(losses=frozenset([LiveLoss(LossKind.MOVE, "web", "web moves")]))
FENCING = Prediction().with_risks([Risk("n1 may be fenced", harm=Harm.FENCING)])
FENCES = Prediction(losses=frozenset([LiveLoss(LossKind.FENCED, "n1", "the cluster fences n1")]))
NAME = 'Undo the change "open the port"'


@table("planned, asked", {
    "nothing is at stake": (PlannedUndo(ITEM, Prediction()), f"{NAME}?"),
    "a fencing": (PlannedUndo(ITEM, FENCES), f"n1 will be fenced. {NAME}?"),
    "a move": (PlannedUndo(ITEM, MOVE), f"There will be a short outage of web. {NAME}?"),
    "a risk": (PlannedUndo(ITEM, FENCING), f"This may get a node fenced. {NAME}?"),
    "a restart": (PlannedUndo(ITEM, Prediction(), disruption=Disruption.RESTART), f"{NAME}?"),
    "a rollout may move what is not predicted":
        (PlannedUndo(ITEM, Prediction(), disruption=Disruption.FAILOVER),
            f"This may cause an outage. {NAME}?"),
    "a long title": (PlannedUndo(ITEM._replace(title="long " * 30), MOVE),
        "There will be a short outage of web. Undo this change?"),
})  # fmt: skip
def test_the_question_names_the_worst_that_it_accepts(planned, asked):
    assert question([undo_change(planned)]) == asked


UNDONE = UndoOutcome(ITEM, UndoState.UNDONE)
MOVED = UNDONE._replace(may_have_interrupted=True)
DOWN = MOVED._replace(outages=(Outage("web", "web is down now", ("start web",)),))
AS_BEFORE = "hadoctor did not see any service stop or move"
NONE_DOWN = "services may have moved or restarted, but hadoctor did not see any stay down"
LATER = "to check the cluster: diagnose"
LOOK = ["next: find out what is wrong now:", "  $ diagnose"]


@table("outcomes, lines", {
    "nothing has moved": ([UNDONE], [AS_BEFORE, LATER]),
    "a move was accepted": ([MOVED], [NONE_DOWN, LATER]),
    "it was accepted earlier": ([MOVED, UNDONE], [NONE_DOWN, LATER]),
    "an outage": ([DOWN], ["OUTAGE: web is down now",
        "next: restore the service now, as root on a node:", "  $ start web"]),
    "an earlier outage":
        ([DOWN, UNDONE], ["an earlier undo caused an outage, which may not be over yet", *LOOK]),
    "harm": ([UNDONE._replace(regressions=("n2 left",))], ["the cluster is not as before: n2 left", *LOOK]),
    "it has failed": ([UNDONE._replace(state=UndoState.FAILED)], [AS_BEFORE, *LOOK]),
    "the node is lost": ([UNDONE._replace(state=UndoState.LOST)], ["the services were not checked", *LOOK]),
    "a no": ([UNDONE._replace(state=UndoState.DECLINED)], ["nothing was undone"]),
    "a yes and a no":
        ([UNDONE, UNDONE._replace(state=UndoState.DECLINED)], ["nothing more was undone", LATER]),
})  # fmt: skip
def test_the_ending_speaks_of_the_services_and_then_of_what_to_do(outcomes, lines):
    *earlier, last = outcomes
    ending = undo_ending(last, earlier, (), diagnose_command=sh("diagnose"), fix_command="fix")
    assert ["".join(text for _, text in line) for line in ending_lines(ending)] == lines


@table("prediction, disruption, expected", {
    "a restart": (Prediction(), Disruption.RESTART, False),
    "a failover": (Prediction(), Disruption.FAILOVER, True),
    "a predicted move": (MOVE, Disruption.NONE, True),
    "an affected resource": (Prediction(affected=frozenset(["web"])), Disruption.NONE, True),
})  # fmt: skip
def test_an_undo_that_may_interrupt_cannot_claim_that_nothing_moved(
    prediction, disruption, expected
):
    assert PlannedUndo(ITEM, prediction, disruption=disruption).may_interrupt is expected
