"""The ways to lose a command. mypy checks this file, and fails if `tests/mypy_commands.py` misses one,
because its comment is then unused. pytest does not run it."""

from hadoctor.command import Command, Instructions, in_order, mentioned, sh


def lost(command: Command, steps: Instructions, several: tuple[Command, ...]) -> list[str]:
    return [
        f"run {command}",  # type: ignore[lost-command]
        f"{command}",  # type: ignore[lost-command]
        f"first, {steps}",  # type: ignore[lost-command]
        f"run {command if several else None}",  # type: ignore[lost-command]
        "run {name}".format(name=command),  # type: ignore[lost-command]  # noqa: UP032
        "run " + command,  # type: ignore[lost-command]
        command + " now",  # type: ignore[lost-command]
        " && ".join(several),  # type: ignore[lost-command]
    ]


def kept(command: Command, steps: Instructions) -> list[str]:
    return [in_order("run", command, steps), sh("sudo {}", command), f"{mentioned(command)} failed"]
