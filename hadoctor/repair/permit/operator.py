"""How repairs talk to the person who runs them. The command line implements this for a terminal."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractContextManager
from typing import TYPE_CHECKING, Protocol, runtime_checkable

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.repair.gate.jobs import Job
    from hadoctor.repair.permit.events import Event
    from hadoctor.repair.permit.needs import Need


class UsageError(Exception):
    """Nothing was changed, as the request is incomplete or does not fit the cluster."""


class Operator(Protocol):
    """What both a repair and an undo need from the person."""

    def can_be_asked(self) -> bool:
        """Returns whether somebody is there to answer questions."""

    def ask_cluster_name(self, name: str) -> str:
        """Asks to confirm a stop of all nodes by typing `name`, and returns what was typed."""

    def progress(self, activity: str) -> AbstractContextManager[None]:
        """Shows the activity while the block runs."""

    def tell_step(self, text: str) -> None:
        """Reports a step of a running change, or what it waits for."""


class RepairOperator(Operator, Protocol):
    def confirm_keeping(self, seconds_left: int, /) -> bool:
        """Asks whether to keep a repair that could have cut the connection. No answer in time is no."""

    def say(self, text: str) -> None:
        """Reports what delays or limits the planning."""

    def tell(self, event: Event) -> None:
        """Reports a plan, or what has become of a job."""


@runtime_checkable
class DialogueOperator(RepairOperator, Protocol):
    """The operator of a run in which a person at a terminal decides."""

    def confirm_connecting(
        self, diagnosis: Diagnosis, nodes: Sequence[str], need: Need, codes: Sequence[str]
    ) -> bool:
        """Shows the diagnosis of this node, and asks whether to connect to the other nodes. `codes` name the
        findings that would be repaired with them."""

    def confirm_changes(self, jobs: Sequence[Job]) -> bool:
        """Shows these jobs with their effects and risks, and asks whether to apply all of them."""
