"""The portable archive. tests/lab/test_portable.py repairs a node with it."""

import os
import platform
import re
import runpy
import shutil
import ssl
import subprocess
import sys
import tarfile
import tempfile

import pytest

from hadoctor import __version__
from tests import old_python
from tests.collect.probe.test_client import certificate, serving
from tests.required import require
from tests.stacks.stack import CHECKOUT

from .built import archive
from .namespace import isolated
from .questions import QUESTIONS, assert_answered, script
from .test_install import EXAMPLE

__all__ = ["archive", "certificate"]
pytestmark = pytest.mark.real

NAME = f"hadoctor-{__version__}-linux-{platform.machine()}"
PYTHON = "python/bin/python3"


def run(*command, code=0, **options):
    done = subprocess.run(command, capture_output=True, text=True, timeout=300, **options)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.fixture(scope="module")
def folder(archive, tmp_path_factory):
    parent = tmp_path_factory.mktemp("with a space")
    run("tar", "xf", archive, cwd=parent)
    return parent / NAME


@pytest.fixture(scope="module")
def old_root(folder, tmp_path_factory):
    """A root folder with only the glibc of RHEL 8, and the archive as /opt."""
    require(None if os.geteuid() == 0 else "needs root")
    scratch = tmp_path_factory.mktemp("glibc")
    package = f"sysroot_linux-{platform.machine().removeprefix('x86_')}=2.28"
    create = "micromamba create --quiet --yes --no-deps --override-channels --channel=conda-forge"
    run(*create.split(), f"--prefix={scratch}/conda", package)
    root = scratch / "root"
    shutil.copytree(*scratch.glob("conda/*-conda-*/sysroot/lib64"), root / "lib64", symlinks=True)
    shutil.rmtree(scratch / "conda")
    (root / "lib").symlink_to("lib64")
    shutil.copytree(folder, root / "opt", copy_function=os.link)
    for name in ("proc", "tmp", "work", "shell"):
        (root / name).mkdir()
    # The command is a shell script. This machine's shell needs its own glibc, which only it gets.
    for path in ("/bin/sh", *re.findall(r"/\S+", run("ldd", "/bin/sh"))):
        shutil.copy(path, root / "shell" / ("loader" if "/ld-" in path else ""))
    return root


def python_in(root, code):
    enter = "unshare", f"--root={root}", "--wd=/opt/lib", "--mount-proc"
    return run(*enter, f"/opt/{PYTHON}", "-EBc", code).strip()


def test_it_runs_in_an_empty_root_with_the_glibc_of_rhel_8(old_root):
    code = "import os, psutil; print(os.confstr('CS_GNU_LIBC_VERSION'), psutil.Process().name())"
    assert python_in(old_root, code) == "glibc 2.28 python3"
    shell = "/shell/loader --library-path /shell /shell/sh"
    program = f"unshare --root={old_root} --wd=/work --mount-proc {shell} /opt/hadoctor"
    # The other two need Pacemaker's scheduler.
    questions = [one for one in QUESTIONS if not one.arguments.startswith(("why", "plan"))]
    asked = script(program, old_root / "work", questions)
    isolated(f"mount -o bind,ro ../opt ../opt\n{asked}", old_root / "work")
    assert_answered(old_root / "work", questions)


@pytest.mark.parametrize(
    "bundle", ["ssl/certs/ca-certificates.crt", "pki/tls/certs/ca-bundle.crt", "ssl/ca-bundle.pem"]
)
def test_it_trusts_the_certificates_that_the_node_trusts(bundle, old_root, certificate):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, f"{certificate}.key")
    shutil.rmtree(old_root / "etc", ignore_errors=True)
    with serving(b"HTTP/1.1 200 OK\r\n\r\n", context) as (port, _):
        get = f"get('127.0.0.1', {port}, True, 'shop.example.org')"
        code = f"from hadoctor.collect.probe.client import get; print({get})"
        assert "not trusted" in python_in(old_root, code)
        run("install", "-D", certificate, old_root / "etc" / bundle)
        reply = python_in(old_root, code)
    assert "status=200" in reply
    assert "not trusted" not in reply


def test_it_answers_through_a_link(folder, tmp_path):
    (tmp_path / "link").symlink_to(folder / "hadoctor")
    run("sh", "-c", script("./link", tmp_path), cwd=tmp_path)
    assert_answered(tmp_path)
    assert __version__ in run("sh", "hadoctor", "--version", cwd=folder)


def test_it_says_that_it_is_typed(folder):
    assert list(folder.glob("**/hadoctor/py.typed"))


def test_the_command_alone_says_what_it_lacks(folder, tmp_path):
    assert "Unpack the whole archive" in run(shutil.copy(folder / "hadoctor", tmp_path), code=2)


@pytest.mark.parametrize("settings", [(), ("PYTHONHOME", "PYTHONPATH", "LD_LIBRARY_PATH")], ids=len)
def test_programs_get_the_environment_of_the_user(settings, folder, tmp_path):
    """The browser stands for the programs that inherit it. The settings must not affect hadoctor."""
    for name in ("json.py", "libz.so.1"):
        (tmp_path / name).write_text("raise SystemExit(9)")
    browser = tmp_path / "browser"
    browser.write_text("#!/bin/sh\nenv > inherited\n")
    browser.chmod(0o755)
    env = {"PATH": os.defpath, "LANG": "C.UTF-8", "BROWSER": str(browser)}
    env |= dict.fromkeys((*settings, "TMPDIR", "PWD"), str(tmp_path))
    run(folder / "hadoctor", "check", "--exit-zero", "--open", EXAMPLE, cwd=tmp_path, env=env)
    # bash sets the two that are left out.
    inherited = re.findall(r"(?m)^(?!_=|SHLVL=)(\w+)=(.*)", (tmp_path / "inherited").read_text())
    assert dict(inherited) == env


def test_it_has_one_folder_that_only_root_can_change(archive):
    assert archive.name == f"{NAME}.tar.xz"
    with tarfile.open(archive) as packed:
        found = {(one.name.split("/")[0], one.uid, one.uname, one.mode) for one in packed}
    assert found == {(NAME, 0, "root", 0o644), (NAME, 0, "root", 0o755)}


def test_openssl_reads_nothing_from_the_folder_of_the_build(folder):
    code = "import ssl; print(ssl.get_default_verify_paths().openssl_cafile)"
    assert not run(folder / PYTHON, "-IBc", code).startswith(tempfile.gettempdir())


def test_nothing_needs_a_newer_glibc_than_the_manual_says(folder):
    binaries = b"".join(path.read_bytes() for path in (folder / PYTHON, *folder.rglob("*.so*")))
    assert max(map(int, re.findall(rb"\0GLIBC_2\.(\d+)", binaries))) <= 17


def test_each_part_has_its_licence(folder):
    licensed = {path.parent.name for path in folder.glob("licences/*/*")}
    libraries = {path.name.split("-")[0].lower() for path in folder.glob("lib/*.dist-info")}
    assert licensed >= libraries | {"hadoctor", "psutil", "python", "openssl", "libffi", "libzlib"}


def test_another_relocatable_python_can_be_included(folder, tmp_path):
    """The archive's own serves as one that conda has not installed."""
    copy = runpy.run_path(str(CHECKOUT / "packaging/runtime.py"))["copy"]
    copy(folder / PYTHON, tmp_path / "python", tmp_path / "licences")
    loaded = run(tmp_path / PYTHON, "-IBc", "import ssl; print(open('/proc/self/maps').read())")
    assert f"{tmp_path}/python/lib/libssl" in loaded
    assert str(folder) not in loaded


def refusal(tmp_path, *options, **environment):
    command = sys.executable, CHECKOUT / "packaging/portable.py", tmp_path / "dist", *options
    said = run(*command, code=1, env=os.environ | environment)
    assert said.startswith("cannot build the portable archive: ")
    assert not (tmp_path / "dist").exists()
    return said


def test_the_builder_needs_micromamba_or_a_python(tmp_path):
    assert re.search("Install micromamba, or .*PORTABLE_PYTHON=", refusal(tmp_path, PATH="/none"))


def test_the_builder_refuses_an_unsuitable_python(folder, tmp_path):
    assert "No such file" in refusal(tmp_path, "--python=/none")
    assert "not a Python" in refusal(tmp_path, "--python=true")
    assert "older than Python 3.10" in refusal(tmp_path, "--python", old_python.needed())
    without_zlib = shutil.ignore_patterns("libz.*", "__pycache__")
    shutil.copytree(folder / "python", tmp_path / "python", ignore=without_zlib)
    assert "not relocatable, as it needs libz" in refusal(tmp_path, "--python", tmp_path / PYTHON)


def test_the_error_about_an_old_python_names_the_ways_out():
    old = run(old_python.needed(), CHECKOUT / "packaging/start.py", code=2)
    finder = CHECKOUT / "packaging/scripts/find-python.sh"
    missing = run("/bin/sh", finder, code=2, env={"HADOCTOR_PYTHON": "/none"})
    assert re.search(r"(?s)needs Python 3.10.*portable archive.*\.tar\.xz.*diagnose --on", old)
    assert old.splitlines()[1:] == missing.splitlines()[1:]
