// Small pieces that the log page and the batch page share.
import { Badge, html, url } from '../kit/index.js'

/** @typedef {import('./types.js').Partition} Partition */
/** @typedef {import('./types.js').BatchRow} BatchRow */
/** @typedef {Record<string, string | number | null | undefined>} Query */

const PARTITION = '/topics/:topic/partitions/:partition'

export const SEVERITY_TONES = { NOTE: 'info', WARNING: 'warn', DAMAGE: 'bad' }

/** @param {Partition} of @param {Query} [query] */
export const logUrl = (of, query) => url(PARTITION, { ...of, ...query })

/** @param {Partition} of @param {Query} query */
export const batchUrl = (of, query) => url(`${PARTITION}/batch`, { ...of, ...query })

/** @param {Partition} of @param {string} resource @param {Query} [query] */
export const apiUrl = (of, resource, query) => url(`/api${PARTITION}/${resource}`, { ...of, ...query })

/** @param {Partition} of */
export const topicCrumbs = (of) => [
  { label: 'Topics', href: '/topics' },
  { label: of.topic, href: url('/topics/:topic', { topic: of.topic }) },
]

/**
 * The offsets from one up to, but not including, another.
 * @param {string} base
 * @param {string} end
 */
export function rangeOf(base, end) {
  const last = BigInt(end) - 1n
  if (last < BigInt(base)) {
    return 'empty'
  }
  return last === BigInt(base) ? base : `${base}–${last}`
}

/** @param {BatchRow} batch */
export function offsetsOf(batch) {
  if (batch.lastOffset === null) {
    return 'unknown'
  }
  return rangeOf(batch.baseOffset ?? batch.lastOffset, String(BigInt(batch.lastOffset) + 1n))
}

/** @param {{ batch: BatchRow }} props */
export function BatchBadges({ batch }) {
  const badges = [
    batch.kind === 'CORRUPT' && ['bad', 'corrupt'],
    batch.kind === 'LEGACY' && ['neutral', 'old message format'],
    batch.deleted && ['neutral', 'deleted'],
    batch.codec && batch.codec !== 'none' && ['neutral', batch.codec],
    batch.control && ['warn', batch.transactional ? 'transaction marker' : 'control'],
    batch.transactional && !batch.control && ['info', 'transactional'],
  ]
  return html`${badges.map((badge) => badge && html`<${Badge} tone=${badge[0]}>${badge[1]}<//> `)}`
}

/** @param {string} text */
export const sentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`
