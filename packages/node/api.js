// Requests to the test API, and the process that serves it.
'use strict';
const { AssertionError } = require('node:assert');
const { spawn } = require('node:child_process');
const { randomUUID } = require('node:crypto');
const fs = require('node:fs');
const { tmpdir } = require('node:os');
const path = require('node:path');
// Not the global functions, which a test may replace with fake timers.
const { clearTimeout, setTimeout } = require('node:timers');
const { getCACertificates } = require('node:tls');
const { MessageChannel, Worker } = require('node:worker_threads');
const { findProgram } = require('./program.js');

const LOG_BYTES = 8192;
const RESPONSE_MS = 120_000; // in addition to the timeout of a wait
const SHUTDOWN_MS = 30_000;
const IS_WINDOWS = process.platform === 'win32';
const JAVA_HINT = IS_WINDOWS ? '. It needs Java 25 or later' : ''; // The other launchers say so themselves.

class NoResponse extends Error {}

/** Requests that pass by proxies and the HTTP mocks of a test. */
class Client {
  #worker;
  #end = 'the broker has been closed';

  /** @param {URL} url */
  constructor(url) {
    this.url = url;
    // Without this process's options and variables, which may preload a mock. They also select whom TLS trusts.
    const workerData = url.protocol === 'https:' ? getCACertificates() : undefined;
    this.#worker = new Worker(path.join(__dirname, 'worker.js'), { execArgv: [], env: {}, workerData });
    this.#worker.on('error', (error) => (this.#end = String(error))).unref();
  }

  /**
   * A POST with these fields, or a GET without any.
   * @param {string} route
   * @param {{ timeoutMs?: number, [name: string]: unknown }} [fields]
   * @returns {Promise<any>}
   */
  async request(route, fields) {
    const body = JSON.stringify(fields);
    const timeout = RESPONSE_MS + Math.max(0, fields?.timeoutMs ?? 0);
    const { port1, port2: port } = new MessageChannel();
    this.#worker.postMessage({ url: this.url.href.replace(/\/$/, '') + route, body, timeout, port }, [port]);
    const { error, status, text } = await new Promise((resolve) => {
      port1.on('message', resolve).on('close', () => resolve({ error: this.#end }));
    });
    port1.close();
    let result;
    try {
      if (error) throw error;
      result = JSON.parse(text);
    } catch (cause) {
      throw new NoResponse(`No response from a test API at ${this.url.host} to ${route}: ${cause}`, { cause });
    }
    if (status === 417) throw new AssertionError({ message: result.error });
    if (status >= 300) throw new Error(result.error);
    return result;
  }

  async close() {
    await this.#worker.terminate();
  }
}

/**
 * Whether a promise is resolved within this time.
 * @param {number} ms
 * @param {Promise<unknown>} promise
 * @returns {Promise<boolean>}
 */
function within(ms, promise) {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, Math.min(ms, 2 ** 31 - 1), false);
    promise.then(() => resolve(true)).then(() => clearTimeout(timer));
  });
}

/**
 * @typedef {object} Server
 * @property {Client} client
 * @property {string[]} warnings Those of its startup.
 * @property {(withinMs: number) => Promise<Error | undefined>} death The error to throw if the process ends in this time.
 * @property {() => Promise<void>} release
 */

/**
 * Runs `tidelog serve --temporary`. It shuts down when its standard input closes, so also if this process is killed.
 * @param {string[]} args
 * @param {number} timeoutMs
 * @returns {Promise<Server>}
 */
async function launch(args, timeoutMs) {
  const program = findProgram();
  // The log is a file without a name. A pipe would fill while a test blocks the event loop.
  const logPath = path.join(tmpdir(), `tidelog-${randomUUID()}.log`);
  const log = fs.openSync(logPath, 'ax+', 0o600);
  fs.unlinkSync(logPath);
  /** @type {import('node:child_process').StdioOptions} */
  const stdio = ['pipe', 'pipe', log];
  const child = IS_WINDOWS
    ? spawn([program, ...args].map((word) => `"${word.replaceAll('"', '""')}"`).join(' '), { stdio, shell: true, windowsHide: true })
    : spawn(program, args, { stdio, detached: true }); // It outlives Ctrl-C until the tests have ended.
  const [input, output] = /** @type {import('node:net').Socket[]} */ ([child.stdin, child.stdout]);
  let end = '';
  let address = '';
  const ended = new Promise((resolve) => {
    child.on('error', (error) => resolve((end = error.message)));
    child.on('exit', (code, signal) => resolve((end = signal ?? `exit code ${code}`)));
  });
  const ready = new Promise((resolve) => {
    let text = '';
    output.on('data', (chunk) => {
      address ||= /^The test API is at (\S+)\r?\n/m.exec((text += chunk))?.[1] ?? '';
      if (address) resolve(address);
    });
  });
  /** @param {string} what */
  function failure(what) {
    const tail = Buffer.alloc(LOG_BYTES);
    const size = fs.readSync(log, tail, 0, LOG_BYTES, Math.max(0, fs.fstatSync(log).size - LOG_BYTES));
    return new Error(`Tidelog ${what}. The end of its log:\n${tail.toString('utf8', 0, size)}`);
  }
  async function release() {
    input.destroy();
    if (!(await within(SHUTDOWN_MS, ended))) child.kill('SIGKILL');
    fs.closeSync(log);
  }

  await within(timeoutMs, Promise.race([ready, ended]));
  // A test file that does not close the broker still ends.
  for (const handle of [child, input, output]) handle.unref();
  if (!address) {
    const error = failure(end ? `did not start (${end})${JAVA_HINT}` : `was not ready after ${timeoutMs} ms`);
    child.kill();
    await release();
    throw error;
  }
  const startup = Buffer.alloc(fs.fstatSync(log).size);
  fs.readSync(log, startup, { position: 0 });
  return {
    client: new Client(new URL(address)),
    warnings: String(startup).match(/(?<=^\S+ \S+ WARN )(?!The test API is at).*/gm) ?? [],
    death: async (withinMs) => ((await within(withinMs, ended)) ? failure(`has died (${end})`) : undefined),
    release,
  };
}

/** @param {number} pid */
function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return /** @type {NodeJS.ErrnoException} */ (error).code === 'EPERM';
  }
}

/** @param {string} address */
function parse(address) {
  if (!/^https?:\/\//.test(address) || !URL.canParse(address)) {
    throw new Error('Invalid URL of the test API: expected http://HOST:PORT or https://HOST:PORT.');
  }
  return new URL(address);
}

/**
 * A running broker that others use too.
 * @param {string} address
 * @returns {Server}
 */
function share(address) {
  return { client: new Client(parse(address)), warnings: [], death: async () => undefined, release: async () => {} };
}

/**
 * Reserves a running broker. Test runners run files in parallel, which would reset each other's data.
 * @param {string} address
 * @returns {Server}
 */
function reserve(address) {
  const url = parse(address);
  const lock = path.join(tmpdir(), `tidelog-${encodeURIComponent(url.host)}.lock`);
  try {
    fs.writeFileSync(lock, String(process.pid), { flag: 'wx' });
  } catch (cause) {
    if (/** @type {NodeJS.ErrnoException} */ (cause).code !== 'EEXIST') throw cause;
    if (!isRunning(Number(fs.readFileSync(lock, 'utf8')))) {
      fs.rmSync(lock, { force: true });
      return reserve(address);
    }
    throw new Error(
      `Another test file uses the broker at ${url.host}, or has not closed it (${lock} names its process).` +
        ' Unset TIDELOG_TEST_API_URL, so that each file starts its own broker, or run one file at a time,' +
        ' or share the broker with Tidelog.connect().',
      { cause },
    );
  }
  return { ...share(address), release: async () => fs.rmSync(lock, { force: true }) };
}

module.exports = { NoResponse, launch, reserve, share };
