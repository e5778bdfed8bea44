"""Site rules are modelled on the built-in ones, so those of every release must still run as site rules."""

import re
import tarfile
from pathlib import Path, PurePosixPath

import pytest

from hadoctor.engine.examples import rule_examples
from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import RuleSelection, SiteRule
from hadoctor.engine.site_rules import load_rule_folders

RELEASED = Path(__file__).parents[2] / "fixtures" / "released"
RELEASES = ("5dcbf26", "ad235615", "e9fa5d6a")


def released_sources(release):
    """Returns the text of each file in the release's `rules/`, by its path below that folder."""
    with tarfile.open(RELEASED / release / "rules.tar.xz") as archive:
        return {
            PurePosixPath(item.name).relative_to("rules"): archive.extractfile(item).read().decode()
            for item in archive
            if item.isfile()
        }


def write_as_site_rules(sources, folder):
    """Copies the rules with the two changes that a team has to make: a code of its own, and the scope that a
    built-in rule gets from its folder."""
    for path, text in sources.items():
        if not path.name.startswith("_"):
            code = path.name.partition("_")[0].upper()
            scope = re.search(
                r"(?m)^SCOPE = .*", sources[PurePosixPath(path.parts[0], "__init__.py")]
            )
            for imported in re.findall(r"(?m)^from \.(\w+) ", text):
                if not imported.startswith("_") and path.with_stem(imported) in sources:
                    text = text.replace(f"from .{imported} ", f"from .x{imported} ")
            text = re.sub(rf'(@rule\(\s*"){code}', rf"\1X{code}", text) + f"{scope[0]}\n"
            path = path.with_name(f"x{path.name}")
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)


def failures(site_rule, folder):
    """Yields what went wrong on the examples of the rule's page."""
    for heading in ("Bad", "Good"):
        for number, example in enumerate(rule_examples(site_rule.rule, heading, folder)):
            name = f"{site_rule.rule.code}-{heading}-{number}"
            report = run_example(example, RuleSelection((), site=[site_rule]), folder / name)
            # The report lists a site rule that has crashed like a file that cannot be read.
            if report.unreadable:
                yield f"{name}: {report.unreadable[0].error}"
            elif bool(report.findings) != (heading == "Bad"):
                yield f"{name}: {len(report.findings)} findings"


@pytest.mark.sweep
@pytest.mark.parametrize("release", RELEASES)
def test_the_rules_of_a_release_find_what_their_pages_show(release, tmp_path):
    sources = released_sources(release)
    write_as_site_rules(sources, tmp_path / "rules")
    loaded = load_rule_folders([str(tmp_path / "rules")])
    assert len(loaded) == sum(not path.name.startswith("_") for path in sources) > 400
    wrong = [f"{item.path}: {item.error}" for item in loaded if not isinstance(item, SiteRule)]
    for item in loaded:
        if isinstance(item, SiteRule):
            wrong += failures(item, tmp_path)
    assert not wrong, "\n".join(wrong)
