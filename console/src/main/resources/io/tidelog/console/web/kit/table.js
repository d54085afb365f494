import { Fragment } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { Button } from './controls.js'
import { Empty } from './feedback.js'
import { formatCount } from './format.js'
import { classes, html } from './html.js'
import { Icon } from './icons.js'
import { Facts } from './layout.js'

/** @import { Children } from './html.js' */

/**
 * @template [R=any]
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: R) => Children} cell
 * @property {(row: R) => unknown} [sort] the value to sort by
 * @property {string} [sortKey] instead of `sort`, where the server sorts: what `onSort` gets
 * @property {boolean} [numeric] aligned to the right
 * @property {boolean} [wide] on a narrow screen, it moves into the details of its row
 * @property {string} [class]
 */

/** @typedef {{ title: string, descending?: boolean }} Order */

const NARROW = matchMedia('(max-width: 720px)')
const COLLATOR = new Intl.Collator('en', { numeric: true })

/**
 * @param {unknown} a
 * @param {unknown} b
 */
function compare(a, b) {
  return typeof a === 'number' && typeof b === 'number' ? a - b : COLLATOR.compare(String(a ?? ''), String(b ?? ''))
}

/**
 * @template R
 * @param {R[]} rows
 * @param {Column<R>[]} columns
 * @param {Order | undefined} order
 */
function inOrder(rows, columns, order) {
  const valueOf = columns.find((column) => column.title === order?.title)?.sort
  const sign = order?.descending ? -1 : 1
  return valueOf ? [...rows].sort((a, b) => sign * compare(valueOf(a), valueOf(b))) : rows
}

function useIsNarrow() {
  const [isNarrow, setNarrow] = useState(NARROW.matches)
  useLayoutEffect(() => {
    const update = () => setNarrow(NARROW.matches)
    NARROW.addEventListener('change', update)
    return () => NARROW.removeEventListener('change', update)
  }, [])
  return isNarrow
}

/** @param {Column} column */
function classOf(column) {
  return classes(column.numeric && 'num', column.class)
}

/** @param {{ column: Column, order?: Order, onSort: (order: Order) => void }} props */
function Heading({ column, order, onSort }) {
  const { title } = column
  if (!column.sort && !column.sortKey) return html`<th scope="col" class=${classOf(column)}>${title}</th>`
  const isSorted = order?.title === title
  const descending = isSorted ? !order.descending : Boolean(column.numeric)
  return html`
    <th scope="col" class=${classOf(column)} aria-sort=${isSorted ? (order.descending ? 'descending' : 'ascending') : null}>
      <button type="button" onClick=${() => onSort({ title, descending })}>
        ${title}${isSorted && html`<${Icon} name=${order.descending ? 'down' : 'up'} />`}
      </button>
    </th>
  `
}

/**
 * @template R
 * @param {{ row: R, columns: Column<R>[], class?: string, detail?: (row: R) => Children }} props
 */
function Row({ row, columns, class: name, detail }) {
  const [isOpen, setOpen] = useState(false)
  /** @param {{ target: Element }} event */
  const click = (event) => {
    if (!event.target.closest('a, button, input, select, label') && !String(getSelection())) setOpen(!isOpen)
  }
  return html`
    <${Fragment}>
      <tr class=${classes(detail && 'expandable', isOpen && 'expanded', name)} onClick=${detail && click}>
        ${detail &&
        html`<td class="expander">
          <${Button} kind="quiet" small icon=${isOpen ? 'down' : 'right'} label="Details" aria-expanded=${isOpen}
            onClick=${() => setOpen(!isOpen)} />
        </td>`}
        ${columns.map((column) => html`<td class=${classOf(column)}>${column.cell(row)}</td>`)}
      </tr>
      ${detail && isOpen && html`<tr class="row-detail"><td colspan=${columns.length + 1}><div>${detail(row)}</div></td></tr>`}
    <//>
  `
}

/**
 * A table that sorts and pages its rows in the browser. With `onSort`, the caller sorts them.
 * @template R
 * @param {{ label: string, rows: R[], columns: (Column<R> | false | null | undefined)[],
 *   rowKey?: ((row: R) => unknown) | keyof R, rowClass?: (row: R) => string | undefined, empty?: Children,
 *   pageSize?: number, detail?: (row: R) => Children, initialSort?: Order,
 *   sorted?: { key: string, descending?: boolean }, onSort?: (key: string, descending: boolean) => void }} props
 */
export function Table({
  label, rows, columns: given, rowKey, rowClass, empty = 'Nothing to show', pageSize = 100, detail: own, initialSort, sorted, onSort
}) {
  const [ownOrder, setOrder] = useState(initialSort)
  const [wantedPage, setPage] = useState(0)
  const isNarrow = useIsNarrow()
  if (rows.length === 0) return typeof empty === 'string' ? html`<${Empty} title=${empty} />` : empty
  const columns = /** @type {Column<R>[]} */ (given.filter(Boolean))
  const folded = columns.filter((column) => isNarrow && column.wide)
  const visible = columns.filter((column) => !folded.includes(column))
  /** @param {R} row */
  const withFolded = (row) => html`<${Facts} items=${folded.map((column) => [column.title, column.cell(row) ?? '–'])} />${own?.(row)}`
  const detail = folded.length > 0 ? withFolded : own
  const sortedColumn = sorted && columns.find((column) => column.sortKey === sorted.key)
  const order = onSort ? sortedColumn && { title: sortedColumn.title, descending: sorted.descending } : ownOrder
  const page = Math.min(wantedPage, Math.ceil(rows.length / pageSize) - 1)
  const first = page * pageSize
  const shown = inOrder(rows, columns, order).slice(first, first + pageSize)
  /** @param {Order} next */
  const sort = (next) => {
    setOrder(next)
    onSort?.(columns.find((column) => column.title === next.title)?.sortKey ?? '', Boolean(next.descending))
    setPage(0)
  }
  /** @type {(row: R, index: number) => unknown} */
  const keyOf = (row, index) => (typeof rowKey === 'function' ? rowKey(row) : rowKey ? row[rowKey] : first + index)
  return html`
    <div class="table-scroll">
      <table class="table" aria-label=${label}>
        <thead>
          <tr>
            ${detail && html`<th class="expander"><span class="sr-only">Details</span></th>`}
            ${visible.map((column) => html`<${Heading} column=${column} order=${order} onSort=${sort} />`)}
          </tr>
        </thead>
        <tbody>
          ${shown.map(
            (row, i) => html`<${Row} key=${keyOf(row, i)} row=${row} columns=${visible} class=${rowClass?.(row)} detail=${detail} />`
          )}
        </tbody>
      </table>
    </div>
    ${rows.length > pageSize &&
    html`<div class="pager">
      <span class="muted small">${formatCount(first + 1)}–${formatCount(first + shown.length)} of ${formatCount(rows.length)}</span>
      <${Button} small icon="left" label="Previous page" disabled=${page === 0} onClick=${() => setPage(page - 1)} />
      <${Button} small icon="right" label="Next page" disabled=${first + pageSize >= rows.length} onClick=${() => setPage(page + 1)} />
    </div>`}
  `
}
