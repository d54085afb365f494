// What each field of the format is for. The server says what a field's value means in one batch.

/**
 * @typedef {object} Entry
 * @property {string} group decides the colour
 * @property {string} type
 * @property {string} meaning
 * @property {string} [short] a label that fits above one or two bytes
 */

/** The groups of fields, in the order of the legend. */
export const GROUPS = [
  ['offset', 'Offsets'],
  ['length', 'Lengths and counts'],
  ['format', 'Format'],
  ['crc', 'CRC'],
  ['time', 'Timestamps'],
  ['writer', 'Leader and producer'],
  ['key', 'Key'],
  ['value', 'Value'],
  ['header', 'Headers'],
]

/** @type {Record<string, Entry>} */
const ENTRIES = {
  baseOffset: {
    group: 'offset',
    type: 'int64',
    meaning:
      'The offset of the first record. A producer sends 0, and the broker writes the real offset here. It lies outside the CRC, so the broker does not have to recompute that.',
  },
  batchLength: {
    group: 'length',
    type: 'int32',
    meaning:
      'The number of bytes after this field. A segment has no separators: a reader adds this length to find the next batch.',
  },
  partitionLeaderEpoch: {
    group: 'writer',
    type: 'int32',
    short: 'leader epoch',
    meaning:
      'The epoch of the leader that appended the batch. The broker writes it, so it lies outside the CRC. After a leader change, replicas use it to find where their logs diverge.',
  },
  magic: {
    group: 'format',
    type: 'int8',
    meaning:
      'The format version: 2 since Kafka 0.11. It is byte 16 in every version, because it tells a reader where to find everything else, including the CRC.',
  },
  crc: {
    group: 'crc',
    type: 'uint32',
    meaning:
      'A CRC-32C of everything from attributes to the end of the batch. The producer computes it, and the broker and the consumer check it.',
  },
  attributes: {
    group: 'format',
    type: 'int16',
    meaning: 'The compression codec and four flags.',
  },
  lastOffsetDelta: {
    group: 'offset',
    type: 'int32',
    meaning:
      'The last offset minus baseOffset. With it, the broker knows the offsets of a batch without reading its records. Compaction keeps it even if it removes the last record.',
  },
  baseTimestamp: {
    group: 'time',
    type: 'int64',
    meaning:
      'The timestamp of the first record, in milliseconds since 1970. Each record stores only its difference from this.',
  },
  maxTimestamp: {
    group: 'time',
    type: 'int64',
    meaning:
      'The largest timestamp in the batch. The time index and retention use it, so they do not have to read the records.',
  },
  producerId: {
    group: 'writer',
    type: 'int64',
    meaning:
      'Identifies an idempotent or transactional producer. It is -1 for any other producer.',
  },
  producerEpoch: {
    group: 'writer',
    type: 'int16',
    short: 'epoch',
    meaning:
      'Rises when a new instance takes over a producer id. The broker rejects batches with an older epoch, which fences the old instance.',
  },
  baseSequence: {
    group: 'writer',
    type: 'int32',
    meaning:
      "The producer's sequence number of the first record. The broker uses it to recognise a retry, and does not append the batch twice.",
  },
  recordCount: {
    group: 'length',
    type: 'int32',
    meaning: 'The number of records that follow. This is the last field of the 61-byte header.',
  },
  length: {
    group: 'length',
    type: 'varint',
    short: 'len',
    meaning: 'The number of bytes of this record after this field.',
  },
  recordAttributes: {
    group: 'format',
    type: 'int8',
    short: 'attr',
    meaning: 'Reserved for flags of a single record. No bit is in use, so it is 0.',
  },
  timestampDelta: {
    group: 'time',
    type: 'varlong',
    short: 'Δtime',
    meaning:
      "The record's timestamp minus baseTimestamp. A difference below 64 ms takes one byte instead of eight. It can be negative.",
  },
  offsetDelta: {
    group: 'offset',
    type: 'varint',
    short: 'Δoff',
    meaning:
      "The record's offset minus baseOffset. Because it is relative, the broker assigns offsets without changing or recompressing any record.",
  },
  keyLength: {
    group: 'length',
    type: 'varint',
    short: 'klen',
    meaning: 'The number of bytes in the key. -1 means null, which differs from an empty key.',
  },
  key: {
    group: 'key',
    type: 'bytes',
    meaning:
      'The key. By default, a producer chooses the partition from its hash. Compaction keeps the last record of each key.',
  },
  valueLength: {
    group: 'length',
    type: 'varint',
    short: 'vlen',
    meaning:
      'The number of bytes in the value. -1 means null: on a compacted topic, that is a tombstone, which deletes its key.',
  },
  value: {
    group: 'value',
    type: 'bytes',
    meaning: 'The value. The broker does not interpret these bytes.',
  },
  headerCount: {
    group: 'length',
    type: 'varint',
    short: 'hdrs',
    meaning: 'The number of headers that follow. Each one is a key and a value with their lengths.',
  },
  'header keyLength': {
    group: 'length',
    type: 'varint',
    short: 'klen',
    meaning: "The number of bytes in the header's key, which cannot be null.",
  },
  'header key': {
    group: 'header',
    type: 'bytes',
    short: 'name',
    meaning: "The header's key, in UTF-8. Every record repeats it in full.",
  },
  'header valueLength': {
    group: 'length',
    type: 'varint',
    short: 'vlen',
    meaning: "The number of bytes in the header's value. -1 means null.",
  },
  'header value': {
    group: 'header',
    type: 'bytes',
    short: 'value',
    meaning: "The header's value. The broker does not interpret these bytes.",
  },
  'magic byte': {
    group: 'format',
    type: 'int8',
    short: '0',
    meaning: "A zero starts Confluent's prefix. The serializer writes it; to the broker it is data.",
  },
  'schema id': {
    group: 'format',
    type: 'int32',
    short: 'schema',
    meaning: 'The id under which the registry has the schema that wrote these bytes.',
  },
  'message indexes': {
    group: 'format',
    type: 'bytes',
    short: 'msg',
    meaning: "Which message of the Protobuf schema follows: a count, then an index for each level. One zero means the first.",
  },
  framing: {
    group: 'length',
    type: 'bytes',
    short: '·',
    meaning: 'What the encoding puts around its fields, such as the count of an array or the length of a message.',
  },
  'compressed records': {
    group: 'compressed',
    type: 'opaque',
    meaning:
      'All records, compressed as one block. The header stays uncompressed, so the broker can index and serve the batch as it is.',
  },
  'past the boundary': {
    group: 'unknown',
    type: 'opaque',
    meaning:
      'batchLength ends the batch before these bytes. A reader of the log would take them for the start of the next batch.',
  },
  'not decoded': {
    group: 'unknown',
    type: 'opaque',
    meaning: 'These bytes were not decoded as records. The checks say why.',
  },
  'message offset': {
    group: 'offset',
    type: 'int64',
    meaning:
      'The offset of a message in the format before Kafka 0.11. If it wraps compressed messages, this is the offset of the last one.',
  },
  'message length': {
    group: 'length',
    type: 'int32',
    meaning: 'The number of bytes after this field.',
  },
  'message crc': {
    group: 'crc',
    type: 'uint32',
    meaning: 'A CRC-32 of everything after this field. The old formats have one per message.',
  },
  'message magic': {
    group: 'format',
    type: 'int8',
    short: 'magic',
    meaning: 'The format version: 0, or 1 with a timestamp (Kafka 0.10).',
  },
  'message attributes': {
    group: 'format',
    type: 'int8',
    short: 'attr',
    meaning: 'Bits 0 to 2 are the compression codec. In version 1, bit 3 is the timestamp type.',
  },
  'message body': {
    group: 'value',
    type: 'bytes',
    meaning:
      'The timestamp (version 1 only), then the key and the value, each after a 4-byte length.',
  },
}

/**
 * The entry of a field.
 * @param {import('./types.js').ByteField} field
 * @returns {Entry}
 */
export function entryOf(field) {
  const inside = /^(key|value)([.[].*)$/s.exec(field.name)
  if (inside) {
    const meaning = 'A field of the schema, with the tag, length or branch that its encoding puts before it.'
    return { group: inside[1], type: 'bytes', short: inside[2].split('.').at(-1), meaning }
  }
  return ENTRIES[field.name.replace(/^header \d+ /, 'header ').replace(/^(key|value) /, '')] ?? ENTRIES['not decoded']
}

/**
 * The name of a field as the format's table has it.
 * @param {import('./types.js').ByteField} field
 */
export function nameOf(field) {
  return field.name === 'recordAttributes' ? 'attributes' : field.name
}
