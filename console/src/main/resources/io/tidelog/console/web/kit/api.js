// Requests to the JSON API.

/** A failed request. Its message is a sentence for the user. */
export class ApiError extends Error {
  /**
   * @param {number} status 0 if there was no response
   * @param {string} message
   */
  constructor(status, message) {
    super(message)
    this.status = status
  }
}

/** Dispatched on `window` when the server no longer accepts the session. */
export const SESSION_ENDED = 'tidelog-session-ended'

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
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>}
 */
async function send(method, address, body, signal) {
  let response
  let text
  try {
    response = await fetch(address, {
      method,
      signal,
      headers: body === undefined ? {} : { 'Content-Type': 'application/json' },
      body: body === undefined ? undefined : JSON.stringify(body)
    })
    text = await response.text()
  } catch (error) {
    if (signal?.aborted) throw error
    throw new ApiError(0, 'Tidelog does not respond. Check that it is still running.')
  }
  const value = text && response.headers.get('Content-Type') === 'application/json' ? JSON.parse(text) : null
  if (response.ok) return value
  if (response.status === 401 && address !== '/api/session') window.dispatchEvent(new Event(SESSION_ENDED))
  throw new ApiError(response.status, value?.error ?? `The request failed with status ${response.status}.`)
}

/** @typedef {(address: string, body?: unknown, signal?: AbortSignal) => Promise<any>} SendBody */

/** Each method returns the JSON of the response, or throws an ApiError. */
export const api = {
  /** @type {(address: string, signal?: AbortSignal) => Promise<any>} */
  get: (address, signal) => send('GET', address, undefined, signal),
  /** @type {SendBody} */
  post: (address, body, signal) => send('POST', address, body, signal),
  /** @type {SendBody} */
  put: (address, body, signal) => send('PUT', address, body, signal),
  /** @type {SendBody} */
  patch: (address, body, signal) => send('PATCH', address, body, signal),
  /** @type {SendBody} */
  delete: (address, body, signal) => send('DELETE', address, body, signal)
}
