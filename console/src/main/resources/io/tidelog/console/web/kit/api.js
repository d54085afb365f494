// Requests to the JSON API.

/** Above the server's own limits: 15 s in its queue, and then 10 s of work and 15 s for the broker. */
const TIMEOUT_MS = 60_000

const NO_RESPONSE = 'Tidelog does not respond. Check that it is still running.'
const UNKNOWN_OUTCOME = 'No response arrived, so this may or may not have taken effect: check before you repeat it.'

/** What a proxy returns in place of a response that it did not get. */
const GATEWAY_ERRORS = [502, 504]

/** A failed request. Its message is a sentence for the user. */
export class ApiError extends Error {
  /**
   * @param {number} status 0 if there was no response
   * @param {string} message
   * @param {number} [retryAfterMs] when the server accepts the request again
   */
  constructor(status, message, retryAfterMs = 0) {
    super(message)
    this.status = status
    this.retryAfterMs = retryAfterMs
  }
}

/** Dispatched on `window` when the server no longer accepts the session. */
export const SESSION_ENDED = 'tidelog-session-ended'

/** Dispatched on `window` when the user is logged in. */
export const LOGGED_IN = 'tidelog-logged-in'

/**
 * Fills each `:name` of a path, and puts the other values into the query. It leaves out empty ones.
 * @param {string} pattern
 * @param {Record<string, unknown>} [values] an array repeats its parameter
 */
export function url(pattern, values = {}) {
  const rest = { ...values }
  const path = pattern.replace(/:([A-Za-z]\w*)/g, (_, name) => {
    delete rest[name]
    return encodeURIComponent(String(values[name]))
  })
  const query = new URLSearchParams()
  for (const [name, value] of Object.entries(rest)) {
    for (const item of [value].flat()) {
      if (item !== null && item !== undefined && item !== '') query.append(name, String(item))
    }
  }
  const text = query.toString()
  return text ? `${path}${path.includes('?') ? '&' : '?'}${text}` : path
}

/**
 * @param {string} method
 * @param {string} address
 * @param {unknown} body
 * @param {AbortSignal | undefined} signal
 * @param {string} ifUnanswered the message if no response arrives
 * @returns {Promise<any>}
 */
async function send(method, address, body, signal, ifUnanswered = UNKNOWN_OUTCOME) {
  const timeout = new AbortController()
  const timer = setTimeout(() => timeout.abort(), TIMEOUT_MS)
  let response
  let text
  try {
    response = await fetch(address, {
      method,
      signal: signal ? AbortSignal.any([signal, timeout.signal]) : timeout.signal,
      headers: body === undefined ? {} : { 'Content-Type': 'application/json' },
      body: body === undefined ? undefined : JSON.stringify(body)
    })
    if (response.headers.get('Content-Type') === 'application/octet-stream' && response.ok) return new Uint8Array(await response.arrayBuffer())
    text = await response.text()
  } catch (error) {
    if (signal?.aborted) throw error
    throw new ApiError(0, ifUnanswered)
  } finally {
    clearTimeout(timer)
  }
  const value = text && response.headers.get('Content-Type') === 'application/json' ? JSON.parse(text) : null
  if (response.ok) return value
  if (!value && GATEWAY_ERRORS.includes(response.status)) throw new ApiError(0, ifUnanswered)
  if (response.status === 401 && address !== '/api/session') {
    window.dispatchEvent(new Event(SESSION_ENDED))
    if (ifUnanswered !== NO_RESPONSE) throw new ApiError(401, 'Your login had ended, so nothing was changed. Try again.')
    // A read continues after the login, so that the page keeps its state.
    await new Promise((resolve) => window.addEventListener(LOGGED_IN, resolve, { once: true }))
    return send(method, address, body, signal, ifUnanswered)
  }
  const retryAfterMs = Number(response.headers.get('Retry-After')) * 1000
  throw new ApiError(response.status, value?.error ?? `The request failed with status ${response.status}.`, retryAfterMs)
}

/**
 * A GET that a quota delays, as it delays a consumer. Otherwise a long search or download could never finish.
 * @param {string} address
 * @param {AbortSignal} signal
 */
async function read(address, signal) {
  for (;;) {
    try {
      return await send('GET', address, undefined, signal, NO_RESPONSE)
    } catch (error) {
      const { status, retryAfterMs } = /** @type {ApiError} */ (error)
      if (status !== 429 || !(retryAfterMs > 0 && retryAfterMs <= TIMEOUT_MS)) throw error
      await new Promise((resolve) => setTimeout(resolve, retryAfterMs))
    }
  }
}

/** @typedef {(address: string, body?: unknown, signal?: AbortSignal) => Promise<any>} SendBody */

/** Each method returns the JSON or the bytes of the response, or throws an ApiError. Only the waits for a new login and for a quota have no limit. */
export const api = {
  /** @type {(address: string, signal?: AbortSignal) => Promise<any>} */
  get: (address, signal) => send('GET', address, undefined, signal, NO_RESPONSE),
  read,
  /** A POST that is safe to repeat. @type {SendBody} */
  query: (address, body, signal) => send('POST', address, body, signal, NO_RESPONSE),
  /** @type {SendBody} */
  post: (address, body, signal) => send('POST', address, body, signal),
  /** @type {SendBody} */
  put: (address, body, signal) => send('PUT', address, body, signal),
  /** @type {SendBody} */
  patch: (address, body, signal) => send('PATCH', address, body, signal),
  /** @type {SendBody} */
  delete: (address, body, signal) => send('DELETE', address, body, signal)
}
