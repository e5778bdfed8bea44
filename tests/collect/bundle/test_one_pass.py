"""`diagnose` unpacks an archive once, for its facts and for the incidents in its logs."""

import builtins
import gzip
import io
import lzma
import random
import tarfile
import tracemalloc

import pytest

from hadoctor.collect.bundle.load import load
from hadoctor.collect.inputs import archive
from hadoctor.collect.inputs.compression import MIB, UnpackError
from hadoctor.collect.logs.files import ArchiveLogs, read_log_files
from hadoctor.diagnosis.bundles import NodeCapture, read_bundle
from tests.collect.bundle.test_diagnose import bundle, diagnose  # noqa: F401
from tests.collect.inputs.test_archive import END, entry, zipped

JOURNAL = "sos_commands/logs/journalctl_--no-pager"
LINE = b"2026-12-18T17:00:00+0000 node2 sshd[7]: Accepted publickey for backup\n"


def files_of(name):
    with tarfile.open(bundle(name)) as tar:
        return {info.name: tar.extractfile(info).read() for info in tar if info.isreg()}


def tar_of(files):
    return b"".join(entry(name, data) for name, data in files.items()) + END


def scanned(*paths):
    """Returns what `ArchiveLogs` has after these archives were loaded."""
    archive_logs = ArchiveLogs(paths)
    for path in paths:
        load(path, archive_logs)
    return archive_logs


@pytest.mark.parametrize("names", ["fenced-sos2", "fenced-sos2 fenced-sos1"])
def test_an_archive_is_opened_and_read_once(names, diagnose, tmp_path, monkeypatch):  # noqa: F811
    paths = [tmp_path / f"{name}.tar" for name in names.split()]
    for path in paths:
        path.write_bytes(tar_of({**files_of(path.stem), "top/proc/kcore": bytes(4 * MIB)}))
    opened, sizes, real_open = [], [], open

    class CountedFile(io.BufferedReader):
        def read(self, size=-1):
            data = super().read(size)
            sizes.append(len(data))
            return data

    def counting_open(path, *arguments, **options):
        if str(path) not in map(str, paths):
            return real_open(path, *arguments, **options)
        opened.append(str(path))
        return CountedFile(io.FileIO(path))

    monkeypatch.setattr(builtins, "open", counting_open)
    assert "hadoctor history" in diagnose(*paths, format_="json-summary")[1]
    assert opened == list(map(str, paths))
    # A little more than the first MiB is also read to tell what kind of file it is.
    assert 4 * MIB < sum(sizes) <= sum(path.stat().st_size + MIB + 100 for path in paths)


FORMS = {
    "tar": tar_of,
    "zip": zipped,
    "nested": lambda files: tar_of({"case/report.tar.gz": gzip.compress(tar_of(files))}),
    "truncated": lambda files: tar_of({**files, "top/messages": LINE * 9000})[: -MIB // 8],
}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("name", "form"),
    [("fenced-crmsh5", "tar"), ("fenced-supportconfig2", "tar")]
    + [("fenced-sos2", form) for form in FORMS],
)
def test_the_logs_are_those_that_history_reads(name, form, tmp_path):
    (path := tmp_path / "bundle").write_bytes(FORMS[form](files_of(name)))
    paths = [str(path)]
    expected, archive_logs = read_log_files(paths).nodes, scanned(*paths)
    assert load(str(path))[0].files == load(str(path), ArchiveLogs(paths))[0].files
    path.unlink()
    assert any(log.events for log in expected)
    assert archive_logs.logs(paths).nodes == expected


def test_a_bundle_that_is_not_used_adds_no_lines():
    used, older = str(bundle("fenced-sos2")), str(bundle("healthy-sos"))
    assert scanned(used, older).logs([used]).nodes == read_log_files([used]).nodes


def test_a_password_that_follows_the_log_is_masked(tmp_path):
    log = (
        b"2026-12-18T17:00:00+0000 node2 pacemaker-fenced[7]: error: Login with Tr0ub4dor failed\n"
    )
    cib = b'<cib epoch="1">\n<primitive id="f">\n<nvpair name="passwd" value="Tr0ub4dor"/>\n</cib>'
    crm = b'<cib epoch="1">\n</cib>\nprimitive f stonith:fence_ipmilan params passwd=Tr0ub4dor\n'
    for configuration, is_shown in ((b"", True), (cib, False), (crm, False)):
        path = tmp_path / "report.tar"
        path.write_bytes(tar_of({"node2/journal.log": log, "node2/cib.xml": configuration}))
        assert ("Tr0ub4dor" in repr(scanned(str(path)).logs([str(path)]).nodes)) is is_shown


@pytest.mark.parametrize("name", [JOURNAL, "var/log/messages.1", "proc/kcore"])
def test_damage_is_an_error_whoever_reads_the_file(name, tmp_path):
    chance = random.Random(1)
    log = b"".join(LINE[:-1] + chance.randbytes(50).hex().encode() + b"\n" for _ in range(6000))
    packed = bytearray(lzma.compress(tar_of({f"top/{name}": log}), preset=0))
    packed[-5000:-4900] = bytes(100)
    (path := tmp_path / "bundle.tar.xz").write_bytes(packed)
    with pytest.raises(UnpackError, match="cannot be decompressed"):
        scanned(str(path))


def test_a_compressed_log_beyond_the_limit_is_not_read_on(tmp_path, monkeypatch):
    monkeypatch.setattr(archive, "UNPACKED_MAX", 2 * MIB)
    trouble = b"2026-12-18T17:00:01+0000 node9 corosync[8]:   [TOTEM ] A processor failed\n"
    for size, is_read in ((MIB // 4, True), (3 * MIB, False)):
        rotated = gzip.compress(LINE * (size // len(LINE)) + trouble)
        path = tmp_path / "report.tar"
        path.write_bytes(tar_of({"top/var/log/messages.1.gz": rotated, **files_of("fenced-sos2")}))
        archive_logs = ArchiveLogs([str(path)])
        (capture,) = read_bundle(str(path), archive_logs)
        assert isinstance(capture, NodeCapture)
        assert ("node9" in [log.node for log in archive_logs.logs([str(path)]).nodes]) is is_read


@pytest.mark.parametrize(
    ("name", "start"), [(JOURNAL, b""), ("ha.txt", b"#==[ Log File ]=#\n# /var/log/messages\n")]
)
def test_a_long_log_is_not_held_in_memory(name, start, tmp_path, monkeypatch):
    monkeypatch.setattr("hadoctor.collect.bundle.logs.SEARCHED_MAX", MIB)
    line = LINE[:-1] + b"x" * 900 + b"\n"
    path = tmp_path / "report.tar"
    path.write_bytes(tar_of({f"top/{name}": start + line * 30_000}))
    # Loading the catalogue of messages is not to be counted.
    scanned(str(bundle("fenced-sos2")))
    tracemalloc.start()
    try:
        archive_logs = scanned(str(path))
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak < 12 * MIB
    assert archive_logs.logs([str(path)]).nodes
