"""What holds for every run: one job for each finding, an end for each job, and the smallest edit."""

from itertools import combinations

from hadoctor.repair.work.actions import CONF


def assert_one_job_for_each_finding(outcome):
    for plan in filter(None, (outcome.first_plan, outcome.last_plan)):
        for first, second in combinations(plan.jobs, 2):
            if first.node == second.node or not (first.node and second.node):
                assert not {cure.key for cure in first.cures} & {cure.key for cure in second.cures}
    ended = {result.job.title for result in outcome.results}
    ended |= {change.title for change in outcome.no_longer_needed}
    ended |= {change.title for change, _ in outcome.not_tried}
    assert {job.title for job in outcome.shown} <= ended


def texts_of(model):
    return {name: node.files[CONF] for name, node in model.nodes.items()}


def assert_smallest_edit(sound, before, after):
    """The judge is the sound file: what the fault has left of it stays, and no other key appears."""
    for name, text in before.items():
        if not text:
            continue
        old, new = _settings(text), _settings(after[name])
        assert _settings(sound) & old <= new, after[name].decode()
        assert {key for key, _ in new} <= {key for key, _ in old | _settings(sound)}, after[
            name
        ].decode()


def _settings(text):
    pairs = (line.partition(":") for line in text.decode().splitlines())
    return {(key.strip(), value.strip()) for key, colon, value in pairs if colon}
