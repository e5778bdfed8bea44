"""The agent that asks a fence device for the status of a plug. Only --probe-fencing sends it to a node.

It reads the device's parameters itself, so that passwords stay on the node. It runs the fence agent itself
too, so the call does not use the fencer's queue. The fence agent is ended after the device's fencing timeout
(at most `MAX_SECONDS` in `probe.fencing.plugs`), and when hadoctor ends."""

from __future__ import annotations

import os
import re
import threading
from collections.abc import Mapping
from xml.etree.ElementTree import Element, ParseError, fromstring

from hadoctor.collect.probe.fencing.status_input import status_input
from hadoctor.collect.probe.process_list import ProcessList
from hadoctor.collect.probe.programs import end_running_programs, find_program, run_program
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks.cib_pairs import CIB_SECRET, pair_values
from hadoctor.collect.probe.world import ENVIRONMENT, CommandResult
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.plugs import PlugState

SECRETS_FOLDER = "/var/lib/pacemaker/lrm/secrets"
_SECRET_NAME = re.compile("passw(or)?d$|_key$|_kg$|community")
_ERROR_LINE = re.compile(r"(?m)^[\d :,-]*ERROR:(?:root:)? *(?!Please use)(?:Failed: )?(\S.*)")
_ENVIRONMENT = {name: value for name, value in ENVIRONMENT.items() if name != "HOME"}
"""The agents for clouds look for credentials in root's real home."""
_FENCER_NAMES = ("pacemaker-fenced", "stonithd")
_PROXY_VARIABLE = re.compile("(https?|all|no)_proxy", re.IGNORECASE)
_URL_LOGIN = re.compile(r"[^\s/:]+:(?!//)\S*@")
_asking = threading.Lock()


def plug_status(
    world: System,
    device: str,
    agent: str,
    pairs: Mapping[str, str],
    node: str,
    plug: str,
    limit: float,
) -> tuple[PlugState, str]:
    """Returns the state of a node's plug, with the reason. `pairs` has the id of each parameter's pair."""
    values = pair_values(world.run)
    parameters = {}
    for name, pair in pairs.items():
        value = values.get(pair)
        if value == CIB_SECRET:
            value = _stored_secret(world, device, name)
        if value is None:
            return PlugState.SKIPPED, f"the value of {name!r} cannot be read"
        parameters[name] = value
    why = _why_not_now(world, node)
    if why:
        return PlugState.SKIPPED, why
    state, text = call_agent(agent, parameters, node, plug, limit)
    for name, value in parameters.items():
        if value and (_SECRET_NAME.search(name) or values[pairs[name]] == CIB_SECRET):
            text = text.replace(value.strip(' "') or value, "***")
    # An error may quote the URL of a proxy.
    return state, _URL_LOGIN.sub("***@", text[:2000])[:200]


def call_agent(
    agent: str, parameters: Mapping[str, str], node: str, plug: str, limit: float
) -> tuple[PlugState, str]:
    """This is the only place where hadoctor starts a fence agent to contact a device."""
    text = status_input(agent, parameters, node, plug)
    if isinstance(text, Unknown):
        return PlugState.NO_TEST, text.why
    program = find_program(agent)
    if isinstance(program, Unknown):
        return PlugState.FAILED, program.why
    environment = {**_ENVIRONMENT, **_fencer_proxies()}
    # `run_program` fills and closes the pipe before it starts the agent, so the input is never cut off.
    # With any argument, the agent would ignore that input.
    result = run_program((program,), limit, stdin=text, environment=environment)
    if isinstance(result, Unknown):
        has_run = result.kind is Missing.NO_ANSWER
        return PlugState.FAILED if has_run else PlugState.SKIPPED, result.why
    return read_answer(result)


def _fencer_proxies() -> dict[str, str]:
    """Returns the proxy variables of the running fencer, which its agents inherit."""
    world = System()
    fencers = ProcessList(lambda process: process).named(_FENCER_NAMES)
    if isinstance(fencers, Unknown):
        return {}
    for fencer in fencers:
        # Any user can give a process that name, and the proxy may see the device's password.
        status = world.read(f"/proc/{fencer.pid}/status")
        if isinstance(status, Unknown) or b"\nUid:\t0\t" not in status:
            continue
        environ = world.read(f"/proc/{fencer.pid}/environ")
        if not isinstance(environ, Unknown):
            return proxy_variables(environ)
    return {}


def proxy_variables(environ: bytes) -> dict[str, str]:
    pairs = (entry.partition("=") for entry in os.fsdecode(environ).split("\0"))
    return {name: value for name, _, value in pairs if _PROXY_VARIABLE.fullmatch(name)}


def read_answer(result: CommandResult) -> tuple[PlugState, str]:
    # The exit code is not enough, as Python also exits with 2 if it cannot read the agent.
    if result.code == 0 and "Status: ON" in result.out:
        return PlugState.ON, ""
    if result.code == 2 and "Status: OFF" in result.out:
        return PlugState.OFF, ""
    errors = _ERROR_LINE.findall(result.err)
    why = errors[0] if errors else f"the agent exited with code {result.code}, without a status"
    return PlugState.FAILED, why


def _stored_secret(world: System, device: str, name: str) -> str | None:
    if "/" in device + name:
        return None
    data = world.read(f"{SECRETS_FOLDER}/{device}/{name}")
    if isinstance(data, Unknown):
        return None
    # Pacemaker reads only the first line. Invalid bytes stay unprintable, and so are refused later.
    return data.decode("utf-8", "surrogateescape").partition("\n")[0].rstrip()


def _why_not_now(world: System, target: str) -> str:
    """A device may have only one session, which a real fencing needs. So this precedes each call."""
    status = _xml(world, "crm_mon", "-1")
    history = _xml(world, "stonith_admin", "--history", "*", "--verbose")
    if status is None or history is None:
        return "it is unknown whether a fencing is pending"
    if any(event.get("status") == "pending" for event in history.iter("fence_event")):
        return "a fencing is pending"
    nodes = status.findall("nodes/node")
    for node in nodes:
        if node.get("unclean") == "true":
            return f"{node.get('name')} is unclean"
    online = [node.get("name") for node in nodes if node.get("online") == "true"]
    return "" if target in online else f"{target} is not online"


def _xml(world: System, *command: str) -> Element | None:
    result = world.run(*command, "--output-as=xml", limit=8.0)
    if isinstance(result, Unknown) or not result.ok:
        return None
    try:
        return fromstring(result.out)
    except ParseError:
        return None


def _status(
    device: str, agent: str, pairs: list[tuple[str, str]], node: str, plug: str, limit: float
) -> tuple[str, str]:
    with _asking:
        state, why = plug_status(System(), device, agent, dict(pairs), node, plug, limit)
    return state.value, why


def finish() -> None:
    """Ends the fence agent, even one that is just starting. The lock is kept, so that no other starts."""
    while not _asking.acquire(timeout=0.02):
        end_running_programs()


QUESTIONS = {"status": _status}
