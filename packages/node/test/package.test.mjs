// TestPackagesIT runs these tests on the installed archive. The example covers CommonJS.
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import tls from 'node:tls';
import { Tidelog } from 'tidelog-testing';

const REAL = process.env.TIDELOG_BIN;
const EVERY_BYTE = Buffer.from(Array.from({ length: 256 }, (_, index) => index));
const directory = fs.mkdtempSync(path.join(tmpdir(), 'package test '));
const file = (name) => path.join(directory, name);
const warnings = [];
let tidelog;

/** Replaces TIDELOG_BIN with a shell script, in which $REAL is the real program. */
function program(script) {
  fs.writeFileSync(file('program'), `#!/bin/sh\nREAL='${REAL}'\ncd '${directory}'\n${script}\n`, { mode: 0o755 });
  process.env.TIDELOG_BIN = file('program');
}

before(async () => {
  process.on('warning', (warning) => warnings.push(String(warning)));
  tidelog = await Tidelog.start({ settings: { 'num.partitions': 2, 'log.retention.hour': 1 }, schemaRegistry: true });
});

beforeEach(() => tidelog.reset());

after(async () => {
  await tidelog?.close();
  fs.rmSync(directory, { recursive: true });
});

test('bytes survive unchanged', async () => {
  const headers = [{ key: 'h', value: EVERY_BYTE }, { key: 'h', value: null }, { key: 'é', value: Buffer.alloc(0) }];
  const timestampMs = (await tidelog.nowMs()) - 5;
  const sent = await tidelog.send('raw', { key: '', value: new Uint8Array(EVERY_BYTE), headers, partition: 1, timestampMs });
  await tidelog.send('raw', { value: null, headers: { text: 'é' } });

  const [tombstone, read] = await tidelog.records('raw');
  assert.deepEqual(read, sent);
  assert.deepEqual(read, { topic: 'raw', partition: 1, offset: 0, timestampMs, key: Buffer.alloc(0), value: EVERY_BYTE, headers });
  assert.deepEqual([tombstone.key, tombstone.value, tombstone.headers], [null, null, [{ key: 'text', value: Buffer.from('é') }]]);
});

test('bad input is rejected with the reason', async () => {
  await assert.rejects(tidelog.records('raw'), /raw/); // The reset has deleted it.
  await assert.rejects(tidelog.send('large', { value: Buffer.alloc(16 << 20) }), /bytes/);
  await assert.rejects(tidelog.send('objects', { value: { a: 1 } }), TypeError);
  await assert.rejects(tidelog.send('objects', 'no record'), TypeError);
  await tidelog.send('letters', { value: 'a' });
  await assert.rejects(tidelog.awaitRecords('letters', 1, { where: async () => false }), /TypeError.*async/);
  await assert.rejects(tidelog.faults.dropNext('Prodouce', 1), /Prodouce/);
  await assert.rejects(tidelog.faults.forTopic('orders').clear(), /whole broker/);
  await assert.rejects(Tidelog.start({ url: 'user:secret@host' }), /^Error: Invalid URL of the test API/);
});

test('a timeout says what the broker saw', async () => {
  for (const value of 'aab') await tidelog.send('letters', { value });
  await assert.rejects(tidelog.awaitRecords('letters', 2, { where: ({ value }) => String(value) === 'b', timeoutMs: 500 }), {
    name: 'AssertionError',
    message: /^1 of the 3 records of letters matched.*expected 2.*\nWaited/s,
  });
  await assert.rejects(tidelog.awaitCaughtUp('nobody', { timeoutMs: 0 }), /AssertionError.*Waited .*nobody/);
  await assert.rejects(tidelog.awaitAssignment('nobody', { timeoutMs: 0 }), /AssertionError.*Waited .*nobody/);
});

test('a misspelt setting gets a warning, and a misspelt option an error', async () => {
  assert.match(warnings.join('\n'), /^TidelogWarning: .*log.retention.hour; did you mean log.retention.hours\?$/);
  await assert.rejects(Tidelog.start({ setings: {} }), /Unknown option setings/);
  await assert.rejects(tidelog.createTopic('t', { partition: 2 }), /Unknown option partition/);
  await assert.rejects(tidelog.send('t', { value: 'a', header: {} }), /Unknown option header/);
  await assert.rejects(tidelog.awaitRecords('t', 1, { filter: () => false }), /Unknown option filter/);
  await assert.rejects(tidelog.awaitCaughtUp('g', { topic: 't' }), /Unknown option topic/);
  await assert.rejects(tidelog.awaitAssignment('g', { timeout: 1 }), /Unknown option timeout/);
  await tidelog.send('copy', await tidelog.send('t', { value: 'a' }));
  assert.match(await tidelog.report(), /The topic copy has records, and no client has read it/);
});

test('requests pass by the mocks of a test', async (t) => {
  const blocked = () => assert.fail('The mock has seen a request.');
  for (const [owner, name] of [[http, 'request'], [net.Socket.prototype, 'connect'], [globalThis, 'fetch']]) t.mock.method(owner, name, blocked);
  t.mock.timers.enable();
  assert.deepEqual([await tidelog.send('orders', { value: 'a' })], await tidelog.awaitRecords('orders', 1));
});

test('TLS trusts the certificates that the test process trusts, and no others', async (t) => {
  const request = 'req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=test -addext subjectAltName=IP:127.0.0.1';
  const pem = execFileSync('openssl', request.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  const server = https.createServer({ key: pem, cert: pem }, (_, response) => response.end('{"bootstrapServers":"secure:1"}'));
  const trusted = tls.getCACertificates();
  t.after(() => server.close());
  t.after(() => tls.setDefaultCACertificates(trusted));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${server.address().port}`;

  await assert.rejects(Tidelog.connect(url), /self-signed/);
  tls.setDefaultCACertificates([pem]);
  const broker = await Tidelog.connect(url);
  await broker.close();
  assert.equal(broker.bootstrapServers, 'secure:1');
});

test('test files share the broker of a global setup, and cannot reset it', async () => {
  await tidelog.send('orders', { value: 'of the setup' });
  const first = await Tidelog.connect(tidelog.url);
  const second = 'require("tidelog-testing").Tidelog.connect().then((broker) => broker.send("orders", { value: "b" }))';
  execFileSync(process.execPath, ['-e', second], { env: { ...process.env, TIDELOG_TEST_API_URL: tidelog.url } });

  await assert.rejects(first.reset(), /other test files/);
  const interrupted = assert.rejects(first.awaitRecords('orders', 3), /has been closed/);
  await first.close();
  await interrupted;
  assert.equal((await tidelog.records('orders')).length, 2);
  await assert.rejects(Tidelog.connect(), /TIDELOG_TEST_API_URL is not set/);
});

test('a view counts only its faults', async () => {
  const { faults } = tidelog;
  await faults.forGroup('g').failNext('OffsetCommit', 2, 16);
  await faults.forGroup('g').forClientId('c').delayNext('Heartbeat', 3, 500);
  assert.deepEqual(await Promise.all([faults, faults.forClientId('c'), faults.forTopic('t')].map((view) => view.pending())), [5, 3, 0]);
  for (const call of ['closeConnections', 'fillDisk', 'freeDisk', 'clear']) await faults[call]();
  assert.equal(await faults.pending(), 0);
});

test('a paused broker responds when it resumes', async () => {
  const [host, port] = tidelog.bootstrapServers.split(':');
  await tidelog.pause();
  const client = net.connect({ host, port, timeout: 200 });
  client.write(Buffer.from('0000000a0012000000000001ffff', 'hex')); // ApiVersions
  const response = once(client, 'data');
  await once(client, 'timeout');
  assert.equal(client.bytesRead, 0);
  await tidelog.resume();
  await response;
  client.destroy();
});

test('the registry has its current URL after a reset', async () => {
  assert.deepEqual(await (await fetch(`${tidelog.schemaRegistryUrl}/subjects`)).json(), []);
});

test('a running broker is reset, and serves one test file at a time', async () => {
  const { url } = tidelog;
  const start = ['-e', 'require("tidelog-testing").Tidelog.start()'];
  const options = { env: { ...process.env, TIDELOG_TEST_API_URL: url, TIDELOG_BIN: 'absent' }, stdio: 'pipe' };
  await tidelog.send('old', { value: 'record' });

  execFileSync(process.execPath, start, options); // It leaves its lock behind.
  await assert.rejects(tidelog.records('old'), /old/);
  const first = await Tidelog.start({ url });
  await first.send('new', { value: 'record' });
  assert.throws(() => execFileSync(process.execPath, start, options), /Another test file uses the broker/);
  await first.close();
  assert.equal((await tidelog.records('new')).length, 1);
});

test('without the program or Java, the error says how to get it', async () => {
  process.env.TIDELOG_BIN = 'absent';
  await assert.rejects(Tidelog.start(), /Cannot find the program absent.*dev dist.*TIDELOG_BIN/);
  process.env.TIDELOG_BIN = process.env.LAUNCHER_WITHOUT_JAVA;
  await assert.rejects(Tidelog.start(), /did not start \(exit code 3\).*with a Java runtime/s);
  fs.writeFileSync(file('text'), '');
  process.env.TIDELOG_BIN = file('text');
  await assert.rejects(Tidelog.start(), /did not start .*EACCES/);
});

test('an older Node.js gets one sentence and no stack trace, from require and from import', () => {
  const { engines } = JSON.parse(fs.readFileSync(new URL(import.meta.resolve('tidelog-testing/package.json')), 'utf8'));
  const needed = Number(engines.node.replace('>=', ''));
  for (const load of ['require("tidelog-testing")', 'import("tidelog-testing")']) {
    /** @param {string} version */
    const loadOn = (version) =>
      spawnSync(process.execPath, ['-e', `Object.defineProperty(process.versions, 'node', { value: '${version}' }); ${load}`], { encoding: 'utf8' });
    for (const version of ['8.17.0', `${needed - 1}.9.0`]) {
      const { status, stderr } = loadOn(version);
      assert.equal(status, 1);
      assert.match(stderr, new RegExp(`needs Node.js ${needed} or later, but this is Node.js ${version}; install Node.js ${needed} from https://nodejs.org`));
      assert.doesNotMatch(stderr, /^\s+at /m);
    }
    for (const version of [`${needed}.0.0`, '100.0.0']) assert.equal(loadOn(version).status, 0);
  }
});

test('a broker that is never ready fails with the end of a long log', async () => {
  program('seq 100000 >&2; echo stuck >&2; exec cat');
  await assert.rejects(Tidelog.start({ startTimeoutMs: 2000 }), /not ready after 2000 ms.*\n100000\nstuck/s);
});

test('a broker that dies fails the test with its log, and is replaced', async () => {
  program('echo $$ >pid; echo last words >&2; exec "$REAL" "$@"');
  const mortal = await Tidelog.start();
  process.kill(Number(fs.readFileSync(file('pid'))), 'SIGKILL');
  await assert.rejects(mortal.send('orders', { value: 'a' }), /has died \(SIGKILL\).*last words/s);
  await mortal.reset();
  await mortal.send('orders', { value: 'a' });
  await mortal.close();
});

test('the broker ends with a killed process', { timeout: 120_000 }, async () => {
  program('TIDELOG_JAVA_OPTS=-Djava.io.tmpdir=temporary "$REAL" "$@"; echo $? >ended');
  fs.mkdirSync(file('temporary'));
  execFileSync('mkfifo', [file('ended')]);
  const ended = new net.Socket({ fd: fs.openSync(file('ended'), 'r+'), writable: false }).unref();
  const tests = spawn(process.execPath, ['-e', 'require("tidelog-testing").Tidelog.start().then(() => process.kill(process.pid, 9))']);
  assert.deepEqual(await once(tests, 'exit'), [null, 'SIGKILL']);
  assert.equal(String(await once(ended.ref(), 'data').finally(() => ended.destroy())), '0\n');
  assert.deepEqual(fs.readdirSync(file('temporary')), []);
});
