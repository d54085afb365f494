// The URL is the state of a view: links, reloads and the back button all go through it.

import { useCallback, useLayoutEffect, useMemo, useState } from 'preact/hooks'

const NAVIGATED = 'tidelog-navigated'

/** A longer query goes into the fragment, which a browser does not send. Servers and proxies reject a long request line. */
const MAX_QUERY_LENGTH = 2000

/** The query of the current URL, with its question mark. */
export function currentSearch() {
  return location.hash.startsWith('#?') ? location.hash.slice(1) : location.search
}

function here() {
  return location.pathname + currentSearch()
}

/**
 * @param {string} address a path and a query
 * @param {{ replace?: boolean }} [options]
 */
export function navigate(address, { replace = false } = {}) {
  const oldPath = location.pathname
  const target = address.replace(/\?.*/s, (query) => (query.length > MAX_QUERY_LENGTH ? `#${query}` : query))
  if (replace || address === here()) history.replaceState(null, '', target)
  else history.pushState(null, '', target)
  if (location.pathname !== oldPath) window.scrollTo(0, 0)
  window.dispatchEvent(new Event(NAVIGATED))
}

/** The current URL. The component renders again when it changes. */
export function useLocation() {
  const [, setAddress] = useState(here)
  useLayoutEffect(() => {
    const abort = new AbortController()
    const update = () => setAddress(here())
    window.addEventListener(NAVIGATED, update, { signal: abort.signal })
    window.addEventListener('popstate', update, { signal: abort.signal })
    update()
    return () => abort.abort()
  }, [])
  return { path: location.pathname, search: currentSearch() }
}

/**
 * The query, and a function that changes some of its values. Null, undefined and '' remove one.
 * @returns {[Record<string, string>, (changes: Record<string, unknown>, options?: { push?: boolean }) => void]}
 */
export function useQuery() {
  const { search } = useLocation()
  const values = useMemo(() => Object.fromEntries(new URLSearchParams(search)), [search])
  const set = useCallback((/** @type {Record<string, unknown>} */ changes, { push = false } = {}) => {
    const query = new URLSearchParams(currentSearch())
    for (const [name, value] of Object.entries(changes)) {
      if (value === null || value === undefined || value === '') query.delete(name)
      else query.set(name, String(value))
    }
    const text = query.toString()
    navigate(location.pathname + (text ? `?${text}` : ''), { replace: !push })
  }, [])
  return [values, set]
}

/**
 * The decoded value of each `:name`, or null if the path does not match.
 * @param {string} pattern
 * @param {string} path
 */
export function matchPath(pattern, path) {
  const wanted = pattern.split('/')
  const given = path.replace(/(.)\/$/, '$1').split('/')
  if (wanted.length !== given.length) return null
  /** @type {Record<string, string>} */
  const params = {}
  for (const [i, segment] of wanted.entries()) {
    if (segment.startsWith(':') && given[i]) {
      try {
        params[segment.slice(1)] = decodeURIComponent(given[i])
      } catch {
        return null
      }
    } else if (segment !== given[i]) {
      return null
    }
  }
  return params
}

/**
 * Follows a link to another page without loading the document again.
 * @param {MouseEvent} event
 */
export function followLink(event) {
  const link = event.target instanceof Element ? event.target.closest('a') : null
  const href = link?.getAttribute('href')
  if (!link || !href || href.startsWith('#') || link.hasAttribute('download') || link.hasAttribute('target')) return
  if (event.defaultPrevented || event.button !== 0) return
  if (event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return
  const target = new URL(href, location.href)
  if (target.origin !== location.origin || /^\/(api|static|metrics|healthz|readyz)(\/|$)/.test(target.pathname)) return
  event.preventDefault()
  navigate(target.pathname + target.search)
}
