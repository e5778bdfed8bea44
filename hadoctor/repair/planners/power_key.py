"""Makes systemd-logind ignore the power button on hosts that are fenced through their management board."""

import os

from hadoctor.command import sh
from hadoctor.facts.node.power_key import PowerKey
from hadoctor.model.distributions import EDITOR
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.planners.systemd import framed
from hadoctor.repair.step import Disruption, Run

_FILE = "/etc/systemd/logind.conf.d/99-hadoctor.conf"
_IGNORE = b"# hadoctor:FEN024\n[Login]\nHandlePowerKey=ignore\n"
_AGAIN = ("systemctl", "kill", "--kill-who=main", "--signal=HUP", "systemd-logind.service")
"""It reloads its files and keeps its sessions."""
_TITLE = "make systemd-logind ignore the power button"
_RISK = (
    "pressing the power button no longer shuts the host down; holding it for some seconds still cuts"
    " the power"
)


@repairs("FEN024")
def ignored(context: Context, key: PowerKey) -> Repairs:
    if key.action == "ignore":
        yield context.repair(
            "reload the configuration of systemd-logind",
            Run(_AGAIN),
            disruption=Disruption.RELOAD,
            risk=_RISK,
        )
        return
    later = os.path.dirname(key.origin).endswith(".d") and os.path.basename(key.origin)
    if context.exists(_FILE) or (later or "") > os.path.basename(_FILE):
        yield context.procedure(
            _TITLE,
            f"{key.origin} overrides the setting",
            sh("$ {} -- {}    # HandlePowerKey=ignore", EDITOR, key.origin),
            sh("$ {}", _AGAIN),
        )
        return
    yield context.repair(
        _TITLE,
        *framed(_AGAIN, *context.new_file(_FILE, _IGNORE)),
        disruption=Disruption.RELOAD,
        risk=_RISK,
    )
