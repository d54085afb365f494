import {
  Badge,
  Button,
  CopyButton,
  ErrorNotice,
  Facts,
  formatBytes,
  formatCount,
  formatTime,
  html,
  Notice,
  plural,
  Segmented,
  Table,
  url,
  useApi,
  useState,
  ZONE
} from '../kit/index.js'
import { bytesUrl, logUrl, recordsUrl } from './links.js'
import { Contents, formatFor, hexOf, Highlighted, JsonText, Preview, SCHEMA_TYPES, SchemaText, storedFormat, textOf } from './payload.js'

/**
 * @typedef {import('./types.js').Entry} Entry
 * @typedef {import('./types.js').StoredRecord} StoredRecord
 * @typedef {import('./types.js').UnreadableRange} UnreadableRange
 * @typedef {import('./payload.js').Payload} Payload
 * @typedef {object} DetailProps
 * @property {string} topic
 * @property {string} format
 * @property {import('./record-reader.js').Params} numbers the number formats of keys and values
 * @property {(record: StoredRecord) => void} [onResend] missing if the console is read-only
 */

/** How much of a key or value an expanded record shows. */
const DETAIL_BYTES = 128 * 1024

/** @param {Entry} entry @returns {entry is StoredRecord} */
const isStored = (entry) => entry.kind === 'record' || entry.kind === 'control'

/** @param {DetailProps & {records: Entry[], highlight?: string}} props */
export function RecordTable({ topic, records, format, numbers, highlight, onResend }) {
  /** @type {import('../kit/index.js').Column<Entry>[]} */
  const columns = [
    { title: 'Partition', numeric: true, cell: (row) => row.partition },
    {
      title: 'Offset',
      numeric: true,
      cell: (row) => (isStored(row) || row.lastOffset === row.offset ? String(row.offset) : `${row.offset}–${row.lastOffset}`)
    },
    {
      title: `Timestamp (${ZONE})`,
      wide: true,
      cell: (row) => (isStored(row) ? html`<span class="nowrap num muted">${formatTime(row.timestamp)}</span>` : '')
    },
    { title: 'Key', cell: (row) => html`<div class="record-key">${row.kind === 'record' && keyOf(row, format, highlight)}</div>` },
    {
      title: 'Value',
      cell: (row) => html`<div class="record-value">${isStored(row) ? valueOf(row, format, highlight) : problemOf(topic, row)}</div>`
    },
    { title: 'Format', wide: true, cell: (row) => (row.kind === 'record' && !row.decoded ? formatsOf(row) : '') }
  ]
  return html`<div class="records">
    <${Table} label="Records" rows=${records} columns=${columns} pageSize=${500}
      rowKey=${(/** @type {Entry} */ row) => `${row.partition}:${row.offset}`}
      detail=${(/** @type {Entry} */ row) => (isStored(row)
        ? html`<${RecordDetail} topic=${topic} listed=${row} format=${format} numbers=${numbers} onResend=${onResend} />`
        : html`<${RangeDetail} topic=${topic} range=${row} />`)} />
  </div>`
}

/** @param {StoredRecord} record @param {string} format */
const decodedOf = (record, format) => (format === 'auto' && record.decoded && !record.decoded.error ? record.decoded : undefined)

/** @param {StoredRecord} record @param {string} format @param {string} [highlight] */
function keyOf(record, format, highlight) {
  const decoded = decodedOf(record, format)
  if (decoded) return html`<${Highlighted} text=${[decoded.type, ...Object.values(decoded.key ?? {})].join(' ')} part=${highlight} />`
  return record.key
    ? html`<${Preview} payload=${record.key} format=${format} highlight=${highlight} />`
    : html`<span class="record-null">null</span>`
}

/** @param {StoredRecord} record @param {string} format @param {string} [highlight] */
function valueOf(record, format, highlight) {
  if (record.kind === 'control') return html`<${Badge} tone=${record.control === 'abort' ? 'warn' : 'neutral'}>${record.control} marker<//>`
  const decoded = decodedOf(record, format)
  const value = decoded
    ? html`<${Highlighted} text=${JSON.stringify(decoded.value)} part=${highlight} />`
    : record.value && html`<${Preview} payload=${record.value} format=${format} highlight=${highlight} />`
  return html`${record.transaction === 'aborted' && html`<${Badge} tone="warn">aborted<//>`}
    ${record.transaction === 'open' && html`<${Badge} tone="info">uncommitted<//>`}
    ${record.transaction === 'unknown' && html`<${Badge}>outcome unknown<//>`}
    ${record.value ? value : html`<${Badge}>tombstone<//>`}`
}

/** @param {StoredRecord} record */
function formatsOf({ key, value }) {
  const [ofKey, ofValue] = [key, value].map((payload) => (payload ? storedFormat(payload) : 'null'))
  return html`<span class="record-format nowrap muted small" title=${`Key: ${ofKey}. Value: ${ofValue}.`}>${key && `${ofKey} / `}${ofValue}</span>`
}

/** @param {string} topic @param {UnreadableRange} range */
function problemOf(topic, range) {
  return html`<${Badge} tone=${range.kind === 'corrupt' ? 'bad' : 'warn'}>${range.kind}<//>
    <a href=${bytesUrl(topic, range)}>View bytes</a> · ${range.reason}`
}

/** @param {{topic: string, range: UnreadableRange}} props */
function RangeDetail({ topic, range }) {
  return html`<${Notice} tone=${range.kind === 'corrupt' ? 'bad' : 'warn'}
    title=${`Offsets ${range.offset} to ${range.lastOffset} of partition ${range.partition} cannot be shown`}>
    Reason: ${range.reason}. See <a href=${bytesUrl(topic, range)}>the bytes</a> or${' '}
    <a href=${logUrl(topic, range.partition)}>the partition's log</a>.
  <//>`
}

/**
 * The list has only the start of a large record, and no schemas, so more of it is loaded here.
 * @param {DetailProps & {listed: StoredRecord}} props
 */
function RecordDetail({ topic, listed, format, numbers, onResend }) {
  const { partition, offset } = listed
  /** @type {(Payload | null)[]} */
  const payloads = [listed.key, listed.value, ...listed.headers.map(({ value }) => value)]
  const isPartial = payloads.some((payload) => payload?.truncated || payload?.decoded) || listed.headers.length < listed.headerCount
  const params = { topic, partition, offset, limit: 1, bytes: DETAIL_BYTES, schemas: 'true', ...numbers }
  const more = useApi(isPartial ? url('/api/topics/:topic/records', params) : null)
  /** @type {Entry | undefined} */
  const loaded = more.data?.records[0]
  const record = loaded && isStored(loaded) && loaded.offset === offset ? loaded : listed
  const decoded = decodedOf(record, format)
  const facts = [
    ['Partition', partition],
    ['Offset', html`<a href=${recordsUrl(topic, partition, offset)}>${String(offset)}</a>`],
    [record.timestampType, `${formatTime(record.timestamp)} ${ZONE} (${record.timestamp})`],
    ['Compression', record.compression],
    ...(record.producerId === undefined ? [] : [['Producer id', String(record.producerId)]]),
    ...(record.transaction ? [['Transaction', record.transaction]] : []),
    ...(record.decoded ? [['Type', record.decoded.type ?? `Not decoded: ${record.decoded.error}`]] : [])
  ]
  /** @param {'key' | 'value'} part @param {string} title */
  const section = (part, title) =>
    decoded && record[part]
      ? html`<section><h3>${title}</h3><${JsonText} text=${JSON.stringify(decoded[part])} /></section>`
      : html`<${PayloadSection} key=${part + format} title=${title} payload=${record[part]} format=${format}
        href=${url('/api/topics/:topic/raw', { topic, partition, offset, part })} />`
  return html`<div class="record-detail">
    <div class="stack">
      ${more.error && html`<${ErrorNotice} error=${more.error} retry=${more.reload} />`}
      ${section('key', 'Key')} ${section('value', 'Value')}
      ${record.headerCount > 0 && html`<${Headers} record=${record} format=${format} />`}
    </div>
    <div class="stack">
      <${Facts} items=${facts} />
      <div class="row">
        ${onResend && record.kind === 'record' && html`<${Button} small icon="edit" onClick=${() => onResend(listed)}>Resend<//>`}
        <${Button} small icon="code" href=${bytesUrl(topic, record)}>View bytes<//>
        <${Button} small icon="file" href=${logUrl(topic, partition)}>Partition log<//>
      </div>
    </div>
  </div>`
}

/** @param {{title: string, payload: Payload | null, format: string, href: string}} props */
function PayloadSection({ title, payload, format, href }) {
  const [chosen, setChosen] = useState(format)
  if (!payload || (payload.size === 0 && !payload.decoded))
    return html`<section><h3>${title} <span class="muted small">${payload ? 'empty' : 'null'}</span></h3></section>`
  const shown = formatFor(payload, chosen)
  const { decoded } = payload
  const isTruncated = shown === 'decoded' ? decoded?.truncated : payload.truncated
  const copied = shown === 'decoded' ? decoded?.json : shown === 'hex' ? hexOf(payload) : textOf(payload)
  const options = [
    ...(decoded?.json === undefined ? [] : [{ value: 'decoded', label: 'Decoded' }]),
    ...(formatFor(payload, 'auto') === 'json' ? [{ value: 'json', label: 'JSON' }] : []),
    { value: 'text', label: 'Text' },
    { value: 'hex', label: 'Hex' }
  ]
  return html`<section>
    <div class="row">
      <h3 class="grow">${title} <span class="muted small">${formatBytes(payload.size)}</span></h3>
      <${Segmented} label=${`${title} format`} options=${options} value=${shown} onChange=${setChosen} />
      ${!isTruncated && html`<${CopyButton} text=${copied} />`}
      <a class="small" href=${href} download>Download</a>
    </div>
    ${decoded?.error && html`<${Notice} tone="warn" title="Not decoded">Reason: ${decoded.error}.<//>`}
    <${Contents} payload=${payload} format=${shown} />
    ${isTruncated && html`<p class="muted small">Truncated. The download has all ${formatCount(payload.size)} bytes.</p>`}
    ${decoded?.type && html`<${Schema} decoded=${decoded} type=${SCHEMA_TYPES[decoded.type]} />`}
  </section>`
}

/** @param {{decoded: import('./payload.js').AsJson, type: string}} props */
function Schema({ decoded: { id, name, schema }, type }) {
  const [isOpen, setOpen] = useState(false)
  return html`<div class="record-schema">
    <p class="row">
      <span class="muted small grow">${[type, name, id === undefined ? 'from a file' : `schema id ${id}`].filter(Boolean).join(' · ')}</span>
      <${Button} small disabled=${schema === undefined} onClick=${() => setOpen(!isOpen)}>${isOpen ? 'Hide schema' : 'Show schema'}<//>
    </p>
    ${isOpen && schema !== undefined && html`<${SchemaText} text=${schema} />`}
  </div>`
}

/** @param {{record: StoredRecord, format: string}} props */
function Headers({ record, format }) {
  /** @param {Payload} payload */
  const text = (payload) => `${formatFor(payload, format) === 'hex' ? hexOf(payload) : textOf(payload)}${payload.truncated ? '…' : ''}`
  const missing = record.headerCount - record.headers.length
  return html`<section>
    <h3>Headers</h3>
    <dl class="record-headers">
      ${record.headers.map(({ key, value }) => html`<dt>${key}</dt>
        <dd>${value ? text(value) : html`<span class="record-null">null</span>`}</dd>`)}
    </dl>
    ${missing > 0 && html`<p class="muted small">Not shown: ${plural(missing, 'more header')}.</p>`}
  </section>`
}
