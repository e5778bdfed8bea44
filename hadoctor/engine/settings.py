"""The user's settings for the rules: ignored findings, severities, profiles and allowed fixes."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from hadoctor.finding import FindingKind, Reported, Severity, guided
from hadoctor.thing import ThingKind

USUAL_IN_A_LAB = (
    *("FEN001", "FEN004", "FEN014", "FEN027", "FEN031", "QUO005", "PCM010"),  # no real fencing
    *("SEC001", "SEC002", "SEC012", "SEC019"),  # a trusted network
    *("NET017", "QUO010", "QUO016", "TOT016"),  # little hardware
    *("SYS004", "SYS005", "SYS014"),  # disposable nodes
)
"""The rules about shortcuts that are usual in a lab, and with which a cluster still runs."""
CRITICAL_FAMILIES = ("FEN", "QUO", "SEC")
"""The families whose warnings are errors in the profile `strict`."""


class Settings(NamedTuple):
    """Which findings are reported, how severe they are, and which ones may be fixed."""

    severity: Mapping[str, Severity] = {}
    """The user's severities, by the code of a rule or group."""
    per_file_ignores: Mapping[str, tuple[str, ...]] = {}
    """The ignored codes, by a pattern for paths."""
    per_object_ignores: Mapping[str, tuple[str, ...]] = {}
    """The ignored codes, by a pattern for the names of resources or nodes."""
    platform: str = "auto"
    """The name of a cloud platform, `none`, or `auto` to detect it from the agents."""
    profile: str = "default"
    """`lab`, `default` or `strict`: see `profile_severity`."""
    fixable: tuple[str, ...] = ()
    """The codes whose fixes may be applied; empty for all."""
    unfixable: tuple[str, ...] = ()
    """The codes whose fixes must not be applied."""
    is_excluded: Callable[[str], bool] | None = None
    """Returns whether the setting `exclude` covers a file; None without that setting."""

    def ignored_codes(self, path: str) -> tuple[str, ...]:
        """Returns the codes and prefixes that are ignored for a file."""
        return tuple(
            code
            for pattern, codes in self.per_file_ignores.items()
            if matches_path(path, pattern)
            for code in codes
        )

    def ignores(self, reported: Reported) -> bool:
        """Returns whether a finding is ignored for one of its files, or for all resources or all nodes that
        it is about."""
        if self.per_object_ignores and self._ignores_objects(reported):
            return True
        finding, value = reported.finding, reported.finding.value_at
        # An excluded file of variables is still read for the tasks that use it.
        if value and self.is_excluded and self.is_excluded(value.source.name):
            return True
        if not self.per_file_ignores:
            return False
        return any(
            bool(codes := self.ignored_codes(at.source.name)) and reported.within(codes)
            for at in (finding.at, value or finding.at, *(note.at for note in finding.notes))
        )

    def _ignores_objects(self, reported: Reported) -> bool:
        from fnmatch import fnmatchcase

        patterns = [
            pattern for pattern, codes in self.per_object_ignores.items() if reported.within(codes)
        ]
        for kind in (ThingKind.RESOURCE, ThingKind.NODE):
            names = [thing.name for thing in reported.finding.about if thing.kind is kind]
            if names and all(
                any(fnmatchcase(name, pattern) for pattern in patterns) for name in names
            ):
                return True
        return False

    def severity_of(self, reported: Reported) -> Severity:
        """Returns the severity that the user has set for the rule or for its group of related rules,
        otherwise that of the profile."""
        chosen = self.chosen_severity(reported)
        if chosen or self.profile == "default":
            return chosen or reported.severity

        return profile_severity(self.profile, reported)

    def chosen_severity(self, reported: Reported) -> Severity | None:
        return self.severity.get(reported.code) or self.severity.get(reported.group)

    def apply_to(self, reported: Reported) -> Reported:
        """Returns the finding with its configured severity. What the user calls an error is a mistake. A fix
        that must not be applied is still shown."""
        finding = reported.finding
        # Every code starts with the empty prefix.
        allowed = reported.within(self.fixable or ("",)) and not reported.within(self.unfixable)
        if finding.fix and not allowed:
            finding = finding._replace(fix=guided(finding.fix.title))
        if self.chosen_severity(reported) is Severity.ERROR:
            finding = finding._replace(kind=FindingKind.MISTAKE)
        return reported._replace(finding=finding).with_severity(self.severity_of(reported))


def matches_path(path: str, pattern: str) -> bool:
    """Returns whether a pattern in the settings matches a path, or its end."""
    from fnmatch import fnmatch

    return fnmatch(path, pattern) or fnmatch(path, f"*/{pattern}")


def profile_severity(profile: str, reported: Reported) -> Severity:
    """Returns the severity that suits the purpose of a cluster. A profile never turns a rule off."""
    # Even in a lab, the real program has to load the file and start.
    if profile == "lab" and reported.code in USUAL_IN_A_LAB and not reported.finding.blocks:
        return Severity.INFO
    if profile == "strict" and reported.severity is Severity.INFO:
        return Severity.WARNING
    if profile == "strict" and reported.within(CRITICAL_FAMILIES):
        return Severity.ERROR
    return reported.severity


class BaselineError(ValueError):
    """The file cannot be used as a baseline."""
