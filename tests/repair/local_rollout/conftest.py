from tests.repair.gate.conftest import scheduler_only_if_real  # noqa: F401 a fixture
