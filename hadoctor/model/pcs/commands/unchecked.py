"""The pcs commands that change a configuration, but are only listed as not checked."""

from __future__ import annotations

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.pcs import Invocation


@command("cluster edit", "config restore", "config checkpoint restore", "config import-cman")
def skip_replacement(_cib: Cib, invocation: Invocation) -> None:
    raise NotUnderstoodError("the configuration that it loads is not in this file", invocation.at)


@command(
    *("booth create", "booth delete", "booth remove", "cluster rename", "cluster localnode"),
    *("cluster node rename-cib", "cluster node rename-corosync"),
)
def skip_unknown_effect(_cib: Cib, invocation: Invocation) -> None:
    raise NotUnderstoodError("its effect is unknown", invocation.at)


@command(
    *("booth setup", "booth destroy", "booth pull", "booth enable-authfile"),
    *("booth clean-enable-authfile", "booth ticket add", "booth ticket delete"),
    *("booth ticket remove", "cib element description", "resource description"),
    *("stonith description", "cluster authkey", "cluster cib-upgrade", "cluster config uuid"),
    *("cluster node add-outside", "cluster node clear", "cluster uidgid add", "cluster uidgid rm"),
    *("cluster uidgid delete", "cluster uidgid remove", "dr destroy", "dr set-recovery-site"),
    *("qdevice setup", "qdevice destroy", "stonith sbd device setup"),
)
def record_unchecked(cib: Cib, invocation: Invocation) -> None:
    """Records a command as not checked. No check of the other commands depends on its effect."""
    why = "a command whose settings hadoctor does not read"
    cib.notices.unchecked.append(Unchecked(why, invocation.at))
