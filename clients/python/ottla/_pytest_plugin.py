"""The fixtures for pytest, which loads this module through the package's entry point."""

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from .testing import TemporaryServer


@pytest.fixture
def ottla_server() -> Iterator[TemporaryServer]:
    """A new, empty Ottla server for this test. Stability: experimental."""
    with TemporaryServer() as server:
        yield server


@pytest.fixture(scope="session")
def shared_ottla_server() -> Iterator[TemporaryServer]:
    """One Ottla server for all tests of the session. Stability: experimental."""
    with TemporaryServer() as server:
        yield server


@pytest.hookimpl(hookwrapper=True)  # type: ignore[untyped-decorator]  # pluggy 1.0 has no type hints
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Adds the log of each server among the fixtures of a failed test to its report."""
    outcome = yield
    report = outcome.get_result()
    if report.failed:
        fixtures = getattr(item, "funcargs", None) or {}
        for server in {value for value in fixtures.values() if isinstance(value, TemporaryServer)}:
            report.sections.append(("Ottla server log", server.log))
