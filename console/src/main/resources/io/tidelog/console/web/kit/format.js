// Numbers, sizes and times as text. A missing value is a dash.

/** @typedef {number | string | bigint | null | undefined} Numeric the API sends very large numbers as strings */

const MISSING = '–'
const WHOLE = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 })
const SHORT = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 3 })
const COMPACT = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 })
const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB']

/** @type {[number, string][]} */
const TIME_UNITS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's']
]

/** @param {Numeric} value */
function isMissing(value) {
  return value === null || value === undefined || value === '' || !Number.isFinite(Number(value))
}

/** @param {number} number */
function short(number) {
  return (Math.abs(number) >= 100 ? WHOLE : SHORT).format(number)
}

/**
 * Exact, such as 1,234,567.
 * @param {Numeric} value
 */
export function formatCount(value) {
  if (isMissing(value)) return MISSING
  return WHOLE.format(/^-?\d+$/.test(String(value)) ? BigInt(String(value)) : Number(value))
}

/**
 * Rounded, such as 1.23M.
 * @param {Numeric} value
 */
export function formatCompact(value) {
  return isMissing(value) ? MISSING : COMPACT.format(Number(value))
}

/**
 * Such as 1.5 MiB.
 * @param {Numeric} value
 */
export function formatBytes(value) {
  if (isMissing(value)) return MISSING
  let size = Number(value)
  let unit = 0
  for (; Math.abs(size) >= 1024 && unit < BYTE_UNITS.length - 1; unit++) size /= 1024
  return `${short(size)} ${BYTE_UNITS[unit]}`
}

/**
 * Such as 1.2K records/s. The unit 'B' or 'bytes' gives 1.5 MiB/s.
 * @param {Numeric} perSecond
 * @param {string} [unit]
 */
export function formatRate(perSecond, unit = '') {
  if (isMissing(perSecond)) return MISSING
  if (unit === 'B' || unit === 'bytes') return `${formatBytes(perSecond)}/s`
  return `${formatCompact(perSecond)}${unit && ` ${unit}`}/s`
}

/**
 * Such as 250 µs, 1.5 s or 2 h 5 min.
 * @param {Numeric} value in milliseconds
 * @returns {string}
 */
export function formatDuration(value) {
  if (isMissing(value)) return MISSING
  const ms = Number(value)
  if (ms < 0) return `-${formatDuration(-ms)}`
  if (ms > 0 && ms < 1) return `${short(ms * 1000)} µs`
  if (ms < 1000) return `${short(ms)} ms`
  if (ms < 60_000) return `${short(ms / 1000)} s`
  const first = TIME_UNITS.findIndex(([unitMs]) => ms >= unitMs)
  const [[largeMs, large], [smallMs, small]] = TIME_UNITS.slice(first)
  const rest = Math.floor((ms % largeMs) / smallMs)
  return `${WHOLE.format(Math.floor(ms / largeMs))} ${large}${rest ? ` ${rest} ${small}` : ''}`
}

/** The zone of every time that a page prints, and of those that the user types. */
export const ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone

/**
 * A time in `ZONE`, such as 2026-03-01 14:05:09.123. Kafka's -1 for "no timestamp" is a dash.
 * @param {Numeric} value epoch milliseconds
 */
export function formatTime(value) {
  if (isMissing(value) || Number(value) === -1) return MISSING
  const ms = Number(value)
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000)
  return Number.isNaN(local.getTime()) ? String(value) : local.toISOString().replace('T', ' ').replace('Z', '')
}

/**
 * Such as 5 min ago, or in 2 h.
 * @param {Numeric} value epoch milliseconds
 * @param {number} [nowMs]
 */
export function formatAgo(value, nowMs = Date.now()) {
  if (isMissing(value) || Number(value) === -1) return MISSING
  const ageMs = nowMs - Number(value)
  const unit = TIME_UNITS.find(([unitMs]) => Math.abs(ageMs) >= unitMs)
  if (!unit) return 'just now'
  const amount = `${WHOLE.format(Math.floor(Math.abs(ageMs) / unit[0]))} ${unit[1]}`
  return ageMs > 0 ? `${amount} ago` : `in ${amount}`
}

/** @param {Numeric} ratio from 0 to 1 */
export function formatPercent(ratio) {
  return isMissing(ratio) ? MISSING : `${short(Math.round(Number(ratio) * 1000) / 10)}%`
}

/**
 * Such as 1 batch or 2 batches.
 * @param {Numeric} count
 * @param {string} noun
 * @param {string} [nouns] the plural, if it is irregular
 */
export function plural(count, noun, nouns = noun.replace(/(ch|sh|s|x)$/, '$1e').replace(/([^aeiou])y$/, '$1ie') + 's') {
  return `${formatCount(count)} ${Number(count) === 1 ? noun : nouns}`
}
