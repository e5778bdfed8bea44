"""Measures how many small deliberate bugs (mutants) the tests catch: `make mutants`.

mutmut writes the mutants. `mutmut run` would start pytest again for each, which takes far longer than the
tests. So the tests are collected once here, and each mutant gets a fork of that process."""

import argparse
import ast
import os
import pickle
import pwd
import re
import resource
import signal
import sys
import tempfile
import time
from collections import Counter, defaultdict
from difflib import ndiff
from fnmatch import fnmatchcase
from hashlib import sha256
from importlib import import_module
from importlib.machinery import SourceFileLoader
from importlib.util import spec_from_file_location
from pathlib import Path
from typing import NamedTuple

import pytest
from _pytest.runner import runtestprotocol
from mutmut.mutation.file_mutation import mutate_file_contents
from mutmut.mutation.trampoline import set_mutant_under_test
from mutmut.state import state

from tests.changed_code import changed_functions, module_name, nearby_tests

if sys.version_info >= (3, 11):
    import tomllib
else:
    import tomli as tomllib

OUTPUT = Path("build/mutants")
PYPROJECT = tomllib.loads(Path("pyproject.toml").read_text())


class Mutant(NamedTuple):
    name: str
    description: str
    digest: str


def chosen_lines(source, patterns):
    """Returns the lines of the functions and classes whose names match one of the patterns."""
    lines = set()
    for pattern in patterns:
        definitions = [
            node
            for node in ast.walk(ast.parse(source))
            if isinstance(node, ast.FunctionDef | ast.ClassDef) and fnmatchcase(node.name, pattern)
        ]
        if not definitions:
            sys.exit(f"no function or class is called {pattern}")
        for node in definitions:
            lines.update(range(node.lineno, node.end_lineno + 1))
    return lines


def comment_out_registrations(source, lines):
    """Turns each `@rule` and `@repairs` in the lines into a comment, and yields a call that replaces it."""
    for function in ast.parse(source).body:
        for decorator in getattr(function, "decorator_list", ()):
            call = ast.unparse(decorator)
            if call.startswith(("rule(", "repairs(")):
                for index in range(decorator.lineno - 1, decorator.end_lineno):
                    lines[index] = "#"
                yield f"\n{function.name} = {call}({function.name})"


def mutate(path, source, patterns):
    """Returns the code of a module in which each mutant can be switched on, and these mutants."""
    chosen = chosen_lines(source, patterns)
    # mutmut skips decorated functions, so it gets their decorators as comments. Their caches stay off,
    # because they would answer in place of a mutant.
    lines = source.split("\n")
    for number, line in enumerate(lines, 1):
        if number + 1 in chosen:
            line = re.sub(r"^( *)@(?=(lru_)?cache\b)", r"\1#", line)
            lines[number - 1] = re.sub(
                r"^( *)@(?:cached_)?(property|contextmanager)$", r"\1#@\2", line
            )
    registrations = "".join(comment_out_registrations(source, lines))
    mutated = mutate_file_contents(path, "\n".join(lines), chosen)
    lines = [line.strip() for line in mutated.code.split("\n")]

    def text(function):
        first, last = vars(mutated.line_span_by_function_name[function]).values()
        return [line.replace(function, "") for line in lines[first - 1 : last]]

    mutants = []
    for name in mutated.mutant_names:
        original = text(name.rpartition("_")[0] + "_orig")
        changes = [line for line in ndiff(original, text(name)) if line[0] in "+-"]
        place = f"{path}:{mutated.source_span_by_mutant_name[name].start_line}"
        digest = sha256(repr((name, text(name))).encode()).hexdigest()
        description = "\n    ".join([place, *changes])
        mutants.append((f"{module_name(path)}.{name}", description, digest))
    code = re.sub(r"#(@\w+\n *)(?=@_mutmut_mutated|def (?!x[_ǁ]))", r"\1", mutated.code)
    return code + registrations, mutants


class MutatedModule(SourceFileLoader):
    """Imports a module with its mutants. Its file, which is also sent to other nodes, stays as it is."""

    def __init__(self, selection, only_survivors):
        path, _, patterns = selection.partition(":")
        super().__init__(module_name(path), os.path.abspath(path))
        arguments = path, Path(path).read_text(), (patterns or "*").split(",")
        key = repr((arguments, PYPROJECT["tool"]["mutmut"], Path(__file__).read_text()))
        saved = OUTPUT / f"{self.name}.{sha256(key.encode()).hexdigest()[:12]}.pickle"
        if not saved.exists():
            saved.write_bytes(pickle.dumps(mutate(*arguments)))
        self.code, mutants = pickle.loads(saved.read_bytes())
        self.mutants = [Mutant(*mutant) for mutant in mutants]
        self.log = (OUTPUT / f"{self.name}.caught").open("a+" if only_survivors else "w+", 1)
        self.log.seek(0)
        self.caught = set(self.log.read().split())

    def find_spec(self, name, *_):
        return spec_from_file_location(name, self.path, loader=self) if name == self.name else None

    def get_code(self, _):
        return compile(self.code, f"<mutants of {self.name}>", "exec")


def passes(test):
    return not any(report.failed for report in runtestprotocol(test, log=False))


class Trial:
    """A plugin for pytest that runs the tests against each mutant."""

    def __init__(self, modules):
        self.modules = modules
        self.seconds = {}
        self.tests_by_function = defaultdict(list)
        self.passes_alone = {}

    def pytest_runtestloop(self, session):
        if session.testsfailed or not session.items:
            return None
        if os.geteuid() == 0:
            # A mutant may lose the argument that points it at a fake.
            nobody = pwd.getpwnam("nobody")
            os.setgroups([])
            os.setgid(nobody.pw_gid)
            os.setuid(nobody.pw_uid)
        with tempfile.TemporaryDirectory() as tempfile.tempdir:
            os.environ["HOME"] = tempfile.tempdir
            self.trace(session.items)
            counts = [self.try_module(module) for module in self.modules]
        print("", *counts, sep="\n")
        return True

    def trace(self, tests):
        """Finds the tests that reach each function, and sorts them by their cost."""
        set_mutant_under_test("stats")
        for test in tests:
            state()._stats.clear()
            start = time.process_time()
            if not passes(test):
                print(f"left out, as it fails without a mutant: {test.nodeid}")
                continue
            self.seconds[test] = time.process_time() - start
            for function in state()._stats:
                self.tests_by_function[function].append(test)
        for reaching in self.tests_by_function.values():
            reaching.sort(key=self.seconds.get)

    def try_module(self, module):
        survivors, unreached = 0, Counter()
        for mutant in module.mutants:
            if mutant.digest in module.caught:
                continue
            function = mutant.name.partition("__mutmut_")[0]
            tests = self.tests_by_function[function]
            if not tests:
                unreached[re.sub(r"\.x[_ǁ]|ǁ", ".", function)] += 1
            elif self.is_caught(mutant, tests):
                print(mutant.digest, file=module.log)
            else:
                survivors += 1
                print("survived:", mutant.description, flush=True)
        for function, count in unreached.items():
            print(f"no test reaches {function}: {count} mutants")
        total = len(module.mutants)
        return f"{total - survivors - unreached.total():5}/{total:<5} caught in {module.name}"

    def is_caught(self, mutant, tests):
        while tests and (test := self.first_failure(mutant.name, tests)):
            if test not in self.passes_alone:
                self.passes_alone[test] = not self.first_failure("", [test])
            tests.remove(test)
            if self.passes_alone[test]:
                # It probably catches the next mutant of this function too.
                tests.insert(0, test)
                return True
            print(f"left out, as it fails when it runs alone: {test.nodeid}")
        return False

    def first_failure(self, mutant_name, tests):
        """Returns the first test that fails, crashes or does not end with this mutant, if there is one."""
        reader, writer = os.pipe()
        child = os.fork()
        if not child:
            try:
                os.setsid()
                resource.setrlimit(resource.RLIMIT_AS, (2**31, 2**31))
                set_mutant_under_test(mutant_name)
                for test in tests:
                    # The first limit is on processor time, so that a busy machine catches no mutant.
                    signal.setitimer(signal.ITIMER_PROF, 1 + 10 * self.seconds[test])
                    signal.alarm(60 + int(200 * self.seconds[test]))
                    if not passes(test):
                        break
                    os.write(writer, b".")
            finally:
                os._exit(0)
        os.close(writer)
        with open(reader, "rb") as pipe:
            passed = len(pipe.read())
        os.waitpid(child, 0)
        return tests[passed] if passed < len(tests) else None


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("modules", nargs="*", metavar="FILE[:FUNCTION,...]")
    parser.add_argument("--base", default="HEAD", help="the commit before the change")
    parser.add_argument("--tests", nargs="*")
    parser.add_argument("--survivors", action="store_true", help="skip the mutants caught before")
    options = parser.parse_args()
    OUTPUT.mkdir(parents=True, exist_ok=True)
    selections = options.modules or changed_functions(options.base)
    if not selections:
        sys.exit(f"no function has changed since {options.base}; name another commit with BASE=")
    tests = options.tests or nearby_tests(selections, options.base)
    print(*selections, sep="\n")
    modules = [MutatedModule(selection, options.survivors) for selection in selections]
    sys.meta_path[:0] = modules
    for module in modules:
        if module.name.startswith("hadoctor.rules."):
            # The registry loads a rule from its file, unless it has been imported.
            import_module(module.name)
    # Each mutant must get the same examples.
    os.environ.pop("HADOCTOR_EXAMPLES", None)
    flags = "-q --tb=native --assert=plain -p no:cacheprovider -o tmp_path_retention_policy=none"
    return pytest.main(
        [*flags.split(), "-m", "not real and not lab and not installed", *tests],
        plugins=[Trial(modules)],
    )


if __name__ == "__main__":
    sys.exit(main())
