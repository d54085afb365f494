// Hooks for loading, polling and changing data. They also track what is stale or partial, so that no page has to.

import { createContext } from 'preact'
import { useCallback, useContext, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { api, ApiError } from './api.js'

/** After this long without a response, the previous one is stale. A response that waits 5 s for a dead node is in time. */
const OVERDUE_MS = 10_000
const OVERDUE = new ApiError(0, `Tidelog has not responded for more than ${OVERDUE_MS / 1000} s.`)
const CAVEATS_CHANGED = 'tidelog-caveats-changed'

/**
 * @template [T=any]
 * @typedef {object} Loaded
 * @property {T | undefined} data the response while it is current. It is gone once a later request fails or is overdue.
 * @property {T | undefined} last the same, also when it is stale. Show it only through `Async`, which marks it.
 * @property {ApiError | undefined} error
 * @property {boolean} loading whether the first response for this URL is still missing
 * @property {() => void} reload
 */

/**
 * @typedef {object} Caveat
 * @property {{ reason: string }[]} [missing] the nodes whose part a result lacks
 * @property {{ since: number, error: Error, retry: () => void }} [stale] `since` is the time of the last response
 */

/** @type {Set<Caveat>} */
const caveats = new Set()

/**
 * Reports a partial or stale result at the top of the page, while the component is shown. `useApi` calls it.
 * @param {Caveat} caveat
 */
export function useCaveat(caveat) {
  useLayoutEffect(() => {
    if (!caveat.stale && !caveat.missing?.length) return
    caveats.add(caveat)
    window.dispatchEvent(new Event(CAVEATS_CHANGED))
    return () => {
      caveats.delete(caveat)
      window.dispatchEvent(new Event(CAVEATS_CHANGED))
    }
  }, [caveat.missing, caveat.stale?.error])
}

/** The caveats of all results on the page. */
export function useCaveats() {
  const [all, setAll] = useState(/** @type {Caveat[]} */ ([]))
  useLayoutEffect(() => {
    const update = () => setAll([...caveats])
    window.addEventListener(CAVEATS_CHANGED, update)
    update()
    return () => window.removeEventListener(CAVEATS_CHANGED, update)
  }, [])
  return all
}

/**
 * Loads a URL. A poll starts when the previous one has ended, and only while the tab is visible.
 * @template [T=any]
 * @param {string | null | undefined} address nothing is loaded without one
 * @param {{ everyMs?: number | null, keep?: boolean }} [options] `keep` shows the old data while a new URL loads
 * @returns {Loaded<T>}
 */
export function useApi(address, { everyMs = 0, keep = false } = {}) {
  const [state, setState] = useState(/** @type {{ address?: string, last?: any, at: number, error?: ApiError }} */ ({ at: 0 }))
  const [round, setRound] = useState(0)
  useEffect(() => {
    if (!address) return
    const abort = new AbortController()
    const { signal } = abort
    let timer = 0
    /** @param {ApiError} error */
    const fail = (error) =>
      setState((old) => ({ ...old, address, error, last: !isFinal(error) && old.address === address ? old.last : undefined }))
    const poll = () => {
      if (document.hidden) document.addEventListener('visibilitychange', poll, { once: true, signal })
      else load()
    }
    const load = async () => {
      timer = window.setTimeout(() => fail(OVERDUE), OVERDUE_MS)
      try {
        const last = await api.get(address, signal).finally(() => clearTimeout(timer))
        if (!signal.aborted) setState({ address, last, at: Date.now() })
      } catch (thrown) {
        if (signal.aborted) return
        const error = /** @type {ApiError} */ (thrown)
        fail(error)
        if (isFinal(error)) return
      }
      if (everyMs && !signal.aborted) timer = window.setTimeout(poll, everyMs)
    }
    load()
    return () => {
      abort.abort()
      clearTimeout(timer)
    }
  }, [address, everyMs, round])
  const isCurrent = Boolean(address) && state.address === address
  const last = isCurrent || (keep && address) ? state.last : undefined
  const error = isCurrent || last !== undefined ? state.error : undefined
  const reload = useCallback(() => setRound((old) => old + 1), [])
  useCaveat({ missing: last?.missing, stale: error && last !== undefined ? { since: state.at, error, retry: reload } : undefined })
  return { data: error ? undefined : last, last, error, loading: Boolean(address) && !isCurrent, reload }
}

/**
 * After most 4xx the old data is forbidden, and asking again would not help. What was deleted stays as stale data,
 * with the dialogs that are open in it, and may be created again. An exceeded quota passes.
 * @param {ApiError} error
 */
const isFinal = ({ status }) => status >= 400 && status < 500 && status !== 404 && status !== 429

/**
 * Tracks an action that the user starts. `run` never throws, and does nothing while one is running.
 * @template {any[]} A
 * @template R
 * @param {(...args: A) => Promise<R>} action
 */
export function useAction(action) {
  const [state, setState] = useState(/** @type {{ busy: boolean, error?: Error }} */ ({ busy: false }))
  const isRunning = useRef(false)
  /** @type {(...args: A) => Promise<R | undefined>} */
  const run = async (...args) => {
    if (isRunning.current) return undefined
    isRunning.current = true
    setState({ busy: true })
    try {
      const result = await action(...args)
      setState({ busy: false })
      return result
    } catch (error) {
      setState({ busy: false, error: /** @type {Error} */ (error) })
      return undefined
    } finally {
      isRunning.current = false
    }
  }
  return { run, busy: state.busy, error: state.error, reset: () => setState({ busy: false }) }
}

/**
 * The value, once it has not changed for a while.
 * @template T
 * @param {T} value
 * @param {number} delayMs
 * @returns {T}
 */
export function useDebounced(value, delayMs) {
  const [settled, setSettled] = useState(value)
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delayMs)
    return () => clearTimeout(timer)
  }, [value, delayMs])
  return settled
}

/**
 * @typedef {object} Session
 * @property {boolean} needsLogin if true, only `methods` is present
 * @property {('password' | 'token')[]} methods
 * @property {string | null} user null if the console has no login
 * @property {'broker' | 'directory'} mode
 * @property {boolean} writable
 * @property {string | null} clusterId
 * @property {number | null} nodeId
 * @property {boolean} inCluster
 * @property {string[]} directories
 */

export const SessionContext = createContext(/** @type {Session} */ ({}))

export function useSession() {
  return useContext(SessionContext)
}
