"""Prepares SBD and its watchdog for the next boot. Nothing here opens a watchdog, writes to an SBD
disk or starts sbd: systemd starts it only together with corosync."""

from hadoctor import thing
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.kinds import SbdFile
from hadoctor.facts.node.sbd_disks import SbdDisks
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.watchdogs import Softdog, Watchdogs
from hadoctor.model.distributions import EDITOR
from hadoctor.phrase import IF_WANTED, is_masked
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.planners.systemd import RELOAD, enable, framed
from hadoctor.repair.procedures.script import while_stopped
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import DROP_IN
from hadoctor.repair.step import Disruption

_FILE = "/etc/modules-load.d/hadoctor-watchdog.conf"
_SOFTDOG = b"# hadoctor:FEN023\nsoftdog\n"
_TITLE = "start sbd together with corosync"
_LOADED = "load softdog at boot"
_UNPROTECTED = "the cluster must restart here, because without sbd nothing resets this node"


@repairs("FEN005")
def at_boot(
    context: Context,
    services: Services,
    watchdogs: Watchdogs | Unknown,
    disks: SbdDisks | Unknown,
    site: Site,
) -> Repairs:
    cures = tuple(one for one in context.found if thing.unit("sbd") in one.finding.about)
    unit = services.get("sbd")
    if not cures or unit is None or not services.systemd:
        return
    why = _against(watchdogs, disks)
    if unit.masked or why:
        if why not in ("", _UNPROTECTED):
            then = "Fix that first: otherwise neither sbd nor Pacemaker starts. Then, on this node:"
        elif unit.masked:
            why, then = is_masked("sbd"), IF_WANTED
        else:
            then = "On this node:"
        yield context.procedure(
            _TITLE,
            why,
            then,
            while_stopped(
                site,
                *([("systemctl", "unmask", "sbd")] if unit.masked else []),
                ("systemctl", "enable", "sbd"),
            ),
            cures=cures,
        )
    elif unit.state == "disabled":
        yield context.repair(
            _TITLE,
            enable("sbd"),
            cures=cures,
            disruption=Disruption.RESTART,
            risk="takes effect when corosync starts next; if sbd then fails, Pacemaker does not start",
        )


def _against(watchdogs: Watchdogs | Unknown, disks: SbdDisks | Unknown) -> str:
    """Why sbd could not start, and would keep Pacemaker from starting."""
    if isinstance(watchdogs, Unknown) or not watchdogs.found:
        return "sbd would not start without a watchdog, and Pacemaker would not start without sbd"
    if isinstance(disks, Unknown):
        return f"cannot check the SBD disks: {disks.why}"
    if not disks.disks:
        return _UNPROTECTED
    if not disks.enough:
        lost = next(one for one in disks.disks if one.trouble)
        return f"sbd cannot use '{lost.path}': {lost.trouble}"
    return ""


@repairs("FEN022")
def time_to_start(
    context: Context, services: Services, settings: SbdFile, disks: SbdDisks | Unknown
) -> Repairs:
    cures = tuple(r for r in context.found if thing.unit("sbd") in r.finding.about)
    first = None if isinstance(disks, Unknown) else disks.first
    wait = settings.sbd.delay(first.msgwait if first is not None else None)
    if not cures or not wait or not services.systemd:
        return
    if not context.exists(DROP_IN):
        yield context.repair(
            "raise the start timeout of sbd above its start delay",
            *framed(RELOAD, *context.new_file(DROP_IN, start_timeout(wait))),
            cures=cures,
        )


def start_timeout(delay: int) -> bytes:
    """The drop-in: the delay plus a fifth of it, as in crmsh, or plus 30 seconds if that is more."""
    seconds = delay + max(30, -(-delay // 5))
    return f"# hadoctor:FEN022\n[Service]\nTimeoutStartSec={seconds}\n".encode()


@repairs("FEN023")
def softdog_at_boot(context: Context, softdog: Softdog) -> Repairs:
    cures = tuple(r for r in context.found if isinstance(r.finding.data, Softdog))
    if not cures or not softdog.loaded:
        return
    if softdog.denied or context.exists(_FILE):
        yield context.procedure(
            _LOADED,
            f"{softdog.denied} prevents it, probably on purpose"
            if softdog.denied
            else f"{_FILE} exists but does not load it",
            *(
                [sh("$ {} -- {}    # remove: blacklist softdog", EDITOR, softdog.denied)]
                * bool(softdog.denied)
            ),
            *([] if softdog.at_boot else ["$ echo softdog > /etc/modules-load.d/watchdog.conf"]),
            "$ systemctl restart systemd-modules-load",
            cures=cures,
        )
        return
    yield context.repair(_LOADED, *context.new_file(_FILE, _SOFTDOG), cures=cures)


@repairs("FEN023")
def watchdog(context: Context) -> Repairs:
    """Only somebody who knows the machine can choose the driver."""
    if any(isinstance(one.finding.data, Watchdogs) for one in context.found):
        yield context.procedure(
            "set up a watchdog",
            "hadoctor cannot know which driver fits this machine, and a wrong one can reset it",
            "Load the driver of the hardware (iTCO_wdt, hpwdt, ipmi_watchdog, i6300esb …). If there is none,"
            " use softdog:",
            "  modprobe DRIVER && echo DRIVER > /etc/modules-load.d/watchdog.conf",
            "$ cat /sys/class/watchdog/*/identity",
        )
