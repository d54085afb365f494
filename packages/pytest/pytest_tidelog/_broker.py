"""What a test does with a broker. The names are those of EmbeddedTidelog and Faults in Java."""

from __future__ import annotations

import base64
import time
import warnings
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from ._api import Process, TidelogError, request

__tracebackhide__ = True  # A failure points at the line of the test.

Data = bytes | bytearray | memoryview | str | None
"""A key, a value or the value of a header. Text is sent as UTF-8."""

Duration = timedelta | float
"""A number is in seconds."""


@dataclass(frozen=True)
class TopicRecord:
    topic: str
    partition: int
    offset: int
    timestamp_ms: int
    key: bytes | None
    value: bytes | None
    headers: list[tuple[str, bytes | None]]


def _ms(duration: Duration) -> int:
    return round(1000 * (duration.total_seconds() if isinstance(duration, timedelta) else duration))


def _texts(values: Mapping[str, object] | None) -> dict[str, str]:
    return {name: str(one).lower() if isinstance(one, bool) else str(one) for name, one in (values or {}).items()}


def _encode(data: Data) -> str | None:
    return None if data is None else base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def _decode(text: str | None) -> bytes | None:
    return None if text is None else base64.b64decode(text)


def _record(json: Any) -> TopicRecord:
    headers = [(header["key"], _decode(header["value"])) for header in json["headers"]]
    key, value = _decode(json["key"]), _decode(json["value"])
    return TopicRecord(json["topic"], json["partition"], json["offset"], json["timestampMs"], key, value, headers)


class Tidelog:
    """A broker. A wait that times out raises AssertionError, and any other failure raises TidelogError."""

    bootstrap_servers: str
    schema_registry_url: str | None
    """None without a registry."""

    def __init__(
        self,
        *,
        settings: Mapping[str, object] | None = None,
        schema_registry: bool = False,
        start_timeout: Duration = 600,
        url: str | None = None,
    ) -> None:
        """Starts a broker on free ports. With the URL of a test API, it uses that broker as it is."""
        if url and not url.startswith(("http://", "https://")):
            raise TidelogError("Invalid URL of the test API: expected http://HOST:PORT or https://HOST:PORT.")
        arguments = ["serve", "--temporary", "--listen", "127.0.0.1:0", "--test-api", "127.0.0.1:0"]
        arguments += ["--registry", "127.0.0.1:0"] if schema_registry else []
        for name, value in {"group.initial.rebalance.delay.ms": "0", **_texts(settings)}.items():
            arguments += ["--set", f"{name}={value}"]
        self._start: Callable[[], Process] = lambda: Process(arguments, _ms(start_timeout) / 1000)
        self._url = url or ""
        self._process = None if url else self._start()
        self.faults = Faults(self, {})
        try:
            self._note(self._state())
            # Other warnings are about the machine, and must not fail a run that treats warnings as errors.
            for warning in self._process.startup_warnings if self._process else []:
                if any(name in warning for name in settings or {}):
                    warnings.warn(f"Tidelog: {warning}", stacklevel=2)
        except BaseException:
            self.close()
            raise

    def _request(self, path: str, fields: dict[str, Any] | None) -> Any:
        try:
            return request(self._process.url if self._process else self._url, path, fields)
        except ConnectionError as error:
            raise (self._process and self._process.death(within=5)) or TidelogError(str(error)) from None

    def _post(self, path: str, **fields: Any) -> Any:
        return self._request(path, fields)

    def _state(self) -> Any:
        return self._request("/state", None)

    def _note(self, state: Any) -> None:
        if "bootstrapServers" not in state:
            raise TidelogError("The broker is too old: this package needs Tidelog 0.8 or later.")
        self.bootstrap_servers, self.schema_registry_url = state["bootstrapServers"], state["schemaRegistryUrl"]

    def _death(self) -> TidelogError | None:
        return self._process.death() if self._process else None

    def create_topic(self, name: str, partitions: int = 1, configs: Mapping[str, object] | None = None) -> None:
        """Creates a topic, unless it exists with this number of partitions."""
        self._post("/topics", name=name, partitions=partitions, configs=_texts(configs))

    def send(
        self,
        topic: str,
        value: Data,
        *,
        key: Data = None,
        headers: Mapping[str, Data] | Iterable[tuple[str, Data]] = (),
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> TopicRecord:
        """Returns when the record is committed. By default, the key selects the partition as in the Java producer."""
        pairs = headers.items() if isinstance(headers, Mapping) else headers
        fields = {"topic": topic, "key": _encode(key), "value": _encode(value), "partition": partition}
        encoded = [{"key": name, "value": _encode(data)} for name, data in pairs]
        return _record(self._post("/records/send", headers=encoded, timestampMs=timestamp_ms, **fields))

    def records(self, topic: str) -> list[TopicRecord]:
        """The committed records, ordered by partition and then by offset."""
        return [_record(json) for json in self._post("/records/read", topic=topic)["records"]]

    def await_records(
        self, topic: str, count: int, *, where: Callable[[TopicRecord], object] | None = None, timeout: Duration = 60
    ) -> list[TopicRecord]:
        """Waits for at least this many committed records that match, and returns all that do."""
        if where is None:
            result = self._post("/records/await", topic=topic, count=count, timeoutMs=_ms(timeout))
            return [_record(json) for json in result["records"]]
        deadline = time.monotonic() + _ms(timeout) / 1000
        left, next_count, reason = timeout, min(count, 1), "More records are still arriving."
        records: list[TopicRecord] = []
        matching: list[TopicRecord] = []
        while True:
            try:
                records = self.await_records(topic, next_count, timeout=left)
            except AssertionError as timed_out:
                reason = str(timed_out)
                break
            matching = [record for record in records if where(record)]
            if len(matching) >= count:
                return matching
            if _ms(left) == 0:
                break
            left, next_count = max(0, deadline - time.monotonic()), len(records) + 1
        raise AssertionError(
            f"{len(matching)} of the {len(records)} records of {topic} matched after {_ms(timeout) / 1000:g} s;"
            f" expected {count}. The wait for the next record:\n{reason}"
        )

    def await_caught_up(self, group: str, *, topics: Iterable[str] = (), timeout: Duration = 60) -> None:
        """Waits until a group has committed past every record of the topics that it reads.

        With `topics` it must read these, and other new topics do not hold the wait for a consumer with a pattern.
        """
        names = [topics] if isinstance(topics, str) else list(topics)
        self._post("/groups/await-caught-up", group=group, topics=names or None, timeoutMs=_ms(timeout))

    def await_assignment(self, group: str, members: int = 1, *, timeout: Duration = 60) -> None:
        """Waits until a group is stable and has positions, so that it gets every later record."""
        self._post("/groups/await-assignment", group=group, members=members, timeoutMs=_ms(timeout))

    def report(self) -> str:
        """What the broker has seen of the clients and groups. The fixtures add it to the output of a failed test."""
        return str(self._request("/report", None)["text"])

    def now_ms(self) -> int:
        """The time on the broker's clock, as a record's timestamp."""
        return int(self._state()["nowMs"])

    def advance_clock(self, duration: Duration) -> None:
        """Returns when the retention, compaction and timeouts that are due have happened."""
        self._post("/clock/advance", ms=_ms(duration))

    def pause(self) -> None:
        """The broker neither reads requests nor responds until `resume`, like a paused container."""
        self._post("/pause")

    def resume(self) -> None:
        self._post("/resume")

    def reset(self) -> None:
        """Deletes all data and faults, and resets the clock. A broker that has died is replaced, on new ports."""
        if self._process and self._death():
            self._process.stop()
            self._process = self._start()
        self._note(self._post("/reset"))

    def close(self) -> None:
        """Shuts the broker down and deletes its data, unless it was given by its URL."""
        if self._process:
            self._process.stop()

    def __enter__(self) -> Tidelog:  # noqa: PYI034 (typing.Self needs Python 3.11)
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class Faults:
    """Injects faults. APIs and errors have the names of Kafka's protocol guide, such as Produce."""

    def __init__(self, broker: Tidelog, filters: dict[str, str]) -> None:
        self._broker = broker
        self._filters = filters

    def for_topic(self, topic: str) -> Faults:
        """A view that adds and counts only faults for the requests that include this topic."""
        return Faults(self._broker, {**self._filters, "topic": topic})

    def for_group(self, group: str) -> Faults:
        return Faults(self._broker, {**self._filters, "group": group})

    def for_client_id(self, client_id: str) -> Faults:
        return Faults(self._broker, {**self._filters, "clientId": client_id})

    def fail_next(self, api: str, count: int, error: str | int) -> Faults:
        """Rejects the next requests with this error, without executing them."""
        return self._add(api=api, count=count, error=str(error))

    def delay_next(self, api: str, count: int, delay: Duration) -> Faults:
        """Executes the next requests, and delays each response in real time."""
        return self._add(api=api, count=count, delayMs=_ms(delay))

    def drop_next(self, api: str, count: int) -> Faults:
        """Executes the next requests, and closes the connection in place of each response."""
        return self._add(api=api, count=count, drop=True)

    def close_connections(self) -> Faults:
        return self._whole_broker("/connections/close")

    def fill_disk(self) -> Faults:
        """Makes the disk appear full until `free_disk`."""
        return self._whole_broker("/disk/fill")

    def free_disk(self) -> Faults:
        return self._whole_broker("/disk/free")

    def clear(self) -> None:
        """Removes all faults and their counts, and frees the disk."""
        self._whole_broker("/faults/clear")

    def pending(self) -> int:
        """How many of the errors, delays and drops have not met a request yet."""
        return self._sum("pending")

    def fired(self) -> int:
        """How many requests have met an error, a delay or a drop."""
        return self._sum("fired")

    def _add(self, **fault: Any) -> Faults:
        self._broker._post("/faults", **fault, **self._filters)
        return self

    def _whole_broker(self, path: str) -> Faults:
        if self._filters:
            raise TidelogError(f"This call affects the whole broker, and cannot be limited to {self._filters}.")
        self._broker._post(path)
        return self

    def _sum(self, field: str) -> int:
        return sum(fault[field] for fault in self._broker._state()["faults"] if self._filters.items() <= fault.items())
