"""Whole answers about services, for the inputs in fixtures/services."""

from tests.distributions import FIXTURES


def test_a_database_on_loopback_next_to_redis(cli):
    done = cli(f"diagnose {FIXTURES}/services/database-on-loopback.json")
    assert "warning RUN431 'mariadb' listens only on 127.0.0.1" in done.out
