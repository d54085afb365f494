import {
  Async,
  Badge,
  Card,
  Checkbox,
  formatCount,
  formatDuration,
  html,
  Page,
  SearchBox,
  Table,
  url,
  useApi
} from '../kit/index.js'
import { logUrl, PartitionList, recordsUrl } from './links.js'
import { Pager, useList, usePolling } from './lists.js'

/**
 * @typedef {import('./types.js').Long} Long
 * @typedef {{id: string, producerId: Long, producerEpoch: number, state: string, started: number | null, timeoutMs: number,
 *   partitions: import('./types.js').TopicPartitions[]}} Transaction
 * @typedef {{topic: string, partition: number, firstOffset: Long, endOffset: Long, producerId: Long, started: number | null,
 *   transactionalId: string | null}} Open
 */

/** @type {Record<string, string>} */
const TONES = { Ongoing: 'info', CompleteCommit: 'good', CompleteAbort: 'warn', PrepareAbort: 'warn', PrepareCommit: 'info' }

export function Transactions() {
  const list = useList('started')
  const polling = usePolling(3000)
  const transactions = useApi(url('/api/transactions', { ...list.params, q: list.text, open: list.query.open }), polling)
  const open = useApi('/api/transactions/open?limit=1000', polling)
  const none = transactions.last?.missing.length > 0 ? 'The nodes that responded have no transactional ids.' : 'No transactional ids yet.'
  /** @param {number} now @returns {import('../kit/index.js').Column<Transaction>[]} */
  const columns = (now) => [
    { title: 'Transactional id', sortKey: 'id', cell: (row) => html`<span class="break">${row.id}</span>` },
    { title: 'State', sortKey: 'state', cell: (row) => html`<${Badge} tone=${TONES[row.state] ?? 'neutral'}>${row.state}<//>` },
    {
      title: 'Open for',
      sortKey: 'started',
      numeric: true,
      cell: (row) => (row.started === null ? '–' : formatDuration(Math.max(0, now - row.started)))
    },
    { title: 'Timeout', numeric: true, wide: true, cell: (row) => formatDuration(row.timeoutMs) },
    { title: 'Producer id', numeric: true, wide: true, cell: (row) => String(row.producerId) },
    { title: 'Epoch', numeric: true, wide: true, cell: (row) => row.producerEpoch },
    { title: 'Partitions', wide: true, cell: (row) => html`<${PartitionList} topics=${row.partitions} />` }
  ]
  return html`<${Page} title="Transactions" subtitle="Each transactional id with the state of its current or last transaction.">
    <div class="stack">
      <div class="toolbar">
        <${SearchBox} label="Filter transactional ids" value=${list.query.q ?? ''}
          onChange=${(/** @type {string} */ q) => list.filter({ q })} />
        <${Checkbox} label="Only open transactions" checked=${list.query.open === 'true'}
          onChange=${(/** @type {boolean} */ on) => list.filter({ open: on ? 'true' : null })} />
      </div>
      <${Async} of=${transactions}>
        ${(/** @type {{transactions: Transaction[], total: number, now: number}} */ data) => html`<${Card} flush>
          <${Table} label="Transactions" rows=${data.transactions} rowKey="id" columns=${columns(data.now)} ...${list.table}
            empty=${list.text || list.query.open ? 'No transaction matches the filter.' : none} />
          <${Pager} list=${list} total=${data.total} />
        <//>`}
      <//>
      <${Async} of=${open}>
        ${(/** @type {{open: Open[], total: number, now: number}} */ data) => data.total > 0 && html`<${OpenInPartitions} ...${data} />`}
      <//>
    </div>
  <//>`
}

/** @param {{open: Open[], total: number, now: number}} props */
function OpenInPartitions({ open, total, now }) {
  /** @type {import('../kit/index.js').Column<Open>[]} */
  const columns = [
    {
      title: 'Partition',
      cell: (row) => html`<a class="break" href=${logUrl(row.topic, row.partition)}>${row.topic}-${row.partition}</a>`
    },
    {
      title: 'Transactional id',
      cell: (row) =>
        row.transactionalId === null ? html`<${Badge} tone="warn">unknown<//>` : html`<span class="break">${row.transactionalId}</span>`
    },
    { title: 'Producer id', numeric: true, wide: true, cell: (row) => String(row.producerId) },
    {
      title: 'First offset',
      numeric: true,
      wide: true,
      cell: (row) => html`<a href=${recordsUrl(row.topic, row.partition, row.firstOffset)}>${String(row.firstOffset)}</a>`
    },
    {
      title: 'Offsets held back',
      numeric: true,
      wide: true,
      cell: (row) => formatCount(String(BigInt(row.endOffset) - BigInt(row.firstOffset)))
    },
    { title: 'Open for', numeric: true, cell: (row) => (row.started === null ? 'unknown' : formatDuration(Math.max(0, now - row.started))) }
  ]
  const subtitle = [
    'A read_committed consumer stops at the first offset of the oldest one.',
    total > open.length ? `These are the oldest ${formatCount(open.length)} of ${formatCount(total)}.` : '',
    open.some((row) => row.transactionalId === null)
      ? 'An id that stays unknown is hidden from you, has a missing coordinator, or is hanging: see tidelog transactions list.'
      : ''
  ]
  return html`<${Card} title="Open transactions by partition" subtitle=${subtitle.join(' ')} flush>
    <${Table} label="Open transactions" rows=${open}
      rowKey=${(/** @type {Open} */ row) => `${row.topic}:${row.partition}:${row.producerId}`} columns=${columns} pageSize=${20} />
  <//>`
}
