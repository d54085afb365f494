import { Button, formatCount, formatTime, html, useDebounced, useQuery, useSession } from '../kit/index.js'

const PAGE_SIZE = 100

/** A directory does not change, so its pages do not poll. @param {number} everyMs */
export function usePolling(everyMs) {
  return useSession().mode === 'broker' ? { everyMs, keep: true } : { keep: true }
}

/**
 * The filter, order and page of a list that the server sorts. They live in the URL.
 * @param {string} defaultSort
 */
export function useList(defaultSort) {
  const [query, setQuery] = useQuery()
  const sorted = { key: query.sort ?? defaultSort, descending: query.desc === 'true' }
  const page = Math.max(1, Math.floor(Number(query.page)) || 1)
  return {
    query,
    page,
    /** For the API. */
    params: { sort: sorted.key, desc: sorted.descending ? 'true' : null, page },
    text: useDebounced(query.q ?? '', 200),
    /** @param {Record<string, string | null>} changes */
    filter: (changes) => setQuery({ ...changes, page: null }),
    /** @param {number} next */
    setPage: (next) => setQuery({ page: next > 1 ? String(next) : null }, { push: true }),
    /** For `Table`. */
    table: {
      pageSize: PAGE_SIZE,
      sorted,
      /** @param {string} key @param {boolean} descending */
      onSort: (key, descending) => setQuery({ sort: key, desc: descending ? 'true' : null, page: null })
    }
  }
}

/** @param {{list: ReturnType<typeof useList>, total: number}} props */
export function Pager({ list, total }) {
  const { page, setPage } = list
  const pages = Math.max(1, Math.ceil(total / PAGE_SIZE))
  if (pages === 1 && page === 1) return null
  const range = page > pages ? 'None' : `${formatCount((page - 1) * PAGE_SIZE + 1)}–${formatCount(Math.min(total, page * PAGE_SIZE))}`
  return html`<nav class="list-pager" aria-label="Pages">
    <span class="muted grow">${range} of ${formatCount(total)}</span>
    <${Button} small icon="left" disabled=${page === 1} onClick=${() => setPage(Math.min(pages, page - 1))}>Previous<//>
    <${Button} small icon="right" disabled=${page >= pages} onClick=${() => setPage(page + 1)}>Next<//>
  </nav>`
}

/** Adapts a setter to the event of an input or a select. @param {(value: string) => void} set */
export const onValue = (set) => (/** @type {Event} */ event) => set(/** @type {HTMLInputElement} */ (event.currentTarget).value)

/** Offsets have no separators, so that they can be copied. @param {import('./types.js').Long | null} offset */
export const formatOffset = (offset) => (offset === null ? '–' : String(offset))

/** The value of a datetime-local input, in local time. @param {number} ms */
export const toLocalInput = (ms) => formatTime(ms).slice(0, 19).replace(' ', 'T')
