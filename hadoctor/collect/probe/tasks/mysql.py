"""Asks a MySQL or MariaDB replica for its status. This runs on the node itself, also under Python 3.6, so
that the password stays there."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.collect.probe.tasks.cib_pairs import CIB_SECRET, pair_values
from hadoctor.collect.probe.world import COMMAND_TIMEOUT, World
from hadoctor.facts import Missing, Unknown

REPLICA_QUERY = "SHOW SLAVE STATUS"
_NEW_QUERY = "SHOW REPLICA STATUS"
"""MySQL 8.4 has only this name, and older servers may have only the other."""
SYNTAX_ERROR = "error 1064"
_CLIENTS = ("mariadb", "mysql")
_OPTIONS = ("--defaults-file=/dev/stdin", "--protocol=socket", "--connect-timeout=2", "--vertical")
"""The credentials arrive on standard input, as every user can see a command line."""
_FIELDS = re.compile(
    r"(?m)^ *(?:Slave_|Replica_)?((?:IO|SQL)_Running|Last_IO_Error|Last_SQL_Errno):(.*)$"
)
"""The text of an SQL error is left out, as it quotes the data."""
_PLAIN_WORD = re.compile(r"[^\s\x00-\x1f]*")


class MysqlAnswer(NamedTuple):
    """The result of a login."""

    fields: dict[str, str]
    """Some fields of the replica's status; none if the server follows no primary."""
    failure: str = ""
    """Why there is no status. The client's own message is not passed on, as it may quote a password."""
    query: str = REPLICA_QUERY


def mysql_replica_status(
    world: World, socket: str, user_pair: str, password_pair: str
) -> MysqlAnswer | Unknown:
    """Logs in as the monitors of the agents mysql and mariadb do. Returns Unknown if no login was tried.

    The pairs are the ids of the `<nvpair>` of replication_user and replication_passwd. An empty id stands
    for the agents' default, which is root without a password."""
    state = world.stat(socket)
    if isinstance(state, Unknown):
        return state
    client = next((path for path in map(find_program, _CLIENTS) if isinstance(path, str)), None)
    if client is None:
        return Unknown("the client mysql is not installed", Missing.NOT_INSTALLED)
    values = pair_values(world.run)
    user = values.get(user_pair) if user_pair else "root"
    password = values.get(password_pair) if password_pair else ""
    if not user or password is None:
        return Unknown("its credentials cannot be read from the CIB", Missing.NOT_GIVEN)
    if CIB_SECRET in (user, password):
        return Unknown("its credentials are kept outside the CIB (cibsecret)", Missing.NOT_GIVEN)
    # The agents do not quote the credentials, so the server would get other ones from them.
    if not _PLAIN_WORD.fullmatch(user + password):
        return Unknown("its credentials contain white space", Missing.NOT_SUPPORTED)
    credentials = f"[client]\nuser={_quoted(user)}\npassword={_quoted(password)}\n"
    login = (client, *_OPTIONS, f"--socket={socket}")
    answer = _ask(login, credentials, REPLICA_QUERY)
    # A syntax error proves that the login works, so a second one cannot lock the account.
    if answer.failure == SYNTAX_ERROR:
        return _ask(login, credentials, _NEW_QUERY)._replace(query=_NEW_QUERY)
    return answer


def _ask(login: tuple[str, ...], credentials: str, query: str) -> MysqlAnswer:
    command = (*login, f"--execute={query}")
    result = run_program(command, COMMAND_TIMEOUT, stdin=credentials.encode())
    if isinstance(result, Unknown):
        return MysqlAnswer({}, result.why)
    if not result.ok:
        number = re.search(r"(?m)^ERROR (\d{1,5})\b", result.err)
        return MysqlAnswer({}, f"error {number.group(1)}" if number else "the client failed")
    return MysqlAnswer({name: value.strip() for name, value in _FIELDS.findall(result.out)})


def _quoted(value: str) -> str:
    """Returns a value as an option file needs it."""
    return '"{}"'.format(value.replace("\\", "\\\\").replace('"', '\\"'))
