// Reads records. The server does bounded work per request, so a search is a series of requests.
import { api, url, useCaveat, useEffect, useRef, useState } from '../kit/index.js'

/**
 * @typedef {import('./types.js').Entry} Entry
 * @typedef {import('./types.js').RecordPage} RecordPage
 * @typedef {Record<string, string | number | null | undefined>} Params
 * @typedef {{topicId?: string | null, records: Entry[], cursor?: string, head?: string, passed: number, remaining: number,
 *   missing: import('./types.js').Missing[], undecoded?: string}} Found
 * @typedef {Found & {busy: boolean, error?: unknown, skipped: number, isNewTopic?: boolean}} State
 */

export const MAX_LIMIT = 500
const TAIL_INTERVAL_MS = 1000
const MAX_TAIL_RECORDS = 200
/** A tail outlasts any other failure, because a broker, a leader or a topic can return. */
const FINAL_STATUSES = [400, 401, 403]
/** The most that the API returns of a key or a value. */
export const MAX_PAYLOAD_BYTES = 2 * 1024 * 1024

/** @type {Found} */
const NOTHING = { records: [], passed: 0, remaining: 0, missing: [] }

/** @param {Params} params @param {AbortSignal} signal @returns {Promise<RecordPage>} */
export const readPage = (params, signal) => api.read(url('/api/topics/:topic/records', params), signal)

/**
 * Requests pages until there are enough records or none is left. `onPage` ends it early by returning false.
 * @param {Params} params
 * @param {number} wanted
 * @param {AbortSignal} signal
 * @param {(found: Found) => boolean | void} onPage
 * @param {Found} [before] an earlier result to continue
 */
async function readRecords(params, wanted, signal, onPage, before = NOTHING) {
  let found = before
  for (;;) {
    const limit = Math.min(MAX_LIMIT, wanted - found.records.length)
    const page = await readPage({ ...params, limit, topicId: found.topicId, cursor: found.cursor ?? params.cursor }, signal)
    signal.throwIfAborted()
    found = {
      topicId: page.topicId,
      records: found.records.concat(page.records),
      cursor: page.cursor,
      head: found.head ?? page.head,
      passed: found.passed + Number(page.passed),
      remaining: Number(page.remaining),
      missing: page.missing,
      undecoded: found.undecoded ?? page.undecoded
    }
    if (onPage(found) === false || found.remaining === 0 || found.records.length >= wanted) return found
  }
}

/**
 * Shows the newest records, then polls for newer ones. If more arrive than fit, the older ones are skipped.
 * @param {Params} params
 * @param {AbortSignal} signal
 * @param {(update: (state: State) => State) => void} setState
 * @param {() => boolean} isPaused
 */
async function tail(params, signal, setState, isPaused) {
  let last = NOTHING
  while (!signal.aborted) {
    const isFirst = last === NOTHING
    try {
      const found = document.hidden || isPaused()
        ? null
        : await readRecords({ ...params, after: last.head }, isFirst ? 50 : MAX_TAIL_RECORDS, signal, () => !isFirst, { ...NOTHING, topicId: last.topicId })
      if (found && !isPaused()) {
        last = found
        setState((state) => ({
          ...state,
          busy: false,
          error: undefined,
          topicId: found.topicId,
          isNewTopic: state.isNewTopic || Boolean(state.topicId && state.topicId !== found.topicId),
          missing: found.missing,
          undecoded: state.undecoded ?? found.undecoded,
          records: isFirst ? found.records : found.records.concat(state.records).slice(0, MAX_TAIL_RECORDS),
          skipped: isFirst ? 0 : state.skipped + found.remaining
        }))
      }
    } catch (error) {
      const { status } = /** @type {import('../kit/index.js').ApiError} */ (error)
      // The position belongs to an earlier topic of this name, or the server has forgotten a long one.
      if (!isFirst && (status === 409 || status === 400)) last = NOTHING
      else if (signal.aborted || FINAL_STATUSES.includes(status)) throw error
      else setState((state) => ({ ...state, busy: false, error }))
    }
    await new Promise((resolve) => setTimeout(resolve, TAIL_INTERVAL_MS))
  }
}

/**
 * One page of records, or a live tail. A change of the arguments cancels what is running.
 * @param {Params} params
 * @param {number} pageSize
 * @param {boolean} isTail
 * @param {string | null} topicId a page is read again for a new topic of the same name; a tail notices that itself
 */
export function useRecords(params, pageSize, isTail, topicId) {
  const [state, setState] = useState(/** @type {State} */ ({ ...NOTHING, busy: true, skipped: 0 }))
  const running = useRef(/** @type {AbortController | null} */ (null))
  const [isPaused, setPaused] = useState(false)
  const paused = useRef(false)
  paused.current = isPaused

  /** @param {Found} before */
  function start(before) {
    running.current?.abort()
    running.current = new AbortController()
    const { signal } = running.current
    setPaused((paused.current = false))
    setState({ ...before, busy: true, skipped: 0 })
    const work = isTail
      ? tail(params, signal, setState, () => paused.current)
      : readRecords(params, pageSize, signal, (found) => setState({ ...found, busy: true, skipped: 0 }), before)
    /** @param {unknown} [error] */
    const finish = (error) => signal.aborted || setState((last) => ({ ...last, busy: false, error }))
    work.then(() => finish(), finish)
  }

  useEffect(() => {
    start(NOTHING)
    return () => running.current?.abort()
  }, [JSON.stringify(params), pageSize, isTail || topicId])
  useCaveat({ missing: state.missing })

  return {
    ...state,
    isPaused,
    setPaused,
    reload: () => start(NOTHING),
    resume: () => {
      const { records, cursor, head, passed, remaining, missing, undecoded } = state
      start({ topicId: state.topicId, records, cursor, head, passed, remaining, missing, undecoded })
    },
    cancel: () => {
      running.current?.abort()
      setState((last) => ({ ...last, busy: false }))
    }
  }
}
