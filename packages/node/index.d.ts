export { Faults };
export { Tidelog };
export type Data = Uint8Array | string | null;
export type Settings = Record<string, string | number | boolean>;
export type Options = {
    /**
     * Broker settings, by their names in Kafka.
     */
    settings?: Settings | undefined;
    /**
     * Whether to serve a schema registry.
     */
    schemaRegistry?: boolean | undefined;
    /**
     * Ten minutes by default, because a checkout builds Tidelog on first use.
     */
    startTimeoutMs?: number | undefined;
    /**
     * The test API of a running broker, to which the other options do not apply.
     * The default is TIDELOG_TEST_API_URL.
     */
    url?: string | null | undefined;
};
export type NewRecord = {
    value: Data;
    key?: Data | undefined;
    headers?: Record<string, Data> | {
        key: string;
        value: Data;
    }[] | undefined;
    /**
     * By default, the key selects it as in the Java producer.
     */
    partition?: number | undefined;
    /**
     * By default, the time on the broker's clock.
     */
    timestampMs?: number | undefined;
};
export type TopicRecord = {
    topic: string;
    partition: number;
    offset: number;
    timestampMs: number;
    key: Buffer | null;
    value: Buffer | null;
    headers: {
        key: string;
        value: Buffer | null;
    }[];
};
/** A broker. A wait lasts up to 60 seconds by default, and then rejects with an AssertionError that says why. */
declare class Tidelog {
    #private;
    /** The address for Kafka clients, as HOST:PORT. */
    bootstrapServers: string;
    /** The address of the test API. Other processes find the broker if TIDELOG_TEST_API_URL has it. */
    url: string;
    /**
     * Null without a registry.
     * @type {string | null}
     */
    schemaRegistryUrl: string | null;
    /** @readonly */
    readonly faults: Faults;
    /**
     * @private
     * @param {() => Promise<any>} open
     */
    private constructor();
    /**
     * Starts a broker on free ports, or resets the one that is given by its URL.
     * @param {Options} [options]
     */
    static start(options?: Options): Promise<Tidelog>;
    /**
     * Uses a running broker as it is, beside other test files. The result cannot reset it.
     * @param {string} [url] Its test API. The default is TIDELOG_TEST_API_URL.
     */
    static connect(url?: string): Promise<Tidelog>;
    /**
     * Creates a topic, unless it exists with this number of partitions.
     * @param {string} name
     * @param {{ partitions?: number | undefined, configs?: Settings | undefined }} [options]
     */
    createTopic(name: string, { partitions, configs, ...others }?: {
        partitions?: number | undefined;
        configs?: Settings | undefined;
    }): Promise<void>;
    /**
     * Resolves when the record is committed.
     * @param {string} topic
     * @param {NewRecord} record
     */
    send(topic: string, { value, key, headers, partition, timestampMs, ...others }: NewRecord): Promise<TopicRecord>;
    /**
     * The committed records, ordered by partition and then by offset.
     * @param {string} topic
     * @returns {Promise<TopicRecord[]>}
     */
    records(topic: string): Promise<TopicRecord[]>;
    /**
     * Waits for at least this many committed records that match, and returns all that do.
     * @param {string} topic
     * @param {number} count
     * @param {{ where?: ((record: TopicRecord) => boolean | null | undefined) | undefined, timeoutMs?: number | undefined }} [options]
     * @returns {Promise<TopicRecord[]>}
     */
    awaitRecords(topic: string, count: number, { where, timeoutMs, ...others }?: {
        where?: ((record: TopicRecord) => boolean | null | undefined) | undefined;
        timeoutMs?: number | undefined;
    }): Promise<TopicRecord[]>;
    /**
     * Waits until a group has committed past every record of the topics that it reads.
     * @param {string} group
     * @param {{ topics?: string[] | undefined, timeoutMs?: number | undefined }} [options] With `topics` it must read these,
     *   and other new topics do not hold the wait for a consumer with a pattern.
     */
    awaitCaughtUp(group: string, { topics, timeoutMs, ...others }?: {
        topics?: string[] | undefined;
        timeoutMs?: number | undefined;
    }): Promise<void>;
    /**
     * Waits until a group is stable and has positions, so that it gets every later record.
     * @param {string} group
     * @param {{ members?: number | undefined, timeoutMs?: number | undefined }} [options]
     */
    awaitAssignment(group: string, { members, timeoutMs, ...others }?: {
        members?: number | undefined;
        timeoutMs?: number | undefined;
    }): Promise<void>;
    /** What the broker has seen of the clients and groups, for the output of a failed test. */
    report(): Promise<string>;
    /** The time on the broker's clock, as a record's timestamp. */
    nowMs(): Promise<number>;
    /**
     * Resolves when the retention, compaction and timeouts that are due have happened.
     * @param {number} ms
     */
    advanceClock(ms: number): Promise<void>;
    /** The broker neither reads requests nor responds until `resume`, like a paused container. */
    pause(): Promise<void>;
    resume(): Promise<void>;
    /** Deletes all data and faults, and resets the clock. A broker whose death has been reported is replaced, on new ports. */
    reset(): Promise<void>;
    /** Shuts the broker down and deletes its data, unless it was given by its URL. Rejects if it has died unnoticed. */
    close(): Promise<void>;
}
/** Injects faults. APIs and errors have the names of Kafka's protocol guide, such as Produce. */
declare class Faults {
    #private;
    /**
     * Use `tidelog.faults`.
     * @param {(route: string, fields?: Record<string, unknown>) => Promise<any>} request
     * @param {Record<string, string>} filters
     */
    constructor(request: (route: string, fields?: Record<string, unknown>) => Promise<any>, filters: Record<string, string>);
    /** @param {string} topic The view adds and counts only faults for the requests that include this topic. */
    forTopic(topic: string): Faults;
    /** @param {string} group */
    forGroup(group: string): Faults;
    /** @param {string} clientId */
    forClientId(clientId: string): Faults;
    /**
     * Rejects the next requests with this error, without executing them.
     * @param {string} apiName
     * @param {number} count
     * @param {string | number} error
     */
    failNext(apiName: string, count: number, error: string | number): Promise<void>;
    /**
     * Executes the next requests, and delays each response in real time.
     * @param {string} apiName
     * @param {number} count
     * @param {number} delayMs
     */
    delayNext(apiName: string, count: number, delayMs: number): Promise<void>;
    /**
     * Executes the next requests, and closes the connection in place of each response.
     * @param {string} apiName
     * @param {number} count
     */
    dropNext(apiName: string, count: number): Promise<void>;
    closeConnections(): Promise<void>;
    /** Makes the disk appear full until `freeDisk`. */
    fillDisk(): Promise<void>;
    freeDisk(): Promise<void>;
    /** Removes all faults and their counts, and frees the disk. */
    clear(): Promise<void>;
    /** How many of the errors, delays and drops have not met a request yet. */
    pending(): Promise<number>;
    /** How many requests have met an error, a delay or a drop. */
    fired(): Promise<number>;
}
