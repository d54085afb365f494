// The responses of the API.

/** @typedef {number | string} Long A string if it is above 2^53. */

/**
 * @typedef {{name: string, id: string | null, internal: boolean, partitions: number, offsets: Long | null,
 *   sizeBytes: number | null, unknownPartitions: number, offlinePartitions: number, localPartitions: number, replicationFactor: number | null,
 *   underReplicatedPartitions: number, compacted: boolean, durability?: string | null, missing?: Missing[]}} TopicRow
 * @typedef {{node: number, reason: string}} Missing
 * @typedef {{broker: number, inSync: boolean, fenced: boolean, move: string | null, logEndOffset: Long | null,
 *   lag: Long | null}} Replica
 * @typedef {{leader: number | null, leaderEpoch: number, minIsr: number, state: string, replicas: Replica[],
 *   stallReason: string | null, unavailable: Unavailable | null}} Replication
 * @typedef {{topic: string, partition: number, message: string}} Unavailable
 * @typedef {{name: string, value: string | null, source: string, type: string, sensitive: boolean,
 *   documentation: string | null}} Config
 * @typedef {{topic: string, partitions: number[]}} TopicPartitions
 * @typedef {{size: number, text?: string, base64?: string, truncated: boolean}} Payload
 * @typedef {{type: string | null, key: unknown, value: unknown, error: string | null}} Decoded
 * @typedef {{kind: 'record' | 'control', partition: number, offset: Long, timestamp: Long, timestampType: string,
 *   key: Payload | null, value: Payload | null, headers: {key: string, value: Payload | null}[], headerCount: number,
 *   compression: string, producerId?: Long, transaction?: string, control?: string, decoded?: Decoded}} StoredRecord
 * @typedef {{kind: 'corrupt' | 'unsupported', partition: number, offset: Long, lastOffset: Long, reason: string,
 *   segment: Long | null, position: number | null}} UnreadableRange
 * @typedef {StoredRecord | UnreadableRange} Entry
 * @typedef {{topicId: string | null, records: Entry[], cursor: string, head: string, passed: Long, remaining: Long, missing: Missing[],
 *   start: string, deleted: Long, undecoded?: string}} RecordPage
 */

export {}
