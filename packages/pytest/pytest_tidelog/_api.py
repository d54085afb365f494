"""Requests to the test API, and the process that serves it."""

import base64
import json
import os
import re
import selectors
import subprocess
import sys
import threading
from contextlib import ExitStack, suppress
from socket import SOCK_STREAM, getaddrinfo, socket  # Bound before a test can replace them.
from typing import Any
from urllib.parse import SplitResult, unquote, urlsplit

from ._program import find_program

READY = re.compile(rb"^The test API is at (\S+)\r?\n", re.MULTILINE)
WARNING = re.compile(r"^\S+ \S+ WARN (?!The test API is at)(.*?)\r?$", re.MULTILINE)
BLOCKED_LOOP = (
    "\nThis wait has blocked the test's event loop, so no other task could run."
    " In an async test, write `await asyncio.to_thread(tidelog.await_records, topic, count)`, and likewise for each wait."
)
LOG_BYTES = 8192
STARTUP_LOG_BYTES = 1 << 20
RESPONSE_SECONDS = 120  # in addition to the timeout of a wait
SHUTDOWN_SECONDS = 30
JAVA_HINT = ". It needs Java 25 or later" if sys.platform == "win32" else ""  # The other launchers say so themselves.


class TidelogError(Exception):
    """The broker did not start, has died or has rejected a request."""


def _exchange(url: SplitResult, message: bytes, timeout: float) -> tuple[int, Any]:
    """Returns the status and the JSON of the response. Mocks replace the connections of http.client."""
    import ssl  # These two are slow to import, and every run of pytest loads this module.
    from http.client import HTTPException, HTTPResponse

    is_secure = url.scheme == "https"
    with ExitStack() as stack:
        for family, kind, _, _, address in getaddrinfo(url.hostname, url.port or (443 if is_secure else 80), 0, SOCK_STREAM):
            connection = stack.enter_context(socket(family, kind))
            connection.settimeout(timeout)
            if not (code := connection.connect_ex(address)):  # Mocks replace `connect`.
                break
        else:
            raise OSError(code, os.strerror(code))
        if is_secure:
            secure = ssl.create_default_context().wrap_socket(connection, server_hostname=url.hostname)
            connection = stack.enter_context(secure)
        with suppress(BrokenPipeError, ConnectionResetError):  # A response can say that the body is too large.
            connection.sendall(message)
        with selectors.DefaultSelector() as selector:  # Under gevent, the service runs meanwhile.
            selector.register(connection, selectors.EVENT_READ)
            if not selector.select(timeout):
                raise TimeoutError(f"timeout after {timeout:g} s")
        try:
            response = stack.enter_context(HTTPResponse(connection))
            response.begin()
            result = json.load(response)
        except HTTPException as error:
            raise OSError(repr(error)) from None
    return response.status, result


def request(url: str, path: str, fields: dict[str, Any] | None) -> Any:
    """A POST with the fields that are not None, or a GET without fields. It passes by proxies and a test's mocks."""
    __tracebackhide__ = True
    parts = urlsplit(url)
    address = parts.netloc.rpartition("@")[2]
    given = {name: value for name, value in (fields or {}).items() if value is not None}
    method, body = ("GET", "") if fields is None else ("POST", json.dumps(given))
    head = [f"{method} {parts.path.rstrip('/')}{path} HTTP/1.1", f"Host: {address}"]
    head += ["Content-Type: application/json", f"Content-Length: {len(body)}"]
    if parts.username is not None:
        login = unquote(f"{parts.username}:{parts.password or ''}")
        head.append("Authorization: Basic " + base64.b64encode(login.encode()).decode())
    timeout = RESPONSE_SECONDS + max(0, given.get("timeoutMs", 0)) / 1000
    try:
        status, result = _exchange(parts, "\r\n".join([*head, "", body]).encode(), timeout)
    except (OSError, ValueError) as error:
        raise ConnectionError(f"No response from a test API at {address} to {path}: {error!r}") from None
    if status == 417:
        raise AssertionError(result["error"] + (BLOCKED_LOOP if _is_in_event_loop() else ""))
    if status >= 300:
        raise TidelogError(result.get("error", result))
    return result


def _is_in_event_loop() -> bool:
    import asyncio  # Slow to import.

    try:
        return bool(asyncio.get_running_loop())
    except RuntimeError:
        return False


class Process:
    """A `tidelog serve --temporary`. It ends with its standard input, so also if this process is killed."""

    def __init__(self, arguments: list[str], timeout: float) -> None:
        __tracebackhide__ = True
        self.url = ""
        self.startup_warnings: list[str] = []
        self._log = b""
        self._owner = os.getpid()
        self._is_ready_or_ended = threading.Event()
        try:
            command = [find_program(), *arguments]
        except FileNotFoundError as error:
            raise TidelogError(str(error)) from None
        options: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        try:
            # In a group of its own, the broker outlives Ctrl-C until the fixtures that use it have ended.
            if sys.platform == "win32":
                line = " ".join('"' + word.replace('"', '""') + '"' for word in command)
                options["creationflags"] = subprocess.CREATE_NEW_PROCESS_GROUP
                self._child = subprocess.Popen(line, shell=True, bufsize=0, **options)
            else:
                self._child = subprocess.Popen(command, start_new_session=True, bufsize=0, **options)
                os.register_at_fork(after_in_child=self._close_input)  # A forked child must not hold the pipe open.
        except OSError as error:
            raise TidelogError(f"Cannot run {command[0]}: {error}") from None
        self._reader = threading.Thread(target=self._read_log, name="tidelog-log", daemon=True)
        self._reader.start()
        try:
            if not self._is_ready_or_ended.wait(timeout):
                raise self._failure(f"was not ready after {timeout:g} s")
            if not self.url:
                self.stop()
                raise self._failure(f"did not start (exit code {self._child.returncode}){JAVA_HINT}")
        except BaseException:
            self._child.terminate()
            self.stop()
            raise

    def _read_log(self) -> None:
        assert self._child.stdout
        with self._child.stdout as output:
            while chunk := output.read(65536):
                text = self._log + chunk
                self._log = text[-(LOG_BYTES if self.url else STARTUP_LOG_BYTES) :]
                if not self.url and (ready := READY.search(text)):
                    self.startup_warnings = WARNING.findall(text.decode(errors="replace"))
                    self.url = ready[1].decode()
                    self._is_ready_or_ended.set()
        self._is_ready_or_ended.set()

    def _failure(self, what: str) -> TidelogError:
        return TidelogError(f"Tidelog {what}. The end of its log:\n{self._log[-LOG_BYTES:].decode(errors='replace')}")

    def _close_input(self) -> None:
        assert self._child.stdin
        self._child.stdin.close()

    def _has_ended_within(self, seconds: float) -> bool:
        if os.getpid() != self._owner:  # Only its parent can wait for a process.
            return False
        try:
            self._child.wait(seconds)
        except subprocess.TimeoutExpired:
            return False
        self._reader.join(1)
        return True

    def death(self, within: float = 0) -> TidelogError | None:
        """The error to raise if the process has ended, or ends within these seconds."""
        has_ended = self._has_ended_within(within)
        return self._failure(f"has died (exit code {self._child.returncode})") if has_ended else None

    def stop(self) -> None:
        self._close_input()
        if os.getpid() == self._owner and not self._has_ended_within(SHUTDOWN_SECONDS):
            self._child.kill()
            self._child.wait()
