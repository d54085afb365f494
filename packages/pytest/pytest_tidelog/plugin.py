"""The fixtures, the marker and the ini options. Nothing starts until a test asks for a fixture."""

import os
from collections.abc import Generator, Iterator, Mapping
from contextlib import ExitStack
from typing import Any

import pytest

from . import Tidelog, TidelogError

__tracebackhide__ = True


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("tidelog_settings", "Tidelog's broker settings, one NAME=VALUE on each line", type="linelist")
    parser.addini("tidelog_schema_registry", "whether Tidelog serves a schema registry", type="bool", default=False)
    # From version 9 on, pytest checks the types of TOML values. Before 8.4 it has no numbers.
    number: Any = "float" if pytest.version_tuple >= (9,) else "string"
    parser.addini("tidelog_start_timeout", "the seconds that Tidelog may take to start", type=number, default=600)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "tidelog(settings=None, schema_registry=None): give the test its own broker")


@pytest.hookimpl(hookwrapper=True)  # type: ignore[misc]
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    report = (yield).get_result()
    fixtures = getattr(item, "funcargs", None) or {}
    broker = fixtures.get("tidelog") or fixtures.get("tidelog_session")
    if report.failed and report.when == "call" and isinstance(broker, Tidelog):
        if "tidelog" in fixtures and broker._death():  # That fixture reports it, with the log.
            return
        try:
            text = broker.report()
        except (TidelogError, AssertionError) as error:
            text = f"Unknown: {error}"
        report.sections.append(("What Tidelog saw", text))


def _start(
    config: pytest.Config, *, settings: Mapping[str, object] | None = None, schema_registry: bool | None = None
) -> Tidelog:
    merged: dict[str, Any] = {}
    for line in config.getini("tidelog_settings"):
        name, equals, value = line.partition("=")
        if not equals:
            raise TidelogError(f"Invalid line {line!r} in tidelog_settings: expected NAME=VALUE.")
        merged[name.strip()] = value.strip()
    return Tidelog(
        settings={**merged, **(settings or {})},
        schema_registry=config.getini("tidelog_schema_registry") if schema_registry is None else schema_registry,
        start_timeout=float(config.getini("tidelog_start_timeout")),
    )


@pytest.fixture(scope="session")
def tidelog_session(pytestconfig: pytest.Config) -> Iterator[Tidelog]:
    """The broker of this process, for fixtures of a wider scope. Each use of `tidelog` resets it."""
    url = os.environ.get("TIDELOG_TEST_API_URL")
    if url and getattr(pytestconfig, "workerinput", {}).get("workercount", 1) > 1:
        raise TidelogError(
            "Parallel workers would reset each other's data in the broker of TIDELOG_TEST_API_URL."
            " Unset the variable, so that each worker starts its own broker, or run with -n 0."
        )
    with Tidelog(url=url) if url else _start(pytestconfig) as broker:
        yield broker


@pytest.fixture
def tidelog(request: pytest.FixtureRequest) -> Iterator[Tidelog]:
    """An empty Kafka-compatible broker."""
    marker = request.node.get_closest_marker("tidelog")
    with ExitStack() as stack:
        if marker:
            broker = stack.enter_context(_start(request.config, *marker.args, **marker.kwargs))
        else:
            broker = request.getfixturevalue("tidelog_session")
            broker.reset()
        yield broker
        if death := broker._death():
            raise death
