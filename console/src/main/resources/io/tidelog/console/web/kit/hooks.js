// Hooks for loading, polling and changing data.

import { createContext } from 'preact'
import { useCallback, useContext, useEffect, useRef, useState } from 'preact/hooks'
import { api } from './api.js'

/** @import { ApiError } from './api.js' */

/**
 * @template [T=any]
 * @typedef {object} Loaded
 * @property {T | undefined} data the last response; it stays when a later poll fails
 * @property {ApiError | undefined} error
 * @property {boolean} loading whether the first response for this URL is still missing
 * @property {() => void} reload
 */

/**
 * Loads a URL. A poll starts when the previous one has ended, and only while the tab is visible.
 * @template [T=any]
 * @param {string | null | undefined} address nothing is loaded without one
 * @param {{ everyMs?: number | null, keep?: boolean }} [options] `keep` shows the old data while a new URL loads
 * @returns {Loaded<T>}
 */
export function useApi(address, { everyMs = 0, keep = false } = {}) {
  const [state, setState] = useState(/** @type {{ address?: string, data?: T, error?: ApiError }} */ ({}))
  const [round, setRound] = useState(0)
  useEffect(() => {
    if (!address) return
    const abort = new AbortController()
    const { signal } = abort
    let timer = 0
    const poll = () => {
      if (document.hidden) document.addEventListener('visibilitychange', poll, { once: true, signal })
      else load()
    }
    const load = async () => {
      try {
        const data = await api.get(address, signal)
        if (!signal.aborted) setState({ address, data })
      } catch (thrown) {
        if (signal.aborted) return
        const error = /** @type {ApiError} */ (thrown)
        // After a 4xx the old data is gone or forbidden, and asking again would not help.
        const isFinal = error.status >= 400 && error.status < 500
        setState((old) => ({ address, error, data: !isFinal && old.address === address ? old.data : undefined }))
        if (isFinal) return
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
  return {
    data: isCurrent || (keep && address) ? state.data : undefined,
    error: isCurrent ? state.error : undefined,
    loading: Boolean(address) && !isCurrent,
    reload: useCallback(() => setRound((old) => old + 1), [])
  }
}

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
