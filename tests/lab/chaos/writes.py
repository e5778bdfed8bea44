"""Checks that the databases of a draw keep each write that they have confirmed."""

from __future__ import annotations

from ..cluster import Cluster
from ..polling import until
from ..services import Database, of

Words = dict[Database, set[str]]


def databases(cluster: Cluster) -> list[Database]:
    return [service for service in of(cluster.plan) if isinstance(service, Database)]


def write(cluster: Cluster, word: str, confirmed: Words) -> None:
    """Offers the word to each database, and adds it to `confirmed` for those that take it.

    What a database has lost until then is not counted, as the faults may lose writes by themselves."""
    for database in databases(cluster):
        if database.write(cluster, word):
            confirmed[database] = {word} | database.read(cluster)


def lost_writes(cluster: Cluster, confirmed: Words, answered: set[Database]) -> list[str]:
    """A database that is not in `answered` may still be down, and can then not be asked."""
    lost = []
    for database, words in confirmed.items():
        if database in answered:
            until(lambda database=database: database.answers(cluster), bool)
        if database.answers(cluster):
            gone = sorted(words - database.read(cluster))
            lost += [f"{database} lost the confirmed write '{word}'" for word in gone]
        elif database in answered:
            lost.append(f"{database} no longer answers")
    return lost


def answering(cluster: Cluster) -> set[Database]:
    return {database for database in databases(cluster) if database.answers(cluster)}
