// A Kafka-compatible broker for tests. The names are those of EmbeddedTidelog and Faults in Java.
'use strict';
const { AssertionError } = require('node:assert');
const { performance } = require('node:perf_hooks');
const { isPromise, isUint8Array } = require('node:util/types');
const api = require('./api.js');

/** @typedef {Uint8Array | string | null} Data A key, a value or the value of a header. Text is sent as UTF-8. */
/** @typedef {Record<string, string | number | boolean>} Settings */

/**
 * @typedef {object} Options
 * @property {Settings | undefined} [settings] Broker settings, by their names in Kafka.
 * @property {boolean | undefined} [schemaRegistry] Whether to serve a schema registry.
 * @property {number | undefined} [startTimeoutMs] Ten minutes by default, because a checkout builds Tidelog on first use.
 * @property {string | null | undefined} [url] The test API of a running broker, to which the other options do not apply.
 *   The default is TIDELOG_TEST_API_URL.
 */

/**
 * @typedef {object} NewRecord
 * @property {Data} value
 * @property {Data | undefined} [key]
 * @property {Record<string, Data> | { key: string, value: Data }[] | undefined} [headers]
 * @property {number | undefined} [partition] By default, the key selects it as in the Java producer.
 * @property {number | undefined} [timestampMs] By default, the time on the broker's clock.
 */

/**
 * @typedef {object} TopicRecord
 * @property {string} topic
 * @property {number} partition
 * @property {number} offset
 * @property {number} timestampMs
 * @property {Buffer | null} key
 * @property {Buffer | null} value
 * @property {{ key: string, value: Buffer | null }[]} headers
 */

/** @param {Data} data */
function encode(data) {
  if (data === null) return null;
  if (typeof data === 'string' || isUint8Array(data)) return Buffer.from(data).toString('base64');
  throw new TypeError(`A key or value must be a string, a Uint8Array or null, but its type is ${typeof data}.`);
}

/** @param {string | null} text */
const decode = (text) => (text === null ? null : Buffer.from(text, 'base64'));

/** @type {(json: any) => TopicRecord} */
const toRecord = (json) => ({
  ...json,
  key: decode(json.key),
  value: decode(json.value),
  headers: json.headers.map((/** @type {any} */ header) => ({ key: header.key, value: decode(header.value) })),
});

/** @type {(where: (record: TopicRecord) => unknown, record: TopicRecord) => unknown} */
function matches(where, record) {
  const result = where(record);
  if (isPromise(result)) throw new TypeError('The function `where` must not be async: every record would match.');
  return result;
}

/**
 * A misspelt option would change what a test checks.
 * @param {object} others The options that remain after the known ones.
 */
function rejectUnknown(others) {
  const [name] = Object.keys(others);
  if (name) throw new TypeError(`Unknown option ${name}.`);
}

/** A broker. A wait lasts up to 60 seconds by default, and then rejects with an AssertionError that says why. */
class Tidelog {
  /** The address for Kafka clients, as HOST:PORT. */
  bootstrapServers = '';
  /** The address of the test API. Other processes find the broker if TIDELOG_TEST_API_URL has it. */
  url = '';
  /**
   * Null without a registry.
   * @type {string | null}
   */
  schemaRegistryUrl = null;
  /** @readonly */
  faults = new Faults((route, fields) => this.#request(route, fields), {});
  #open;
  #isShared = false;
  /** @type {api.Server | undefined} Absent after `close`, and once the broker's death has been reported. */
  #server;

  /**
   * @private
   * @param {() => Promise<any>} open
   */
  constructor(open) {
    this.#open = open;
  }

  /**
   * Starts a broker on free ports, or resets the one that is given by its URL.
   * @param {Options} [options]
   */
  static async start(options = {}) {
    const { settings, schemaRegistry, startTimeoutMs = 600_000, url = process.env.TIDELOG_TEST_API_URL, ...others } = options;
    rejectUnknown(others);
    const args = ['serve', '--temporary', '--listen', '127.0.0.1:0', '--test-api', '127.0.0.1:0'];
    if (schemaRegistry) args.push('--registry', '127.0.0.1:0');
    for (const [name, value] of Object.entries({ 'group.initial.rebalance.delay.ms': 0, ...settings })) {
      args.push('--set', `${name}=${value}`);
    }
    const tidelog = new Tidelog(async () => (url ? api.reserve(url) : api.launch(args, startTimeoutMs)));
    await tidelog.#begin(Boolean(url));
    for (const warning of tidelog.#server?.warnings ?? []) {
      if (Object.keys(settings ?? {}).some((name) => warning.includes(name))) process.emitWarning(warning, 'TidelogWarning');
    }
    return tidelog;
  }

  /**
   * Uses a running broker as it is, beside other test files. The result cannot reset it.
   * @param {string} [url] Its test API. The default is TIDELOG_TEST_API_URL.
   */
  static async connect(url = process.env.TIDELOG_TEST_API_URL) {
    if (!url) throw new Error('TIDELOG_TEST_API_URL is not set. In the global setup, set it to the `url` of a started broker.');
    const tidelog = new Tidelog(async () => api.share(url));
    tidelog.#isShared = true;
    await tidelog.#begin(false);
    return tidelog;
  }

  /** @param {boolean} resets */
  async #begin(resets) {
    this.#server = await this.#open();
    try {
      this.#note(await this.#request('/state'));
      if (resets) await this.reset();
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** @type {(route: string, fields?: Record<string, unknown>) => Promise<any>} */
  async #request(route, fields) {
    if (!this.#server) throw new Error('The broker has been closed, or has died.');
    try {
      return await this.#server.client.request(route, fields);
    } catch (error) {
      const death = error instanceof api.NoResponse && (await this.#server?.death(5000));
      if (death) await this.#release();
      throw death || error;
    }
  }

  /** @param {any} state */
  #note(state) {
    if (!state.bootstrapServers) throw new Error('The broker is too old: this package needs Tidelog 0.8 or later.');
    this.url = this.#server?.client.url.href.replace(/\/$/, '') ?? '';
    this.bootstrapServers = state.bootstrapServers;
    this.schemaRegistryUrl = state.schemaRegistryUrl;
  }

  async #release() {
    const server = this.#server;
    this.#server = undefined;
    await Promise.all([server?.client.close(), server?.release()]);
  }

  /**
   * Creates a topic, unless it exists with this number of partitions.
   * @param {string} name
   * @param {{ partitions?: number | undefined, configs?: Settings | undefined }} [options]
   */
  async createTopic(name, { partitions = 1, configs = {}, ...others } = {}) {
    rejectUnknown(others);
    const texts = Object.entries(configs).map(([config, value]) => [config, String(value)]);
    await this.#request('/topics', { name, partitions, configs: Object.fromEntries(texts) });
  }

  /**
   * Resolves when the record is committed.
   * @param {string} topic
   * @param {NewRecord} record
   */
  async send(topic, { value, key = null, headers = [], partition, timestampMs, ...others }) {
    if (!('offset' in others)) rejectUnknown(others); // A record that was read can be sent again.
    const list = Array.isArray(headers) ? headers : Object.entries(headers).map(([name, data]) => ({ key: name, value: data }));
    const encoded = list.map((header) => ({ key: header.key, value: encode(header.value) }));
    const fields = { topic, key: encode(key), value: encode(value), headers: encoded, partition, timestampMs };
    return toRecord(await this.#request('/records/send', fields));
  }

  /**
   * The committed records, ordered by partition and then by offset.
   * @param {string} topic
   * @returns {Promise<TopicRecord[]>}
   */
  async records(topic) {
    return (await this.#request('/records/read', { topic })).records.map(toRecord);
  }

  /**
   * Waits for at least this many committed records that match, and returns all that do.
   * @param {string} topic
   * @param {number} count
   * @param {{ where?: ((record: TopicRecord) => boolean | null | undefined) | undefined, timeoutMs?: number | undefined }} [options]
   * @returns {Promise<TopicRecord[]>}
   */
  async awaitRecords(topic, count, { where, timeoutMs = 60_000, ...others } = {}) {
    rejectUnknown(others);
    if (!where) return (await this.#request('/records/await', { topic, count, timeoutMs })).records.map(toRecord);
    const deadline = performance.now() + timeoutMs;
    let [leftMs, nextCount, reason] = [timeoutMs, Math.min(count, 1), 'More records are still arriving.'];
    /** @type {TopicRecord[][]} */
    let [records, matching] = [[], []];
    for (;;) {
      try {
        records = await this.awaitRecords(topic, nextCount, { timeoutMs: leftMs });
      } catch (error) {
        if (!(error instanceof AssertionError)) throw error;
        reason = error.message;
        break;
      }
      matching = records.filter((record) => matches(where, record));
      if (matching.length >= count) return matching;
      if (leftMs === 0) break;
      leftMs = Math.max(0, Math.ceil(deadline - performance.now()));
      nextCount = records.length + 1;
    }
    const summary = `${matching.length} of the ${records.length} records of ${topic} matched after ${timeoutMs} ms`;
    throw new AssertionError({ message: `${summary}; expected ${count}. The wait for the next record:\n${reason}` });
  }

  /**
   * Waits until a group has committed past every record of the topics that it reads.
   * @param {string} group
   * @param {{ topics?: string[] | undefined, timeoutMs?: number | undefined }} [options] With `topics` it must read these,
   *   and other new topics do not hold the wait for a consumer with a pattern.
   */
  async awaitCaughtUp(group, { topics, timeoutMs, ...others } = {}) {
    rejectUnknown(others);
    await this.#request('/groups/await-caught-up', { group, topics, timeoutMs });
  }

  /**
   * Waits until a group is stable and has positions, so that it gets every later record.
   * @param {string} group
   * @param {{ members?: number | undefined, timeoutMs?: number | undefined }} [options]
   */
  async awaitAssignment(group, { members, timeoutMs, ...others } = {}) {
    rejectUnknown(others);
    await this.#request('/groups/await-assignment', { group, members, timeoutMs });
  }

  /** What the broker has seen of the clients and groups, for the output of a failed test. */
  async report() {
    return String((await this.#request('/report')).text);
  }

  /** The time on the broker's clock, as a record's timestamp. */
  async nowMs() {
    return Number((await this.#request('/state')).nowMs);
  }

  /**
   * Resolves when the retention, compaction and timeouts that are due have happened.
   * @param {number} ms
   */
  async advanceClock(ms) {
    await this.#request('/clock/advance', { ms });
  }

  /** The broker neither reads requests nor responds until `resume`, like a paused container. */
  async pause() {
    await this.#request('/pause', {});
  }

  async resume() {
    await this.#request('/resume', {});
  }

  /** Deletes all data and faults, and resets the clock. A broker whose death has been reported is replaced, on new ports. */
  async reset() {
    if (this.#isShared) throw new Error('A reset would delete the data of other test files. Use Tidelog.start() in place of connect().');
    this.#server ??= await this.#open();
    this.#note(await this.#request('/reset', {}));
  }

  /** Shuts the broker down and deletes its data, unless it was given by its URL. Rejects if it has died unnoticed. */
  async close() {
    const death = await this.#server?.death(0);
    await this.#release();
    if (death) throw death;
  }
}

/** Injects faults. APIs and errors have the names of Kafka's protocol guide, such as Produce. */
class Faults {
  #request;
  #filters;

  /**
   * Use `tidelog.faults`.
   * @param {(route: string, fields?: Record<string, unknown>) => Promise<any>} request
   * @param {Record<string, string>} filters
   */
  constructor(request, filters) {
    this.#request = request;
    this.#filters = filters;
  }

  /** @param {string} topic The view adds and counts only faults for the requests that include this topic. */
  forTopic(topic) {
    return new Faults(this.#request, { ...this.#filters, topic });
  }

  /** @param {string} group */
  forGroup(group) {
    return new Faults(this.#request, { ...this.#filters, group });
  }

  /** @param {string} clientId */
  forClientId(clientId) {
    return new Faults(this.#request, { ...this.#filters, clientId });
  }

  /**
   * Rejects the next requests with this error, without executing them.
   * @param {string} apiName
   * @param {number} count
   * @param {string | number} error
   */
  async failNext(apiName, count, error) {
    await this.#request('/faults', { api: apiName, count, error: String(error), ...this.#filters });
  }

  /**
   * Executes the next requests, and delays each response in real time.
   * @param {string} apiName
   * @param {number} count
   * @param {number} delayMs
   */
  async delayNext(apiName, count, delayMs) {
    await this.#request('/faults', { api: apiName, count, delayMs, ...this.#filters });
  }

  /**
   * Executes the next requests, and closes the connection in place of each response.
   * @param {string} apiName
   * @param {number} count
   */
  async dropNext(apiName, count) {
    await this.#request('/faults', { api: apiName, count, drop: true, ...this.#filters });
  }

  closeConnections() {
    return this.#wholeBroker('/connections/close');
  }

  /** Makes the disk appear full until `freeDisk`. */
  fillDisk() {
    return this.#wholeBroker('/disk/fill');
  }

  freeDisk() {
    return this.#wholeBroker('/disk/free');
  }

  /** Removes all faults and their counts, and frees the disk. */
  clear() {
    return this.#wholeBroker('/faults/clear');
  }

  /** How many of the errors, delays and drops have not met a request yet. */
  pending() {
    return this.#sum('pending');
  }

  /** How many requests have met an error, a delay or a drop. */
  fired() {
    return this.#sum('fired');
  }

  /** @param {string} route */
  async #wholeBroker(route) {
    if (Object.keys(this.#filters).length > 0) {
      throw new Error(`This call affects the whole broker, and cannot be limited to ${JSON.stringify(this.#filters)}.`);
    }
    await this.#request(route, {});
  }

  /** @param {string} field */
  async #sum(field) {
    let sum = 0;
    for (const fault of (await this.#request('/state')).faults) {
      if (Object.entries(this.#filters).every(([name, value]) => fault[name] === value)) sum += fault[field];
    }
    return sum;
  }
}

// From an object literal, tsc would declare two values, which users could not use as types.
exports.Faults = Faults;
exports.Tidelog = Tidelog;
