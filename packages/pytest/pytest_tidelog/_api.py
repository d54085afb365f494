"""Requests to the test API, and the process that serves it."""

import base64
import json
import os
import re
import subprocess
import sys
import threading
from typing import Any
from urllib.parse import unquote, urlsplit

from ._program import find_program

READY = re.compile(rb"^The test API is at (\S+)\r?\n", re.MULTILINE)
LOG_BYTES = 8192
RESPONSE_SECONDS = 120  # in addition to the timeout of a wait
SHUTDOWN_SECONDS = 30
JAVA_HINT = ". It needs Java 25 or later" if sys.platform == "win32" else ""  # The other launchers say so themselves.


class TidelogError(Exception):
    """The broker did not start, has died or has rejected a request."""


def request(url: str, path: str, fields: dict[str, Any] | None) -> Any:
    """A POST with the fields that are not None, or a GET without fields. It uses no proxy."""
    __tracebackhide__ = True
    import http.client  # Slow to import, and every run of pytest loads this module.

    parts = urlsplit(url)
    headers = {"Content-Type": "application/json"}
    if parts.username is not None:
        login = unquote(f"{parts.username}:{parts.password or ''}")
        headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()
    address = parts.netloc.rpartition("@")[2]
    given = {name: value for name, value in (fields or {}).items() if value is not None}
    method, body = ("GET", None) if fields is None else ("POST", json.dumps(given).encode())
    kind = http.client.HTTPSConnection if parts.scheme == "https" else http.client.HTTPConnection
    connection = kind(address, timeout=RESPONSE_SECONDS + max(0, given.get("timeoutMs", 0)) / 1000)
    try:
        try:
            connection.request(method, parts.path.rstrip("/") + path, body, headers)
        except (BrokenPipeError, ConnectionResetError):
            if connection.sock is None:  # Otherwise a response can say that the body is too large.
                raise
        response = connection.getresponse()
        result = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise ConnectionError(f"No response from a test API at {address} to {path}: {error!r}") from None
    finally:
        connection.close()
    if response.status >= 300:
        raise (AssertionError if response.status == 417 else TidelogError)(result.get("error", result))
    return result


class Process:
    """A `tidelog serve --temporary`. It ends with its standard input, so also if this process is killed."""

    def __init__(self, arguments: list[str], timeout: float) -> None:
        __tracebackhide__ = True
        self.url = ""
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
                self._log = text[-LOG_BYTES:]
                if not self.url and (ready := READY.search(text)):
                    self.url = ready[1].decode()
                    self._is_ready_or_ended.set()
        self._is_ready_or_ended.set()

    def _failure(self, what: str) -> TidelogError:
        return TidelogError(f"Tidelog {what}. The end of its log:\n{self._log.decode(errors='replace')}")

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
