import {
  Badge,
  Button,
  Card,
  Checkbox,
  Empty,
  ErrorNotice,
  Field,
  formatCount,
  html,
  Loading,
  Notice,
  plural,
  Progress,
  Segmented,
  useEffect,
  useQuery,
  useRef,
  useSession,
  useState
} from '../kit/index.js'
import { DownloadDialog } from './download-dialog.js'
import { onValue, toLocalInput } from './lists.js'
import { numberOptions } from './payload.js'
import { useRecords } from './record-reader.js'
import { RecordTable } from './record-table.js'
import { ResendDialog } from './resend-dialog.js'

/**
 * @typedef {import('./types.js').TopicRow} TopicRow
 * @typedef {Record<string, string | undefined>} Query
 * @typedef {ReturnType<typeof useRecords>} Reader
 */

const PAGE_SIZE = 50
const FORMATS = [
  { value: 'auto', label: 'Auto' },
  { value: 'text', label: 'Text' },
  { value: 'hex', label: 'Hex' }
]

/** @param {{topic: TopicRow}} props */
export function Records({ topic }) {
  const { mode, writable } = useSession()
  const isLive = mode === 'broker'
  const [query, setQuery] = useQuery()
  const [isDownloading, setDownloading] = useState(false)
  const [resent, setResent] = useState(/** @type {import('./types.js').StoredRecord | null} */ (null))
  /** The cursor of the page before each one that was visited. */
  const previous = useRef(/** @type {Map<string, string | undefined>} */ (new Map()))
  const isTail = isLive && query.tail === 'true'
  const { partition, q, filter, matchCase, committed, order, offset, time, cursor } = query
  const numbers = { keyFormat: query.keyFormat, valueFormat: query.valueFormat }
  const filters = { topic: topic.name, partition, q, filter, in: query.in, matchCase, committed, ...numbers }
  const params = isTail ? filters : { ...filters, order, offset, time }
  const reader = useRecords(isTail ? params : { ...params, cursor }, PAGE_SIZE, isTail)
  const format = query.format ?? 'auto'
  /** @param {Record<string, string | null>} changes */
  const apply = (changes) => setQuery({ ...changes, cursor: null }, { push: true })
  const next = () => {
    previous.current.set(reader.cursor ?? '', cursor)
    setQuery({ cursor: reader.cursor }, { push: true })
  }
  const onResent = () => {
    setResent(null)
    reader.reload()
  }
  return html`<div class="stack">
    <${Filters} query=${query} isTail=${isTail} apply=${apply} />
    ${reader.undecoded && html`<${Notice} tone="warn" title="The search could not see the fields of some records">${reader.undecoded}<//>`}
    <${Card} flush>
      <div class="records-bar">
        <${Status} reader=${reader} isSearch=${Boolean(q || filter)} isTail=${isTail} />
        <${Segmented} label="Format" options=${FORMATS} value=${format}
          onChange=${(/** @type {string} */ value) => setQuery({ format: value === 'auto' ? null : value })} />
        ${isLive && html`<${Button} small icon=${isTail ? 'pause' : 'play'}
          onClick=${() => apply({ tail: isTail ? null : 'true', order: null, offset: null, time: null })}>${isTail ? 'Stop tail' : 'Live tail'}<//>`}
        <${Button} small icon="download" onClick=${() => setDownloading(true)}>Download<//>
        <${Button} small icon="refresh" label="Refresh" onClick=${reader.reload} />
      </div>
      ${reader.error ? html`<div class="records-notice"><${ErrorNotice} error=${reader.error} retry=${reader.reload} /></div>` : null}
      ${
        reader.records.length > 0
          ? html`<${RecordTable} topic=${topic.name} records=${reader.records} format=${format} numbers=${numbers} highlight=${q}
            onResend=${writable && !topic.internal ? setResent : undefined} />`
          : html`<${NoRecords} reader=${reader} query=${query} isTail=${isTail} />`
      }
      ${
        !isTail &&
        (cursor || reader.remaining > 0) &&
        html`<nav class="list-pager" aria-label="Pages">
        <span class="grow"></span>
        <${Button} small disabled=${!cursor} onClick=${() => apply({})}>First<//>
        <${Button} small icon="left" disabled=${!previous.current.has(cursor ?? '')}
          onClick=${() => setQuery({ cursor: previous.current.get(cursor ?? '') ?? null }, { push: true })}>Previous<//>
        <${Button} small icon="right" disabled=${reader.busy || reader.remaining === 0} onClick=${next}>Next<//>
      </nav>`
      }
    <//>
    ${isDownloading && html`<${DownloadDialog} topic=${topic.name} params=${params} onClose=${() => setDownloading(false)} />`}
    ${resent && html`<${ResendDialog} topic=${topic} listed=${resent} numbers=${numbers} onClose=${() => setResent(null)} onDone=${onResent} />`}
  </div>`
}

/** @param {Query} query */
function formOf(query) {
  return {
    partition: query.partition ?? '',
    start: query.offset ? 'offset' : query.time ? 'time' : query.order === 'oldest' ? 'oldest' : 'newest',
    offset: query.offset ?? '',
    time: toLocalInput(query.time ? Number(query.time) : Date.now() - 3_600_000),
    q: query.q ?? '',
    filter: query.filter ?? '',
    in: query.in ?? 'all',
    keyFormat: query.keyFormat ?? '',
    valueFormat: query.valueFormat ?? '',
    matchCase: query.matchCase === 'true',
    committed: query.committed === 'true'
  }
}

/**
 * Selects and checkboxes apply at once; typed values apply with Enter or the button.
 * @param {{query: Query, isTail: boolean, apply: (changes: Record<string, string | null>) => void}} props
 */
function Filters({ query, isTail, apply }) {
  const [form, setForm] = useState(() => formOf(query))
  useEffect(() => setForm(formOf(query)), [JSON.stringify({ ...query, cursor: null, format: null })])
  /** @param {Partial<typeof form>} changes */
  const edit = (changes) => setForm((last) => ({ ...last, ...changes }))
  /** @param {Partial<typeof form>} changes */
  const submit = (changes) => {
    const next = { ...form, ...changes }
    const time = new Date(next.time).getTime()
    setForm(next)
    apply({
      partition: next.partition,
      order: next.start === 'oldest' ? 'oldest' : null,
      offset: next.start === 'offset' ? next.offset.trim() || '0' : null,
      time: next.start === 'time' && !Number.isNaN(time) ? String(Math.max(0, time)) : null,
      q: next.q,
      filter: next.filter.trim(),
      in: next.in === 'all' ? null : next.in,
      keyFormat: next.keyFormat,
      valueFormat: next.valueFormat,
      matchCase: next.matchCase ? 'true' : null,
      committed: next.committed ? 'true' : null
    })
  }
  const onSubmit = (/** @type {Event} */ event) => {
    event.preventDefault()
    submit({})
  }
  /** @param {string} label @param {'keyFormat' | 'valueFormat'} name */
  const numberSelect = (label, name) => html`<label class="row">
    <span class="field-label">${label}</span>
    <select value=${form[name]} onChange=${onValue((format) => submit({ [name]: format }))}><option value="">Auto</option>${numberOptions()}</select>
  </label>`
  return html`<form class="toolbar record-filters" aria-label="Record filters" onSubmit=${onSubmit}>
    <${Field} label="Partition"><input class="short" type="number" min="0" placeholder="All" value=${form.partition}
      onInput=${onValue((partition) => edit({ partition }))} onChange=${onValue((partition) => submit({ partition }))} /><//>
    <${Field} label="Start">
      <select value=${form.start} disabled=${isTail} onChange=${onValue((start) => submit({ start }))}>
        <option value="newest">Newest first</option>
        <option value="oldest">Oldest first</option>
        <option value="offset">From an offset</option>
        <option value="time">From a time</option>
      </select>
    <//>
    ${form.start === 'offset' && html`<${Field} label="Offset">
      <input class="medium" inputmode="numeric" pattern="\\s*[0-9]*\\s*" value=${form.offset}
        onInput=${onValue((offset) => edit({ offset }))} />
    <//>`}
    ${form.start === 'time' && html`<${Field} label="Local time">
      <input type="datetime-local" step="1" required value=${form.time} onInput=${onValue((time) => edit({ time }))} />
    <//>`}
    <div class="record-search"><${Field} label="Search">
      <input type="search" placeholder="Text in a record" maxlength="4096" value=${form.q} onInput=${onValue((q) => edit({ q }))}
        spellcheck=${false} />
    <//></div>
    <${Field} label="In">
      <select value=${form.in} onChange=${onValue((scope) => submit({ in: scope }))}>
        <option value="all">Everything</option>
        <option value="key">Keys</option>
        <option value="value">Values</option>
        <option value="headers">Headers</option>
      </select>
    <//>
    <div class="record-search"><${Field} label="Filter">
      <input class="mono" type="search" placeholder=${'value.status = "FAILED"'} maxlength="2000" value=${form.filter}
        onInput=${onValue((filter) => edit({ filter }))} spellcheck=${false} autocapitalize="off" />
    <//></div>
    <${Button} type="submit" icon="search">Apply<//>
    <div class="row record-options">
      <${Checkbox} label="Match case" checked=${form.matchCase} onChange=${(/** @type {boolean} */ matchCase) => submit({ matchCase })} />
      <${Checkbox} label="Only committed records" checked=${form.committed}
        onChange=${(/** @type {boolean} */ committed) => submit({ committed })} />
      ${numberSelect('Keys as', 'keyFormat')} ${numberSelect('Values as', 'valueFormat')}
    </div>
  </form>`
}

/** @param {{reader: Reader, isSearch: boolean, isTail: boolean}} props */
function Status({ reader, isSearch, isTail }) {
  const count = reader.records.length
  const total = reader.passed + reader.remaining
  const searched = `${plural(count, 'result')} in ${formatCount(reader.passed)} of ${formatCount(total)} offsets`
  let content
  if (reader.error) {
    content = null
  } else if (isTail) {
    content = html`<${Badge} tone="good">Live<//>
      <span class="muted">${plural(count, 'record')}${reader.skipped > 0 ? `; ${formatCount(reader.skipped)} skipped to keep up` : ''}</span>`
  } else if (isSearch && reader.busy) {
    content = html`<div class="records-progress"><${Progress} label="Searching" value=${total > 0 ? reader.passed / total : null} /></div>
      <span class="muted">${total > 0 ? searched : 'Searching'}</span><${Button} small onClick=${reader.cancel}>Cancel<//>`
  } else if (isSearch && count < PAGE_SIZE && (reader.remaining > 0 || reader.cursor === undefined)) {
    content = html`<span class="muted">Cancelled: ${searched}</span><${Button} small onClick=${reader.resume}>Continue<//>`
  } else if (!reader.busy) {
    const more = reader.remaining > 0 ? `, ${plural(reader.remaining, 'more offset')}` : ''
    content = html`<span class="muted">${isSearch ? searched : plural(count, 'record') + more}</span>`
  }
  return html`<div class="row grow records-status" role="status">${content}</div>`
}

/** @param {{reader: Reader, query: Query, isTail: boolean}} props */
function NoRecords({ reader, query, isTail }) {
  if (reader.error) return null
  if (reader.busy) return html`<${Loading} />`
  if (isTail) return html`<${Empty} icon="clock" title="Waiting for records" />`
  if (reader.missing.length > 0) return html`<${Empty} icon="topics" title="The nodes that responded have no such records" />`
  if (query.q || query.filter)
    return html`<${Empty} icon="search"
      title=${reader.remaining > 0 || reader.cursor === undefined ? 'No result so far' : 'No record matches'} />`
  return html`<${Empty} icon="topics" title=${query.offset || query.time || query.cursor ? 'No records from here on' : 'No records'} />`
}
