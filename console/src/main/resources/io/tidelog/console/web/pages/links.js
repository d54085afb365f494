import { html, url } from '../kit/index.js'

/** @typedef {import('./types.js').Long} Long */

/** @param {string} topic @param {string} [tab] */
export const topicUrl = (topic, tab) => url('/topics/:topic', { topic, tab })

/** The records of a partition, from an offset or else the newest. @param {string} topic @param {number} partition @param {Long} [offset] */
export const recordsUrl = (topic, partition, offset) => url('/topics/:topic', { topic, partition, offset })

/** A group id may be `..` or hold a slash, so it goes in the query. @param {string} id */
export const groupUrl = (id) => `/groups/view?id=${encodeURIComponent(id)}`

/** Unlike `url`, this keeps an empty id. @param {string} path @param {string} id */
export const groupApi = (path, id) => `${path}${path.includes('?') ? '&' : '?'}id=${encodeURIComponent(id)}`

/** @param {string} topic @param {number} partition */
export const logUrl = (topic, partition) => url('/topics/:topic/partitions/:partition', { topic, partition })

/** The byte view of an entry's batch. @param {string} topic @param {import('./types.js').Entry} entry */
export function bytesUrl(topic, entry) {
  const place =
    'segment' in entry && entry.segment !== null ? { segment: entry.segment, position: entry.position } : { offset: entry.offset }
  return url('/topics/:topic/partitions/:partition/batch', { topic, partition: entry.partition, ...place })
}

/** @param {{topic: string}} props */
export function TopicLink({ topic }) {
  return html`<a class="break" href=${topicUrl(topic)}>${topic}</a>`
}

/** Partitions by topic, with runs shortened: `orders 0–3, 7`. @param {{topics: import('./types.js').TopicPartitions[]}} props */
export function PartitionList({ topics }) {
  if (topics.length === 0) return html`<span class="muted">–</span>`
  return topics.map(
    ({ topic, partitions }) => html`<div key=${topic}><${TopicLink} topic=${topic} /> <span class="muted">${runs(partitions)}</span></div>`
  )
}

/** @param {number[]} sorted */
function runs(sorted) {
  const parts = []
  for (let first = 0, last = 0; first < sorted.length; first = ++last) {
    while (sorted[last + 1] === sorted[last] + 1) last++
    parts.push(first === last ? `${sorted[first]}` : `${sorted[first]}–${sorted[last]}`)
  }
  return parts.join(', ')
}
