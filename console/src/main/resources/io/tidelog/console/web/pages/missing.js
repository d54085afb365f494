// What is unknown because a node of the cluster did not respond.

import { formatCount, html, Notice } from '../kit/index.js'

/** @param {{missing?: import('./types.js').Missing[]}} props */
export function MissingNodes({ missing = [] }) {
  if (missing.length === 0) return null
  return html`<${Notice} tone="warn" title="This view is incomplete">${missing.map(({ reason }) => reason).join(' ')}<//>`
}

/**
 * A sum over partitions, of which some may be unknown.
 * @param {import('./types.js').Long | null} sum
 * @param {boolean | number} isPartial
 * @param {(value: import('./types.js').Long | null) => string} format
 */
export function formatSum(sum, isPartial, format = formatCount) {
  if (!isPartial) return format(sum)
  return sum === null ? 'unknown' : `at least ${format(sum)}`
}
