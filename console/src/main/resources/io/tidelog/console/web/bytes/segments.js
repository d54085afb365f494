import {
  Async,
  Badge,
  Button,
  Card,
  Table,
  Time,
  formatBytes,
  formatCount,
  formatDuration,
  html,
  useApi,
} from '../kit/index.js'
import { BatchBadges, apiUrl, batchUrl, offsetsOf, rangeOf } from './shared.js'
import { STATES } from './timeline.js'

/** @typedef {import('./types.js').Segment} Segment */
/** @typedef {import('./types.js').BatchRow} BatchRow */
/** @typedef {import('./types.js').Partition} Partition */
/** @typedef {{ segmentBytes: number, from: number, to: number, batches: BatchRow[] }} BatchList */

const BATCHES_PER_PAGE = 12

/** @type {Record<string, string>} */
const FILES = {
  log: 'The batches, one after the other.',
  index: 'Offset to file position, 8 bytes per entry.',
  timeindex: 'Timestamp to offset, 12 bytes per entry.',
  txnindex: 'Aborted transactions, for read_committed consumers.',
  snapshot: 'The state of the producers at the base offset.',
}

/** @param {Segment} segment @param {number} nowMs */
function deletion({ deletedAtMs, why }, nowMs) {
  if (deletedAtMs === null) {
    return html`<span class="muted">${why === null ? 'needs DescribeConfigs' : 'not by time'}</span>`
  }
  return Number(deletedAtMs) <= nowMs ? 'at the next check' : `in ${formatDuration(Number(deletedAtMs) - nowMs)}`
}

/**
 * One page of the segments.
 * @param {{ log: import('./types.js').Overview, onSelect: (baseOffset: string) => void }} props
 */
export function SegmentList({ log, onSelect }) {
  const { count, first, selected, previous, next, rows } = log.segments
  /** @type {{ title: string, cell: (row: Segment) => unknown, numeric?: boolean, wide?: boolean }[]} */
  const columns = [
    {
      title: 'Offsets',
      cell: (row) =>
        html`<button
          type="button"
          class="segment-link num"
          aria-pressed=${row.baseOffset === selected}
          onClick=${() => onSelect(row.baseOffset)}
        >
          ${row.baseOffset === row.endOffset ? `from ${row.baseOffset}` : rangeOf(row.baseOffset, row.endOffset)}
        </button>`,
    },
    { title: 'State', cell: (row) => html`<${Badge} tone=${STATES[row.state].tone}>${STATES[row.state].label}<//>` },
    { title: 'Size', numeric: true, cell: (row) => formatBytes(row.sizeBytes) },
    { title: 'Newest timestamp', wide: true, cell: (row) => html`<${Time} ms=${row.maxTimestamp} />` },
    { title: 'Retention deletes it', wide: true, cell: (row) => deletion(row, log.nowMs) },
  ]
  const pager = html`<span class="muted small num"
      >${formatCount(first + 1)} to ${formatCount(first + rows.length)} of ${formatCount(count)}</span
    >
    <${Button} small icon="left" label="Older segments" disabled=${previous === null} onClick=${() => onSelect(previous ?? '0')} />
    <${Button} small icon="right" label="Newer segments" disabled=${next === null} onClick=${() => onSelect(next ?? '0')} />`
  return html`<${Card} title="Segments" flush actions=${count > rows.length && pager}>
    <${Table} label="Segments" rows=${rows} rowKey=${(/** @type {Segment} */ row) => row.baseOffset} columns=${columns} />
  <//>`
}

/**
 * The files of a segment, and why it is still there.
 * @param {{ segment: Segment, live: boolean }} props
 */
export function SegmentDetails({ segment, live }) {
  return html`<${Card} title=${`Segment ${segment.baseOffset}`}>
    <div class="stack segment-details">
      <p>
        ${segment.why ?? html`<span class="muted">To see why it is kept, you need DescribeConfigs on the topic.</span>`}
      </p>
      <ul class="segment-files">
        ${segment.files.map(
          ({ name, sizeBytes }) =>
            html`<li>
              <span class="mono break">${name}</span><span class="num nowrap">${formatBytes(sizeBytes)}</span>
              <span class="muted small">${FILES[name.slice(name.indexOf('.') + 1)]}</span>
            </li>`,
        )}
      </ul>
      ${live &&
      segment.state === 'ACTIVE' &&
      html`<p class="muted small">The broker keeps the newest index entries of the active segment in memory.</p>`}
      ${!live &&
      html`<p class="muted small">
        A data directory does not hold server.properties, so this assumes the defaults for what was set there.
      </p>`}
    </div>
  <//>`
}

/**
 * One page of the batches of a segment.
 * @param {object} props
 * @param {Partition} props.partition
 * @param {Segment} props.segment
 * @param {{ position?: string, before?: string }} props.query
 * @param {(page: { position: string | null, before: string | null }) => void} props.onPage
 */
export function Batches({ partition, segment, query: { position, before }, onPage }) {
  const base = segment.baseOffset
  const result = useApi(apiUrl(partition, 'batches', { segment: base, position, before, limit: BATCHES_PER_PAGE }), {
    keep: true,
    everyMs: segment.state === 'ACTIVE' ? 5000 : undefined,
  })
  /** @type {BatchList | null | undefined} */
  const page = result.data
  /** @type {{ title: string, cell: (row: BatchRow) => unknown, numeric?: boolean, wide?: boolean }[]} */
  const columns = [
    {
      title: 'Offsets',
      cell: (row) =>
        html`${row.deleted
            ? html`<span class="num muted">${offsetsOf(row)}</span>`
            : html`<a class="num" href=${batchUrl(partition, { segment: base, position: row.position })}>${offsetsOf(row)}</a>`}
          ${' '}<${BatchBadges} batch=${row} />`,
    },
    { title: 'Position', numeric: true, cell: (row) => formatCount(row.position) },
    { title: 'Size', numeric: true, cell: (row) => formatBytes(row.sizeBytes) },
    { title: 'Records', numeric: true, wide: true, cell: (row) => formatCount(row.records) },
    { title: 'Producer id', numeric: true, wide: true, cell: (row) => row.producerId ?? '–' },
    { title: 'Newest timestamp', wide: true, cell: (row) => html`<${Time} ms=${row.maxTimestamp} />` },
  ]
  /** @param {number} at */
  const from = (at) => onPage({ position: at === 0 ? null : String(at), before: null })
  /** @param {number} at */
  const upTo = (at) => onPage({ position: null, before: String(at) })
  const pager =
    page &&
    (page.from > 0 || page.to < page.segmentBytes) &&
    html`<${Button} small disabled=${page.from === 0} onClick=${() => from(0)}>First<//>
      <${Button} small icon="left" label="Earlier batches" disabled=${page.from === 0} onClick=${() => upTo(page.from)} />
      <${Button} small icon="right" label="Later batches" disabled=${page.to >= page.segmentBytes} onClick=${() => from(page.to)} />
      <${Button} small disabled=${page.to >= page.segmentBytes} onClick=${() => upTo(2 ** 31 - 1)}>Last<//>`
  return html`<${Card} title=${`Batches of segment ${base}`} subtitle="Open a batch to see its bytes." flush actions=${pager}>
    <${Async} of=${result}>
      ${(/** @type {BatchList} */ list) =>
        html`<${Table}
          label="Batches"
          rows=${list.batches}
          rowKey=${(/** @type {BatchRow} */ row) => row.position}
          columns=${columns}
          empty="There are no batches here."
        />`}
    <//>
  <//>`
}
