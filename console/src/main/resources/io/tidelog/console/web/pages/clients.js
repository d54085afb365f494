// The clients that have lately used a topic.

import { Async, Badge, Card, Empty, formatAgo, formatBytes, html, Table, url, useApi } from '../kit/index.js'
import { Pager, useList, usePolling } from './lists.js'

/**
 * @typedef {{bytes: import('./types.js').Long, agoMs: number}} Flow
 * @typedef {{clientId: string, user: string, address: string, library: string, version: string, connections: number,
 *   idleMs: number, written: Flow | null, read: Flow | null, lastError: string | null, lastErrorAgoMs: number | null}} Client
 */

/** @param {number} ms */
const ago = (ms) => html`<div class="muted small nowrap">${formatAgo(0, ms)}</div>`

/** @param {Flow | null} flow */
const flowCell = (flow) => (flow ? html`${formatBytes(flow.bytes)}${ago(flow.agoMs)}` : '–')

/** @type {import('../kit/index.js').Column<Client>[]} */
const COLUMNS = [
  {
    title: 'Client id',
    cell: (row) => html`<span class="break">${row.clientId}</span> ${row.connections === 0 && html`<${Badge}>gone<//>`}`
  },
  { title: 'User', wide: true, cell: (row) => html`<span class="break">${row.user}</span>` },
  { title: 'Address', wide: true, cell: (row) => row.address },
  { title: 'Library', wide: true, cell: (row) => html`<span class="break">${row.library} ${row.version}</span>` },
  { title: 'Written', numeric: true, cell: (row) => flowCell(row.written) },
  { title: 'Read', numeric: true, cell: (row) => flowCell(row.read) },
  {
    title: 'Last error',
    cell: (row) => (row.lastErrorAgoMs === null ? '–' : html`<span class="break small">${row.lastError}</span>${ago(row.lastErrorAgoMs)}`)
  }
]

const NONE = html`<${Empty} title="No client is known to use this topic">
  A broker remembers the clients of the last 15 minutes, but none from before its last startup.
<//>`

/** @param {{topic: string}} props */
export function TopicClients({ topic }) {
  const list = useList('')
  const clients = useApi(url('/api/topics/:topic/clients', { topic, page: list.page }), usePolling(5000))
  return html`<${Async} of=${clients}>
    ${(/** @type {{clients: Client[], total: number}} */ data) => html`<${Card} flush>
      <${Table} label="Clients" rows=${data.clients} columns=${COLUMNS} pageSize=${list.table.pageSize}
        rowKey=${(/** @type {Client} */ row) => JSON.stringify([row.clientId, row.user, row.address])}
        empty=${NONE} />
      <${Pager} list=${list} total=${data.total} />
    <//>`}
  <//>`
}
