import htm from 'htm'
import { h } from 'preact'

const AFTER_SEPARATOR = /(?<=[^\s._/:,-][._/:,-])(?=[a-z])/i
const ENDLESS_WORD = /[^\s._/:,-]{25}/

/** @param {unknown} child @returns {unknown} */
function withBreaks(child) {
  if (typeof child !== 'string') return child
  return child.split(AFTER_SEPARATOR).flatMap((part, index) => [
    index > 0 && h('wbr', null),
    ENDLESS_WORD.test(part) ? h('span', { class: 'break-anywhere' }, part) : part
  ])
}

/**
 * Builds elements from a template. Inserted strings are always text, never markup. Text in an element of the class `break`
 * may wrap between the words of a name, such as `shop.order_events`, which CSS alone cannot do.
 */
export const html = htm.bind((/** @type {any} */ type, /** @type {any} */ props, /** @type {any[]} */ ...children) =>
  h(type, props, ...(/(^| )break( |$)/.test(props?.class) ? children.map(withBreaks) : children))
)

/** @typedef {import('preact').ComponentChildren} Children */
/** @typedef {'neutral' | 'info' | 'good' | 'warn' | 'bad'} Tone */

/**
 * Joins the class names that are not false.
 * @param {(string | false | null | undefined)[]} names
 */
export function classes(...names) {
  return names.filter(Boolean).join(' ')
}
