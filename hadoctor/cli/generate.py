"""`hadoctor generate`: generates the files of a cluster from its description."""

from __future__ import annotations

import os
import sys
from functools import partial
from typing import TYPE_CHECKING, Annotated, NamedTuple, NoReturn

import typer

from hadoctor.cli.completion import complete_codes, complete_from
from hadoctor.cli.exit import Exit, fail, say, warn_ineffective
from hadoctor.cli.generate_input import DescriptionText, load_description
from hadoctor.cli.progress import showing_progress
from hadoctor.generate.description import FIREWALLS, TRANSPORTS
from hadoctor.report.terminal import print_text

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping

    from hadoctor.cli.generate_questions import SavedAnswers
    from hadoctor.generate.description import Description
    from hadoctor.generate.files import Generated


DESCRIPTION_FILE = "cluster.toml"
Repeated = list[str] | None
"""The values of an option that can be repeated."""


def generate(
    description: Annotated[
        str | None,
        typer.Argument(
            metavar="[FILE.toml]", help="Description of the cluster, or - for standard input."
        ),
    ] = None,
    into: Annotated[
        str | None,
        typer.Option("-o", "--into", metavar="DIR", help="Directory to write the files to."),
    ] = None,
    start: Annotated[
        str | None,
        typer.Option(
            "--from",
            metavar="PATH|node",
            help="Start from an existing cluster: a directory, a corosync.conf, or this node.",
        ),
    ] = None,
    name: Annotated[str | None, typer.Option("--name", help="Cluster name.")] = None,
    node: Annotated[
        Repeated, typer.Option("--node", metavar="NAME=ADDRESS[,…]", help="A node; repeatable.")
    ] = None,
    address: Annotated[
        Repeated,
        typer.Option("--address", metavar="NAME=IP[/PREFIX]", help="A virtual IP; repeatable."),
    ] = None,
    service: Annotated[
        Repeated,
        typer.Option(
            "--service",
            metavar="NAME=AGENT|none",
            help="A service that moves with the virtual IP NAME, e.g. vip=systemd:haproxy; repeatable.",
        ),
    ] = None,
    transport: Annotated[
        str | None,
        typer.Option(
            "--transport",
            metavar="|".join(TRANSPORTS),
            autocompletion=complete_from(TRANSPORTS),
            help="Transport (default: knet; for corosync 2: udpu).",
        ),
    ] = None,
    device: Annotated[
        str | None,
        typer.Option(
            "--quorum-device",
            metavar="HOST",
            help="Host of a quorum device, outside of the cluster.",
        ),
    ] = None,
    fencing: Annotated[
        str | None, typer.Option("--fencing", metavar="AGENT|none", help="Fence agent.")
    ] = None,
    fence_option: Annotated[
        Repeated,
        typer.Option(
            "--fence-option",
            metavar="[NODE:]KEY=VALUE",
            help="Parameter of all fence devices, or of one node's; repeatable.",
        ),
    ] = None,
    firewall: Annotated[
        str | None,
        typer.Option(
            "--firewall",
            metavar="|".join(FIREWALLS),
            autocompletion=complete_from(FIREWALLS),
            help="Firewall of the nodes.",
        ),
    ] = None,
    distribution: Annotated[
        str | None,
        typer.Option(
            "--distribution",
            metavar="NAME",
            help="Distribution of the nodes, e.g. sles15, which has corosync 2.",
        ),
    ] = None,
    authkey: Annotated[
        bool, typer.Option("--authkey", help="Also create the cluster's key (256 random bytes).")
    ] = False,
    allow: Annotated[
        Repeated,
        typer.Option(
            "--allow",
            metavar="CODE",
            autocompletion=complete_codes,
            help="Ignore this rule and write the files anyway.",
        ),
    ] = None,
    describe: Annotated[
        bool, typer.Option("--describe", help="Print the description, for you to complete.")
    ] = False,
    diff: Annotated[
        str | None,
        typer.Option(
            "--diff",
            metavar="DIR",
            help="Show the differences from a directory, and write nothing. Pass / to compare with the"
            " files of this node.",
        ),
    ] = None,
) -> None:
    from hadoctor.generate.options import DescriptionOptions

    cluster_options = DescriptionOptions(
        name=name,
        nodes=node or (),
        addresses=address or (),
        services=service or (),
        transport=transport,
        device=device,
        fencing=fencing,
        fence_options=fence_option or (),
        firewall=firewall,
        distribution=distribution,
    )
    options = OutputOptions(into, tuple(allow or ()), diff, authkey=authkey, describe=describe)
    read_only_option = "--describe" if describe else "--diff"
    warn_ineffective(
        {
            f"--into with {read_only_option}": into is not None and (describe or diff is not None),
            f"--authkey with {read_only_option}": authkey and (describe or diff is not None),
            "--diff with --describe": describe and diff is not None,
            "--allow with --describe": describe and bool(allow),
        }
    )
    if (
        description is None
        and start is None
        and cluster_options == DescriptionOptions()
        and sys.stdin.isatty()
    ):
        _generate_interactively(options)
    else:
        _generate(load_description(description, start, cluster_options), options)


class OutputOptions(NamedTuple):
    """The options that say what to do with a description."""

    into: str | None
    """The folder to write the files to."""
    allow: tuple[str, ...]
    """The codes of the rules whose findings do not prevent writing the files."""
    diff: str | None
    """The folder to compare the files with, instead of writing them."""
    authkey: bool
    """Whether to create the key of the cluster too."""
    describe: bool
    """Whether to print the description, instead of generating files."""


def _generate_interactively(options: OutputOptions) -> None:
    """Asks for the description on the terminal, and generates the files."""
    from hadoctor.cli.generate_questions import SavedAnswers, answers_path, ask_for_description
    from hadoctor.generate.toml_text import to_toml

    given = {"key": "yes"} if options.authkey else {}
    if options.describe or options.diff is not None:
        given = {"key": "no", "folder": ""}
    elif options.into is not None:
        given["folder"] = options.into
    answers = SavedAnswers(answers_path())
    with answers.reporting_on_abort():
        request = ask_for_description(answers, given)
        options = options._replace(into=request.folder, authkey=request.authkey)
        _generate(DescriptionText(to_toml(request.description)), options, answers)
    answers.delete_file()


def _generate(
    description_text: DescriptionText, options: OutputOptions, answers: SavedAnswers | None = None
) -> None:
    """Generates the files, and prints, compares or writes them. `answers` is only set in an interactive run,
    in which further questions can be asked."""
    from hadoctor.report.text import printable

    if options.describe:
        _describe(description_text)
    for dropped in description_text.dropped_parts:
        print_text(printable(f"not kept: {dropped}"), sys.stderr)
    cluster = _parse_description(description_text)
    generated = _generate_checked(cluster, options.allow, ask=answers is not None)
    if options.authkey and not cluster.encrypted:
        fail("--authkey: this cluster has no encryption, so it needs no key", Exit.USAGE)
    if options.diff is not None:
        _print_differences(generated.files, description_text.text, options.diff)
    files = {**generated.files, DESCRIPTION_FILE: description_text.text.encode()}
    for reported in generated.accepted_findings:
        print_text(f"chosen: {reported.code} {reported.finding.message}")
    _write_or_list(
        partial(_write_files, files, cluster, description_text, options.authkey),
        options.into,
        answers,
        sorted(files),
    )


def _write_or_list(
    write: Callable[[str], None], into: str | None, answers: SavedAnswers | None, names: list[str]
) -> None:
    """Writes the files to the folder `into`; if that fails, an interactive run asks for another. Without a
    folder, it only lists their names."""
    from hadoctor.cli.generate_folder import FolderError
    from hadoctor.cli.generate_questions import ask_for_folder

    if into is None:
        print("\n".join(names))
        print_text("Dry run, nothing was written. To write these files: -o DIR")
        return
    try:
        write(into)
    except FolderError as error:
        if answers is None:
            fail(str(error), error.code)
        say(str(error))
        ask_for_folder(write)


def _describe(description_text: DescriptionText) -> NoReturn:
    """Prints the description without secrets, and exits. The description is not validated here: the user
    can complete it, and `_parse_description` reports what is missing when it is used."""
    from hadoctor.generate.toml_text import without_secrets
    from hadoctor.report.text import printable

    if description_text.path is not None:
        fail("--describe: a description is already given", Exit.USAGE)
    for dropped in description_text.dropped_parts:
        print(printable(f"# not kept: {dropped}"))
    print(without_secrets(description_text.text), end="")
    sys.exit(Exit.CLEAN)


def _parse_description(description_text: DescriptionText) -> Description:
    from hadoctor.generate.reading.cluster import read_description
    from hadoctor.generate.reading.values import DescriptionError
    from hadoctor.report.text import printable

    try:
        return read_description(description_text.text)
    except DescriptionError as error:
        for problem in error.problems:
            place = (
                f"{description_text.path}:{problem.line}:{problem.column}"
                if description_text.path
                else "hadoctor"
            )
            print_text(printable(f"{place}: error: {problem.message}"), sys.stderr)
        if description_text.path is None:
            print_text(
                "hadoctor: --describe prints the description, for you to complete", sys.stderr
            )
        sys.exit(Exit.USAGE)


def _generate_checked(cluster: Description, allow: Iterable[str], *, ask: bool) -> Generated:
    """Returns the generated files. Ends the program if rules object to them, unless the user allows
    that."""
    from hadoctor.generate.files import generate as generate_files
    from hadoctor.report.text import printable

    allowed = [code for text in allow for code in text.upper().split(",")]
    with showing_progress("generating and checking the files"):
        generated = generate_files(cluster, allowed)
    for broken in generated.check_errors:
        say(broken)
    if generated.check_errors:
        sys.exit(Exit.INTERNAL)
    for reported in generated.blocking_findings:
        why = f" ({reported.finding.why})" if reported.finding.why else ""
        print_text(printable(f"{reported.code}: {reported.finding.message}{why}"), sys.stderr)
    codes = sorted({reported.code for reported in generated.blocking_findings})
    if codes and ask:
        from hadoctor.cli.generate_questions import confirm

        if confirm("Write the files anyway?"):
            return _generate_checked(cluster, [*allowed, *codes], ask=False)
    if codes:
        options = " ".join(f"--allow {code}" for code in codes)
        fail(
            f"nothing was written, because of these rules; to write it anyway: {options}",
            Exit.FINDINGS,
        )
    return generated


def _write_files(
    files: Mapping[str, bytes],
    cluster: Description,
    description_text: DescriptionText,
    authkey: bool,
    into: str,
) -> None:
    """Writes the files to the folder `into`. If the description was read from the cluster.toml in that
    folder, this file is left alone."""
    from hadoctor.cli.generate_folder import write_folder
    from hadoctor.generate.pacemaker_config import primitives
    from hadoctor.model.public.parameters import is_public_setting
    from hadoctor.util.secrets import value_has_secret

    copy_path = os.path.join(into, DESCRIPTION_FILE)
    try:
        is_input = description_text.path is not None and os.path.samefile(
            description_text.path, copy_path
        )
    except OSError:
        is_input = False
    has_secrets = not all(
        is_public_setting(name, str(value)) and not value_has_secret(str(value))
        for primitive in primitives(cluster)
        for name, value in primitive.parameters.items()
    )
    secret = frozenset((DESCRIPTION_FILE, "cluster.crm", "cluster.pcs.sh") if has_secrets else ())
    for line in write_folder(
        files, into, secret=secret, input_name=DESCRIPTION_FILE if is_input else None, key=authkey
    ):
        print(line)
    print_text(f"files written to {into}; next steps: README.md there")


def _print_differences(files: Mapping[str, bytes], description: str, folder: str) -> NoReturn:
    """Prints how the files differ from those in `folder`, and exits. The folder is one that this command
    has written, or the root directory of a node."""
    from hadoctor.generate.drift import has_drifted
    from hadoctor.generate.installed import install_path, installed_content
    from hadoctor.report.text import difference

    if not os.path.isdir(folder):
        fail(f"{folder}: no such directory", Exit.INPUT)
    is_root = os.path.isdir(os.path.join(folder, "etc", "corosync"))

    def read(path: str) -> str | None:
        full_path = os.path.join(folder, path)
        return _read_if_exists(full_path).decode("latin-1") if os.path.isfile(full_path) else None

    differs = False
    for name, data in sorted(files.items()):
        relative_path = install_path(name, read) if is_root else name
        if relative_path is None:
            continue
        path = os.path.join(folder, relative_path)
        before = _read_if_exists(path)
        wanted = installed_content(name, data, before) if is_root else data
        for line in difference(before, wanted, path, name, is_generated=True):
            print(line)
            differs = True
    if differs and not is_root:
        differs = has_drifted(
            files,
            DESCRIPTION_FILE,
            description.encode(),
            lambda name: _read_if_exists(os.path.join(folder, name)),
        )
        if not differs:
            print_text(
                "the directory is untouched, and describes the same cluster; -o updates it",
                sys.stderr,
            )
    sys.exit(Exit.FINDINGS if differs else Exit.CLEAN)


def _read_if_exists(path: str) -> bytes:
    """Returns the content of a file, which is empty if the file does not exist."""
    from hadoctor.collect.inputs.file_content import read_bytes

    content = read_bytes(path) if os.path.lexists(path) else b""
    if not isinstance(content, bytes):
        fail(f"{path}: {content.error}", Exit.INPUT)
    return content
