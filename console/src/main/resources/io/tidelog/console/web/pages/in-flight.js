import { Async, Badge, Card, formatCount, formatDuration, html, Notice, Table, useApi } from '../kit/index.js'
import { groupApi, recordsUrl } from './links.js'
import { usePolling } from './lists.js'

/**
 * @typedef {import('./types.js').Long} Long
 * @typedef {{firstOffset: Long, lastOffset: Long, state: string, deliveryCount: number, memberId: string | null,
 *   remainingMs: number}} Range
 * @typedef {{topic: string, partition: number, blockedMs: number, acquired: number, available: number, delayed: number,
 *   archiving: number, deadLetterError: string | null, ranges: Range[]}} Window
 * @typedef {Range & {window: Window, isBlocking: boolean, owner: string | null}} Row
 */

/** @type {Record<string, string>} */
const STATES = { ACQUIRED: 'acquired', AVAILABLE: 'available', DELAYED: 'delayed', ARCHIVING: 'dead letter' }

/** @type {import('../kit/index.js').Column<Row>[]} */
const COLUMNS = [
  { title: 'Partition', cell: ({ window }) => html`<span class="break">${window.topic}-${window.partition}</span>` },
  {
    title: 'Offsets',
    cell: ({ window, firstOffset, lastOffset }) =>
      html`<a href=${recordsUrl(window.topic, window.partition, firstOffset)}>${
        firstOffset === lastOffset ? String(firstOffset) : `${firstOffset}–${lastOffset}`
      }</a>`
  },
  {
    title: 'State',
    cell: (row) => html`${STATES[row.state]} ${row.isBlocking && html`<${Badge} tone="warn">
      blocking for ${formatDuration(row.window.blockedMs)}<//>`}`
  },
  { title: 'Deliveries', numeric: true, cell: (row) => row.deliveryCount },
  { title: 'Consumer', wide: true, cell: (row) => html`<span class="break">${row.owner ?? '–'}</span>` },
  { title: 'Time left', numeric: true, wide: true, cell: (row) => (row.remainingMs < 0 ? '–' : formatDuration(row.remainingMs)) }
]

/**
 * The unfinished records of a share group.
 * @param {{group: import('./group.js').GroupDetail}} props
 */
export function InFlight({ group }) {
  const result = useApi(groupApi('/api/group/in-flight', group.id), usePolling(2000))
  const clients = new Map((group.members ?? []).map((member) => [member.id, member.clientId]))
  return html`<${Async} of=${result}>
    ${(/** @type {{partitions: Window[], total: number, missing: import('./types.js').Missing[]}} */ data) => {
      const rows = data.partitions.flatMap((window) =>
        window.ranges.map((range, i) => ({
          ...range,
          window,
          isBlocking: i === 0 && window.blockedMs >= 0,
          owner: clients.get(range.memberId ?? '') ?? range.memberId
        }))
      )
      const records = data.partitions.reduce((sum, one) => sum + one.acquired + one.available + one.delayed + one.archiving, 0)
      const stuck = data.partitions.find((one) => one.deadLetterError !== null)
      const scope = data.total > data.partitions.length ? ` in ${data.partitions.length} of ${data.total} partitions` : ''
      return html`${stuck && html`<${Notice} tone="bad" title="Dead letters cannot be written">${stuck.deadLetterError}<//>`}
        <${Card} title="In flight" subtitle=${`Delivered and not finished${scope}: ${formatCount(records)}`} flush>
          <${Table} label="In flight" rows=${rows} columns=${COLUMNS} pageSize=${20} empty="No record is in flight."
            rowKey=${(/** @type {Row} */ row) => `${row.window.topic}:${row.window.partition}:${row.firstOffset}`} />
        <//>`
    }}
  <//>`
}
