// What is unknown because a node of the cluster did not respond.

import { formatCount } from '../kit/index.js'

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
