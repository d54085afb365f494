"""TestPackagesIT runs these tests on the installed wheel. Most run pytest again, as a user would."""

import asyncio
import os
import select
import signal
import socket
import subprocess
import sys
import urllib.request
from contextlib import closing
from pathlib import Path

import pytest
from confluent_kafka import Consumer, Producer
from pytest_tidelog import Tidelog, TidelogError

pytest_plugins = ["pytester"]
EVERY_BYTE = bytes(range(256))


@pytest.fixture
def program(pytester, monkeypatch):
    """Replaces TIDELOG_BIN with a shell script, in which $REAL is the real program."""

    def replace(script):
        path = pytester.path / "the program"
        path.write_text(f"#!/bin/sh\nREAL='{os.environ['TIDELOG_BIN']}'\n{script}\n")
        path.chmod(0o755)
        monkeypatch.setenv("TIDELOG_BIN", str(path))

    return replace


def run(pytester, source="def test(tidelog): pass", *arguments):
    pytester.makepyfile(source)
    return pytester.runpytest_subprocess(*arguments, timeout=120)


def test_bytes_survive_unchanged(tidelog):
    tidelog.create_topic("raw", 2, {"retention.ms": -1})
    headers = [("h", EVERY_BYTE), ("h", None), ("é", b"")]
    sent = tidelog.send("raw", EVERY_BYTE, key=b"", headers=headers, partition=1, timestamp_ms=tidelog.now_ms() - 5)
    tidelog.send("raw", None, headers={"text": "é"})

    tombstone, read = tidelog.records("raw")
    assert read == sent
    assert (read.partition, read.key, read.value, read.headers) == (1, b"", EVERY_BYTE, headers)
    assert (tombstone.key, tombstone.value, tombstone.headers) == (None, None, [("text", "é".encode())])


def test_bad_input_is_rejected_with_the_reason(tidelog):
    with pytest.raises(TidelogError, match="raw"):  # The reset has deleted it.
        tidelog.records("raw")
    with pytest.raises(TidelogError, match="bytes"):
        tidelog.send("large", bytes(16 << 20))
    with pytest.raises(TypeError):
        tidelog.send("numbers", 7)
    with pytest.raises(TidelogError, match="Prodouce"):
        tidelog.faults.drop_next("Prodouce", 1)
    with pytest.raises(TidelogError, match="whole broker"):
        tidelog.faults.for_topic("orders").clear()
    with pytest.raises(TidelogError, match="timeout"):
        tidelog.await_records("orders", 1, where=bool, timeout=-1)


def test_a_timeout_says_what_the_broker_saw(tidelog):
    for value in "aab":
        tidelog.send("letters", value)
    with pytest.raises(AssertionError, match=r"(?s)^1 of the 3 records of letters matched.*expected 2.*\nWaited"):
        tidelog.await_records("letters", 2, where=lambda record: record.value == b"b", timeout=0.5)
    for wait in (tidelog.await_caught_up, tidelog.await_assignment):
        with pytest.raises(AssertionError, match="Waited .*nobody"):
            wait("nobody", timeout=0)


def test_a_wait_takes_the_topics_of_its_group(tidelog):
    settings = {"bootstrap.servers": tidelog.bootstrap_servers, "auto.offset.reset": "earliest"}
    tidelog.send("orders", "first")
    with closing(Consumer({**settings, "group.id": "billing"})) as consumer:
        consumer.subscribe(["^orders.*"])
        consumer.commit(consumer.poll(60), asynchronous=False)
        producer = Producer({"bootstrap.servers": tidelog.bootstrap_servers})  # It has the consumer's client id.
        producer.produce("orders-eu", "second")
        assert producer.flush(60) == 0
        producer.list_topics(timeout=60)

        with pytest.raises(AssertionError, match=r"subscribe to the topic orders-eu.*that it reads: \[orders]"):
            tidelog.await_caught_up("billing", timeout=0)
        with pytest.raises(AssertionError, match="does not read the topic orders-eu"):
            tidelog.await_caught_up("billing", topics="orders-eu", timeout=0)
        tidelog.await_caught_up("billing", topics=["orders"])


def test_requests_pass_by_the_mocks_of_a_test(tidelog, monkeypatch):
    def blocked(*arguments, **options):
        pytest.fail("The mock has seen a request.")

    # What vcrpy, pytest-recording, pytest-socket and HTTPretty replace.
    for name in ("http.client.HTTPConnection", "socket.socket.connect", "socket.socket", "socket.getaddrinfo"):
        monkeypatch.setattr(name, blocked)
    assert [tidelog.send("orders", "a")] == tidelog.await_records("orders", 1)


def test_an_async_test_waits_in_a_thread_and_a_blocked_loop_is_named(tidelog):
    async def service():
        tidelog.send("invoices", "paid")

    async def scenario():
        task = asyncio.create_task(service())
        with pytest.raises(AssertionError, match="blocked the test's event loop.*asyncio.to_thread"):
            tidelog.await_records("invoices", 1, where=bool, timeout=0)
        assert len(await asyncio.to_thread(tidelog.await_records, "invoices", 1)) == 1
        await task
        with pytest.raises(AssertionError, match="(?s)^(?!.*event loop)"):
            await asyncio.to_thread(tidelog.await_records, "invoices", 2, timeout=0)

    asyncio.run(scenario())


def test_a_run_shows_a_misspelt_setting_and_what_the_broker_saw_in_a_failed_test(pytester):
    table = "tool.pytest" if pytest.version_tuple >= (9,) else "tool.pytest.ini_options"
    pytester.makepyprojecttoml(f"[{table}]\ntidelog_settings = ['num.partition=3']\ntidelog_start_timeout = 600")
    source = """
        def test(tidelog):
            tidelog.send("ordres", "a")
            tidelog.pause()
            assert False
    """
    result = run(pytester, source)
    result.assert_outcomes(failed=1, warnings=1)
    result.stdout.fnmatch_lines(["*What Tidelog saw*", "The topic ordres has records*", "*did you mean num.partitions?"])


def test_a_view_counts_only_its_faults(tidelog):
    faults = tidelog.faults
    faults.for_group("g").fail_next("OffsetCommit", 2, 16).for_client_id("c").delay_next("Heartbeat", 3, 0.5)
    assert (faults.pending(), faults.for_client_id("c").pending(), faults.for_topic("t").pending()) == (5, 3, 0)
    faults.close_connections().fill_disk()
    assert tidelog._state()["diskFull"]
    faults.free_disk()
    assert not tidelog._state()["diskFull"]
    faults.clear()
    assert faults.pending() == 0


def test_a_paused_broker_responds_when_it_resumes(tidelog):
    host, port = tidelog.bootstrap_servers.split(":")
    tidelog.pause()
    with socket.create_connection((host, int(port)), timeout=60) as client:
        client.sendall(bytes.fromhex("0000000a 0012 0000 00000001 ffff"))  # ApiVersions
        assert not select.select([client], [], [], 0.2)[0]
        tidelog.resume()
        assert client.recv(4)


def test_a_running_broker_is_reset_without_a_proxy_and_not_shared_by_workers(tidelog, pytester, monkeypatch):
    tidelog.send("old", "record")
    monkeypatch.setenv("TIDELOG_TEST_API_URL", tidelog._process.url + "/")
    monkeypatch.setenv("TIDELOG_BIN", "absent")
    monkeypatch.setenv("http_proxy", "http://" + tidelog.bootstrap_servers)
    monkeypatch.setenv("no_proxy", "")
    source = "def test(tidelog): tidelog.send('old', 'new')"

    run(pytester, source, "-n", "2").stdout.fnmatch_lines(["*Parallel workers would reset*", "*1 error*"])
    assert [record.value for record in tidelog.records("old")] == [b"record"]
    run(pytester, source).assert_outcomes(passed=1)
    assert [record.value for record in tidelog.records("old")] == [b"new"]


@pytest.mark.tidelog(settings={"auto.create.topics.enable": False}, schema_registry=True)
def test_a_marked_test_has_its_own_broker(tidelog, tidelog_session):
    assert tidelog_session.schema_registry_url is None
    tidelog.reset()
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{tidelog.schema_registry_url}/subjects") as got:
        assert got.read().strip() == b"[]"
    with pytest.raises(TidelogError, match="absent"):
        tidelog.send("absent", "record")


def test_each_worker_has_its_own_broker_with_the_projects_settings(pytester):
    pytester.makeini("[pytest]\ntidelog_settings =\n  num.partitions = 3")
    source = """
        def test(tidelog, worker_id):
            assert tidelog.send("orders", "a", partition=2).offset == 0
            open(worker_id, "w").write(tidelog.bootstrap_servers)
    """
    run(pytester, source, "-n", "2", "--dist", "each").assert_outcomes(passed=2)
    assert Path("gw0").read_text() != Path("gw1").read_text()


def test_without_the_program_only_the_tests_that_need_it_fail(pytester, monkeypatch):
    monkeypatch.delenv("TIDELOG_BIN")
    monkeypatch.setenv("PATH", str(pytester.path))
    result = run(pytester, "def test_with(tidelog): pass\ndef test_without(): pass")
    result.assert_outcomes(passed=1, errors=1)
    result.stdout.fnmatch_lines(["*Cannot find the program tidelog.*./dev dist*TIDELOG_BIN*"])


def test_without_java_the_error_says_how_to_get_it(monkeypatch):
    monkeypatch.setenv("TIDELOG_BIN", os.environ["LAUNCHER_WITHOUT_JAVA"])
    with pytest.raises(TidelogError, match=r"(?s)did not start \(exit code 3\).*with a Java runtime"):
        Tidelog()


def test_a_broker_that_is_never_ready_fails_with_the_end_of_a_long_log(program):
    program("seq 100000 >&2; echo stuck >&2; exec cat")
    with pytest.raises(TidelogError, match=r"(?s)not ready after 2 s.*\n100000\nstuck"):
        Tidelog(start_timeout=2)


def test_a_broker_that_dies_fails_its_test_with_its_log_and_is_replaced(pytester, program):
    program('echo $$ >pid; echo last words >&2; exec "$REAL" "$@"')
    source = """
        import os
        def test_dies(tidelog):
            os.kill(int(open("pid").read()), 9)
            tidelog.send("orders", "a")
        def test_next(tidelog):
            tidelog.send("orders", "a")
    """
    result = run(pytester, source)
    result.assert_outcomes(failed=1, errors=1, passed=1)
    result.stdout.fnmatch_lines(["*teardown of test_dies*", "*has died (exit code -9)*", "*last words", "*has died*"])
    result.stdout.no_fnmatch_line("*What Tidelog saw*")


def test_the_broker_ends_with_a_killed_process_whose_forked_child_lives_on(pytester, program):
    program('"$REAL" "$@"; echo $? >ended')
    os.mkfifo("ended")
    source = """
        import os
        def test(tidelog):
            if os.fork() == 0:
                os.read(0, 1)
                os._exit(0)
            os.kill(os.getpid(), 9)
    """
    pytester.makepyfile(source)
    environment = {**os.environ, "TIDELOG_JAVA_OPTS": f"-Djava.io.tmpdir={pytester.mkdir('temporary')}"}
    ended = os.open("ended", os.O_RDWR)
    with subprocess.Popen([sys.executable, "-m", "pytest", "-s"], stdin=subprocess.PIPE, env=environment) as tests:
        assert tests.wait(120) == -signal.SIGKILL
        assert select.select([ended], [], [], 60)[0]
        assert os.read(ended, 10) == b"0\n"
    os.close(ended)
    assert os.listdir("temporary") == []
