// Collects the file of a download: JSON lines, oldest first, so that `tidelog produce` can replay them.
import { api, plural, url } from '../kit/index.js'
import { base64, utf8 } from './payload.js'
import { MAX_LIMIT, MAX_PAYLOAD_BYTES, readPage } from './record-reader.js'

/**
 * @typedef {import('./types.js').Entry} Entry
 * @typedef {import('./payload.js').Payload} Payload
 * @typedef {import('./record-reader.js').Params} Params
 */

const MAX_FILE_BYTES = 200 * 1024 * 1024
const USE_CLI = '"tidelog consume --json" has no such limit.'

/** @param {Entry} entry */
const hasCutJson = (entry) => 'key' in entry && [entry.key, entry.value].some((/** @type {Payload | null} */ part) => part?.decoded?.truncated)

/** What a line can lack, with the words for it. @type {[(entry: Entry) => boolean, string][]} */
const DEFECTS = [
  [(entry) => 'reason' in entry, 'A range of offsets cannot be read, and its line has only the reason'],
  [
    (entry) => 'headers' in entry && (entry.headers.length < entry.headerCount || entry.headers.some(({ value }) => value?.truncated)),
    'Headers over 2 MiB are truncated'
  ],
  [hasCutJson, 'Decoded JSON over 1 MiB is truncated, although the stored bytes are whole']
]

/**
 * @param {Params} params
 * @param {number} wanted the most lines
 * @param {AbortSignal} signal
 * @param {(progress: {count: number, share: number}) => void} onProgress
 * @returns {Promise<{file: Blob, count: number, gaps: string[], rest: string}>} `gaps` has a sentence for all that the file lacks;
 *   `rest` names the offsets after its end
 */
export async function collectFile(params, wanted, signal, onProgress) {
  const isNewestFirst = params.order ? params.order === 'newest' : !params.offset && !params.time
  const defects = DEFECTS.map(([applies, words]) => ({ applies, words, found: 0, first: '' }))
  const parts = []
  let [count, size, passed, deleted, limit] = [0, 0, 0, 0, MAX_LIMIT]
  let page, undecoded
  do {
    /** @type {Params} */
    const next = { ...params, bytes: MAX_PAYLOAD_BYTES, topicId: page?.topicId, cursor: page?.cursor, start: page?.start }
    page = await readPage({ ...next, limit: Math.min(limit, wanted - count) }, signal)
    // The records of a page share its space for decoded JSON.
    while (page.records.length > 1 && page.records.some(hasCutJson)) {
      limit = Math.floor(page.records.length / 2)
      page = await readPage({ ...next, limit }, signal)
    }
    limit = Math.min(MAX_LIMIT, Math.ceil(limit * 1.25))
    for (const entry of page.records) {
      await loadWhole(params.topic, entry, signal)
      for (const defect of defects.filter(({ applies }) => applies(entry))) {
        defect.found++
        defect.first ||= `offset ${entry.offset} of partition ${entry.partition}`
      }
    }
    const lines = page.records.map((entry) => `${JSON.stringify(entry)}\n`)
    const part = new Blob(isNewestFirst ? lines.reverse() : lines)
    parts.push(part)
    size += part.size
    count += lines.length
    passed += Number(page.passed)
    deleted += Number(page.deleted)
    undecoded ??= page.undecoded
    onProgress({ count, share: Math.max(count / wanted, passed / (passed + Number(page.remaining) || 1)) })
  } while (Number(page.remaining) > 0 && count < wanted && size < MAX_FILE_BYTES)
  const rest = Number(page.remaining) > 0 ? plural(page.remaining, isNewestFirst ? 'older offset' : 'newer offset') : ''
  const gaps = [
    rest && count < wanted ? `It reached 200 MiB, which left out ${rest}. ${USE_CLI}` : '',
    ...page.missing.map(({ reason }) => `${reason} The records of its partitions are missing.`),
    deleted > 0 ? `Retention or a deletion of records removed up to ${plural(deleted, 'offset')} that the download had not read yet.` : '',
    undecoded ? `The search could not see the fields of some records. ${undecoded}.` : '',
    ...defects.map(({ words, found, first }) => first && `${words}: ${plural(found, 'line')}, ${found > 1 ? 'such as' : 'at'} ${first}.`)
  ].filter(Boolean)
  return { file: new Blob(isNewestFirst ? parts.reverse() : parts, { type: 'application/x-ndjson' }), count, gaps, rest }
}

/** Replaces a truncated key or value with all its bytes. @param {Params[string]} topic @param {Entry} entry @param {AbortSignal} signal */
async function loadWhole(topic, entry, signal) {
  for (const part of /** @type {const} */ (['key', 'value'])) {
    const payload = 'key' in entry && entry[part]
    if (payload && payload.truncated) {
      const bytes = await api.read(url('/api/topics/:topic/raw', { topic, partition: entry.partition, offset: entry.offset, part }), signal)
      const text = payload.text === undefined ? undefined : utf8(bytes)
      Object.assign(payload, { text, base64: text === undefined ? base64(bytes) : undefined, truncated: false })
    }
  }
}
