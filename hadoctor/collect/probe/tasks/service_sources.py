"""Reads on the node the texts that say how a service is run: its unit or agent, the scripts and settings
that these name, and its configuration. This module also runs under Python 3.6."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.tasks.config_settings import config_lines
from hadoctor.collect.probe.tasks.local_files import LocalFiles
from hadoctor.collect.probe.tasks.paths import FILE, FOLDER, is_below
from hadoctor.collect.probe.tasks.script_calls import (
    interpreter,
    python_imports,
    shell_calls,
    without_prose,
)
from hadoctor.collect.probe.tasks.unit_arguments import EXEC_COMMAND
from hadoctor.collect.probe.world import PROGRAM_FOLDERS, World

UNIT_SOURCES = (
    "ExecStartPre,ExecStart,ExecStartPost,ExecStop,ExecStopPost,Environment,EnvironmentFiles"
    ",WorkingDirectory,RootDirectory,RootImage,Requires,Wants,BindsTo"
    ",StateDirectory,LogsDirectory,CacheDirectory"
)
"""The properties of a unit that `ServiceSources` needs."""
FILES_MAX, LINES_MAX, PATHS_MAX = 24, 20000, 400
_SYSTEM_FOLDERS = ("/bin", "/sbin", "/lib", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/libexec")
_PATH = re.compile(r"(?<![\w/.})])(?:/[\w.@+-]+){2,20}")
_SETTINGS_FILE = re.compile(
    r"/etc/(?:default|sysconfig)/.*|.*[./](?:conf|cfg|cnf|ini|env|ya?ml|json|toml|properties)"
)
_SHELL = re.compile(r"(?:.*/)?(?:ba|da|k|z)?sh")


class ServiceQuestion(NamedTuple):
    """What the CIB and the catalogue of services say about a resource."""

    id: str
    is_running: bool = False
    unit: str = ""
    script: str = ""
    """The path of its agent or init script, unless that is a well-known one."""
    config: str = ""
    parameters: Sequence[str] = ()
    """Each as `name=value`."""
    process_names: Sequence[str] = ()
    is_catalogued: bool = False
    """Whether the scripts of its package are known to call commands that they can do without."""
    shares_files: bool = False
    """Whether it depends on a file system that the cluster moves."""


class ServiceSources:
    """The texts of one service on this node, and what they call."""

    def __init__(
        self, world: World, files: LocalFiles, service: ServiceQuestion, unit: list[tuple[str, str]]
    ) -> None:
        self._files, self._service, self.unit = files, service, dict(unit)
        self.lines: list[tuple[str, str]] = []
        """Each line without its comment, and its place. They may have secrets."""
        self.paths: dict[str, str] = {}
        """The absolute paths in these lines, each with its first place."""
        self.commands: dict[str, str] = {}
        """The commands that are called, each with the caller. The next two have included files and Python
        modules in the same way."""
        self.includes: dict[str, str] = {}
        self.imports: dict[str, str] = {}
        self.agent_paths: list[str] = []
        """The paths in the parameters of an agent that is not read. It may correct their owner."""
        self._read = {service.config}
        self._module_folders: list[str] = []
        # The paths of such a unit are not those of the node.
        if self.unit.get("RootDirectory") or self.unit.get("RootImage"):
            return
        for parameter in service.parameters:
            self._add_line(parameter, f"the parameter {parameter.partition('=')[0]}")
        if not service.script:
            self.agent_paths = [*self.paths]
        for key, value in unit:
            self._add_property(key, value)
        self._add_file(service.script)
        self._follow()
        if service.config:
            for line, place in config_lines(world, service.config, files.hidden_folders, {}):
                self._add_line(line, place)

    def starts(self, unit: str) -> bool:
        """Returns whether the service starts another unit, as a dependency or with systemctl."""
        name = unit.rpartition(".")[0]
        wanted = " ".join(self.unit.get(key, "") for key in ("Requires", "Wants", "BindsTo"))
        if {unit, f"{name}.socket"} & {*wanted.split()}:
            return True
        named = re.compile(rf"(?<![\w.-]){re.escape(name)}(?![\w-])")
        has_systemctl = "systemctl" in map(os.path.basename, self.commands)
        return has_systemctl and any(named.search(line) for line, _ in self.lines)

    def _add_line(self, line: str, place: str) -> None:
        if line and len(self.lines) < LINES_MAX:
            self.lines.append((line[:1000], place))
            for path in _PATH.findall(line[:1000])[: max(0, PATHS_MAX - len(self.paths))]:
                self.paths.setdefault(path, place)

    def _add_property(self, key: str, value: str) -> None:
        place, command = f"{key} of {self._service.unit}", EXEC_COMMAND.match(value)
        if key == "Environment":
            for variable in re.split(r""" (?=["']?\w+=)""", value):
                self._add_line(variable, place)
        elif key == "EnvironmentFiles":
            self._add_file(value.rpartition(" (")[0])
        elif command:
            self._add_command(command[1], command[2].strip(), place)

    def _add_command(self, program: str, arguments: str, place: str) -> None:
        self.commands.setdefault(program, place)
        for part in (program, *re.split(r" (?=-)", arguments)):
            self._add_line(part, place)
        folder = self.unit.get("WorkingDirectory", "").lstrip("!-")
        if folder.startswith("/"):
            self._module_folders.append(folder)
            for name in re.findall(r"(?<!\S)[\w.][\w./-]*\.\w+(?!\S)", arguments):
                self.paths.setdefault(os.path.join(folder, name), place)
        if _SHELL.fullmatch(program) and arguments.startswith("-"):
            self._add_shell(arguments.partition(" ")[2], place)
        elif "python" in program:
            self.imports.update(dict.fromkeys(re.findall(r"(?<!\S)-m (\w+)", arguments)[:1], place))

    def _follow(self) -> None:
        """Reads the scripts and settings that are named, and those that these name."""
        count = -1
        while count < len(self._read):
            count = len(self._read)
            for path in [*self.paths]:
                is_packaged = self._service.is_catalogued and is_below(path, _SYSTEM_FOLDERS)
                # The functions that all agents or init scripts share call many optional commands.
                if is_packaged or is_below(path, ("/usr/lib/ocf/lib", "/lib/lsb", "/etc/init.d")):
                    continue
                is_source = path.endswith((".sh", ".py")) or _SETTINGS_FILE.fullmatch(path)
                is_own = not is_below(path, _SYSTEM_FOLDERS) or self._is_started(path)
                if is_source or (is_own and self._files.read(path, 2) == b"#!"):
                    self._add_file(path)
            for name in [*self.imports]:
                path = self.find_module(name)
                if not re.search(r"/lib(?:64)?/python", path):
                    self._add_file(path if path.endswith(".py") else f"{path}/__init__.py")

    def _is_started(self, path: str) -> bool:
        """Returns whether the unit or a parameter names a path, rather than a script."""
        return not self.paths[path].startswith("/")

    def _add_file(self, path: str) -> None:
        is_new = path.startswith("/") and path not in self._read and len(self._read) < FILES_MAX
        text = self._files.text(path) if is_new else None
        if text is None:
            return
        self._read.add(path)
        for number, line in enumerate(without_prose(text).split("\n"), 1):
            self._add_line(
                re.sub(r"(?<!\S)#.*|^\s*(?:;|//).*", "", line[:1000]).strip(), f"{path}:{number}"
            )
        program = interpreter(text)
        is_executed = path == self._service.script or path in self.commands
        if program and is_executed:
            self.commands.setdefault(program, path)
        if "python" in program or path.endswith(".py"):
            self._module_folders.append(os.path.dirname(self._files.state(path).real_path))
            for name in python_imports(text):
                self.imports.setdefault(name, path)
        elif _SHELL.fullmatch(program) or path.endswith(".sh"):
            self._add_shell(text, path)

    def _add_shell(self, script: str, origin: str) -> None:
        commands, includes = shell_calls(script)
        for name in commands:
            self.commands.setdefault(name, origin)
        for path in includes:
            self.includes.setdefault(path, origin)
        # The script may have put these paths together from variables.
        for path in (name for name in (*commands, *includes) if name.startswith("/")):
            self.paths.setdefault(path, origin)

    def find_command(self, name: str) -> str:
        """Returns the path of a command, or an empty string. Any folder that is named may be in PATH."""
        paths = (
            os.path.join(folder, name) for folder in (*PROGRAM_FOLDERS, *self._named_folders())
        )
        return next(filter(self._files.may_exist, paths), "")

    def find_module(self, name: str) -> str:
        """Returns the file or folder of a Python module, or an empty string."""
        paths = (
            f"{folder}/{name}{suffix}"
            for folder in (*self._module_folders, *self._python_folders(), *self._named_folders())
            for suffix in (".py", "")
        )
        return next((path for path in paths if self._files.state(path).kind in (FILE, FOLDER)), "")

    def _named_folders(self) -> Iterator[str]:
        return (path for path in [*self.paths] if self._files.state(path).kind == FOLDER)

    def _python_folders(self) -> Iterator[str]:
        """Yields the folders with modules: those of a virtual environment, and those of the system."""
        named = (*self.paths, *self.commands)
        prefixes = {path.rpartition("/bin/")[0] for path in named if "/bin/" in path}
        virtual = sorted(path for path in prefixes if self._files.may_exist(f"{path}/pyvenv.cfg"))
        for prefix in (*virtual, "/usr/local", "/usr"):
            for lib in ("lib", "lib64"):
                for folder in self._files.children(f"{prefix}/{lib}"):
                    if os.path.basename(folder).startswith("python"):
                        yield from (f"{folder}/site-packages", f"{folder}/dist-packages", folder)
