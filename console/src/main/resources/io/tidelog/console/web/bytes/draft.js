// The batch that the playground builds, and its form in the URL.

/** @typedef {{ key: string, value: string | null }} DraftHeader */
/** @typedef {{ key: string | null, value: string | null, timestamp: string, headers: DraftHeader[] }} DraftRecord */

/**
 * @typedef {object} Draft
 * @property {DraftRecord[]} records
 * @property {string} codec
 * @property {string} producerId
 * @property {string} producerEpoch
 * @property {string} baseSequence
 * @property {boolean} transactional
 */

export const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

const START_MS = 1700000000000

/**
 * @param {string | null} key
 * @param {string | null} value
 * @param {number} [afterMs]
 * @param {DraftHeader[]} [headers]
 * @returns {DraftRecord}
 */
export function record(key, value, afterMs = 0, headers = []) {
  return { key, value, timestamp: String(START_MS + afterMs), headers }
}

/** @type {Draft} */
export const OPENING = {
  records: [record('user-42', 'hello kafka')],
  codec: 'none',
  producerId: '',
  producerEpoch: '',
  baseSequence: '',
  transactional: false,
}

/** @type {{ name: string, draft: Draft }[]} */
export const EXAMPLES = [
  { name: 'One record', draft: OPENING },
  {
    name: 'Headers and a tombstone',
    draft: {
      ...OPENING,
      records: [
        record('user-42', 'Ada', 0, [{ key: 'source', value: 'web' }]),
        record(null, 'no key', 300),
        record('user-42', null, 86400000),
      ],
    },
  },
  {
    name: 'Compression',
    draft: {
      ...OPENING,
      codec: 'zstd',
      records: [0, 1, 2, 3].map((i) =>
        record(`order-${i}`, `{"status":"shipped","warehouse":"north","items":${i + 1}}`, 5 * i),
      ),
    },
  },
  {
    name: 'Transaction',
    draft: {
      ...OPENING,
      records: [record('account-1', '-100'), record('account-2', '+100', 1)],
      producerId: '4711',
      producerEpoch: '3',
      baseSequence: '0',
      transactional: true,
    },
  },
]

/** @param {unknown} value */
const textOrNull = (value) => (value === null || value === undefined ? null : String(value))

/**
 * Reads the draft of a URL. Returns null if it is malformed.
 * @param {string | null | undefined} json
 * @returns {Draft | null}
 */
export function parseDraft(json) {
  if (!json) {
    return OPENING
  }
  try {
    /** @type {Draft} */
    const given = JSON.parse(json)
    return {
      records: given.records.map((it) => ({
        key: textOrNull(it.key),
        value: textOrNull(it.value),
        timestamp: String(it.timestamp ?? START_MS),
        headers: (it.headers ?? []).map((header) => ({
          key: String(header.key ?? ''),
          value: textOrNull(header.value),
        })),
      })),
      codec: String(given.codec ?? 'none'),
      producerId: String(given.producerId ?? ''),
      producerEpoch: String(given.producerEpoch ?? ''),
      baseSequence: String(given.baseSequence ?? ''),
      transactional: given.transactional === true,
    }
  } catch {
    return null
  }
}

/**
 * The draft for a URL; null for the opening example.
 * @param {Draft} draft
 */
export function formatDraft(draft) {
  const json = JSON.stringify(draft)
  return json === JSON.stringify(OPENING) ? null : json
}
