import htm from 'htm'
import { h } from 'preact'

/** Builds elements from a template. Inserted strings are always text, never markup. */
export const html = htm.bind(h)

/** @typedef {import('preact').ComponentChildren} Children */
/** @typedef {'neutral' | 'info' | 'good' | 'warn' | 'bad'} Tone */

/**
 * Joins the class names that are not false.
 * @param {(string | false | null | undefined)[]} names
 */
export function classes(...names) {
  return names.filter(Boolean).join(' ')
}
