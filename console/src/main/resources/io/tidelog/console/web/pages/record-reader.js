// Reads records. The server does bounded work per request, so a search is a series of requests.
import { api, url, useCaveat, useEffect, useRef, useState } from '../kit/index.js'

/**
 * @typedef {import('./types.js').Entry} Entry
 * @typedef {import('./types.js').RecordPage} RecordPage
 * @typedef {Record<string, string | number | null | undefined>} Params
 * @typedef {{records: Entry[], cursor?: string, head?: string, passed: number, remaining: number,
 *   missing: import('./types.js').Missing[], undecoded?: string}} Found
 * @typedef {Found & {busy: boolean, error?: unknown, skipped: number}} State
 */

const MAX_LIMIT = 500
const TAIL_INTERVAL_MS = 1000
export const MAX_TAIL_RECORDS = 200
/** The most that the API returns of a key or a value. */
export const MAX_PAYLOAD_BYTES = 2 * 1024 * 1024

/** @type {Found} */
const NOTHING = { records: [], passed: 0, remaining: 0, missing: [] }

/**
 * Requests pages until there are enough records or none is left. `onPage` ends it early by returning false.
 * @param {Params} params
 * @param {number} wanted
 * @param {AbortSignal} signal
 * @param {(found: Found, page: RecordPage) => boolean | void} [onPage]
 * @param {Found} [before] an earlier result to continue
 */
export async function readRecords(params, wanted, signal, onPage, before = NOTHING) {
  let found = before
  for (;;) {
    const limit = Math.min(MAX_LIMIT, wanted - found.records.length)
    /** @type {RecordPage} */
    const page = await api.get(url('/api/topics/:topic/records', { ...params, limit, cursor: found.cursor ?? params.cursor }), signal)
    signal.throwIfAborted()
    found = {
      records: found.records.concat(page.records),
      cursor: page.cursor,
      head: found.head ?? page.head,
      passed: found.passed + Number(page.passed),
      remaining: Number(page.remaining),
      missing: page.missing,
      undecoded: found.undecoded ?? page.undecoded
    }
    if (onPage?.(found, page) === false || found.remaining === 0 || found.records.length >= wanted) return found
  }
}

/**
 * Shows the newest records, then polls for newer ones. If more arrive than fit, the older ones are skipped.
 * @param {Params} params
 * @param {AbortSignal} signal
 * @param {(update: (state: State) => State) => void} setState
 */
async function tail(params, signal, setState) {
  /** @type {string | undefined} */
  let after
  while (!signal.aborted) {
    if (!document.hidden) {
      const isFirst = after === undefined
      try {
        const found = await readRecords({ ...params, after }, isFirst ? 50 : MAX_TAIL_RECORDS, signal, () => !isFirst)
        after = found.head
        setState((state) => ({
          ...state,
          busy: false,
          error: undefined,
          missing: found.missing,
          undecoded: state.undecoded ?? found.undecoded,
          records: found.records.length === 0 ? state.records : found.records.concat(state.records).slice(0, MAX_TAIL_RECORDS),
          skipped: state.skipped + (isFirst ? 0 : found.remaining)
        }))
      } catch (error) {
        // A missing leader returns or is replaced, and the tail then goes on where it was.
        if (/** @type {{status?: number}} */ (error).status !== 503) throw error
        setState((state) => ({ ...state, busy: false, error }))
      }
    }
    await new Promise((resolve) => setTimeout(resolve, TAIL_INTERVAL_MS))
  }
}

/**
 * One page of records, or a live tail. A change of the arguments cancels what is running.
 * @param {Params} params
 * @param {number} pageSize
 * @param {boolean} isTail
 */
export function useRecords(params, pageSize, isTail) {
  const [state, setState] = useState(/** @type {State} */ ({ ...NOTHING, busy: true, skipped: 0 }))
  const running = useRef(/** @type {AbortController | null} */ (null))

  /** @param {Found} before */
  function start(before) {
    running.current?.abort()
    running.current = new AbortController()
    const { signal } = running.current
    setState({ ...before, busy: true, skipped: 0 })
    const work = isTail
      ? tail(params, signal, setState)
      : readRecords(params, pageSize, signal, (found) => setState({ ...found, busy: true, skipped: 0 }), before)
    /** @param {unknown} [error] */
    const finish = (error) => signal.aborted || setState((last) => ({ ...last, busy: false, error }))
    work.then(() => finish(), finish)
  }

  useEffect(() => {
    start(NOTHING)
    return () => running.current?.abort()
  }, [JSON.stringify(params), pageSize, isTail])
  useCaveat({ missing: state.missing })

  return {
    ...state,
    reload: () => start(NOTHING),
    resume: () => {
      const { records, cursor, head, passed, remaining, missing, undecoded } = state
      start({ records, cursor, head, passed, remaining, missing, undecoded })
    },
    cancel: () => {
      running.current?.abort()
      setState((last) => ({ ...last, busy: false }))
    }
  }
}
