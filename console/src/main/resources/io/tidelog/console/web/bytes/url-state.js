import { currentSearch, useLayoutEffect, useQuery, useRef, useState } from '../kit/index.js'

const WRITE_DELAY_MS = 200

/** The size of the windows in which the server returns bytes. */
export const WINDOW_BYTES = 1024

/** @typedef {Record<string, string | null | undefined>} State */

/**
 * The query of the URL as state. Changes show at once and reach the URL a moment later, because
 * browsers limit how often a page may change its history.
 * @returns {[State, (changes: Record<string, string | null>) => void]}
 */
export function useUrlState() {
  const [query, setQuery] = useQuery()
  const [pending, setPending] = useState(/** @type {Record<string, string | null> | null} */ (null))
  const written = useRef(/** @type {string | null} */ (null))
  useLayoutEffect(() => {
    if (pending === null) {
      return undefined
    }
    const timer = setTimeout(() => {
      setQuery(pending)
      written.current = currentSearch()
      setPending((now) => (now === pending ? null : now))
    }, WRITE_DELAY_MS)
    return () => clearTimeout(timer)
  }, [pending])
  // Changes that were meant for one URL must not leak into the next one.
  useLayoutEffect(() => {
    if (currentSearch() !== written.current) {
      setPending(null)
    }
    written.current = null
  }, [query])
  return [{ ...query, ...pending }, (changes) => setPending((now) => ({ ...now, ...changes }))]
}

/**
 * A position from the URL, or null if it is absent or malformed.
 * @param {string | null | undefined} text
 */
function position(text) {
  return text && /^\d{1,9}$/.test(text) ? Number(text) : null
}

/**
 * The selected byte, if the URL has one.
 * @param {State} state
 * @returns {import('./types.js').Selection | null}
 */
export function selectionOf(state) {
  const space = state.in === 'decompressed' ? 'decompressed' : 'stored'
  const at = position(space === 'stored' ? state.byte : state.decompressedByte)
  return at === null ? null : { space, at }
}

/**
 * The changes of the URL that select a byte.
 * @param {import('./types.js').Selection} selection
 * @returns {Record<string, string | null>}
 */
export function selecting({ space, at }) {
  return space === 'stored'
    ? { in: null, byte: String(at) }
    : { in: space, decompressedByte: String(at) }
}

/**
 * The windows that hold the bytes that were last selected.
 * @param {State} state
 */
export function windowsOf(state) {
  /** @param {number | null} at */
  const start = (at) => (at === null ? null : at - (at % WINDOW_BYTES))
  return {
    from: start(position(state.byte)),
    decompressedFrom: start(position(state.decompressedByte)),
  }
}
