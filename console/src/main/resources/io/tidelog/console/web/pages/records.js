import {
  Badge,
  Button,
  Card,
  Checkbox,
  Empty,
  ErrorNotice,
  Field,
  formatCount,
  formatTime,
  html,
  Loading,
  Notice,
  plural,
  Progress,
  Segmented,
  useCaveats,
  useEffect,
  useQuery,
  useRef,
  useSession,
  useState,
  ZONE
} from '../kit/index.js'
import { DeleteRecordsDialog } from './delete-records-dialog.js'
import { DownloadDialog } from './download-dialog.js'
import { LinkZone } from './link-zone.js'
import { onValue } from './lists.js'
import { numberOptions } from './payload.js'
import { useRecords } from './record-reader.js'
import { RecordTable } from './record-table.js'
import { ResendDialog } from './resend-dialog.js'

/**
 * @typedef {import('./types.js').TopicRow} TopicRow
 * @typedef {Record<string, string | undefined>} Query
 * @typedef {ReturnType<typeof useRecords>} Reader
 * @typedef {ReturnType<typeof formOf>} Form
 */

const PAGE_SIZE = 50
const FORMATS = [
  { value: 'auto', label: 'Auto' },
  { value: 'text', label: 'Text' },
  { value: 'hex', label: 'Hex' }
]

/**
 * @param {{topic: TopicRow, openDialog: (form: import('preact').ComponentType<any>, props?: object) => void}} props
 *   The page owns the dialogs that change the topic, so that a draft outlives the topic.
 */
export function Records({ topic, openDialog }) {
  const { mode, writable } = useSession()
  const isLive = mode === 'broker'
  const [query, setQuery] = useQuery()
  const [isDownloading, setDownloading] = useState(false)
  /** The cursor of the page before each one that was visited. */
  const previous = useRef(/** @type {Map<string, string | undefined>} */ (new Map()))
  const isTail = isLive && query.tail === 'true'
  const { partition, q, filter, matchCase, committed, order, offset, time, cursor } = query
  const numbers = { keyFormat: query.keyFormat, valueFormat: query.valueFormat }
  const zone = time || filter || q ? (query.zone ?? ZONE) : null
  const filters = { topic: topic.name, partition, q, filter, zone, in: query.in, matchCase, committed, ...numbers }
  const params = isTail ? filters : { ...filters, order, offset, time }
  const reader = useRecords(isTail ? params : { ...params, cursor }, PAGE_SIZE, isTail, topic.id)
  const format = query.format ?? 'auto'
  /** @param {Record<string, string | null>} changes */
  const apply = (changes) => setQuery({ ...changes, cursor: null }, { push: true })
  const [form, setForm] = useState(() => formOf(query))
  useEffect(() => setForm(formOf(query)), [JSON.stringify({ ...query, cursor: null, format: null })])
  // What is typed counts, even if the user has not pressed Apply.
  const typed = JSON.stringify(form) === JSON.stringify(formOf(query)) ? null : queryOf(form)
  const download = () => {
    if (typed) apply(typed)
    setDownloading(true)
  }
  const next = () => {
    previous.current.set(reader.cursor ?? '', cursor)
    setQuery({ cursor: reader.cursor }, { push: true })
  }
  const isWritable = writable && !topic.internal
  const resend = (/** @type {import('./types.js').StoredRecord} */ listed) => openDialog(ResendDialog, { listed, numbers })
  return html`<div class="stack">
    <${Filters} form=${form} setForm=${setForm} isTail=${isTail} apply=${apply} />
    ${reader.undecoded && html`<${Notice} tone="warn" title="The search could not see the fields of some records">${reader.undecoded}<//>`}
    <${LinkZone} zone=${query.zone} />
    ${reader.isNewTopic && html`<${Notice} tone="warn">The topic was deleted and created again. These records are from the new topic.<//>`}
    ${(partition || topic.partitions === 1) && html`<${AbsentOffset} query=${query} first=${reader.records[0]} />`}
    <${Card} flush>
      <div class="records-bar">
        <${Status} reader=${reader} isSearch=${Boolean(q || filter)} isTail=${isTail} />
        <${Segmented} label="Format" options=${FORMATS} value=${format}
          onChange=${(/** @type {string} */ value) => setQuery({ format: value === 'auto' ? null : value })} />
        ${isTail && html`<${Button} small icon=${reader.isPaused ? 'play' : 'pause'}
          onClick=${() => reader.setPaused(!reader.isPaused)}>${reader.isPaused ? 'Resume' : 'Pause'}<//>`}
        ${isLive && html`<${Button} small icon=${isTail ? 'close' : 'play'}
          onClick=${() => apply({ ...typed, tail: isTail ? null : 'true', order: null, offset: null, time: null })}>${isTail ? 'Stop tail' : 'Live tail'}<//>`}
        <${Button} small icon="download" onClick=${download}>Download<//>
        ${isWritable && html`<${Button} small icon="trash" onClick=${() => openDialog(DeleteRecordsDialog)}>Delete records<//>`}
        <${Button} small icon="refresh" label="Refresh" onClick=${reader.reload} />
      </div>
      ${reader.error ? html`<div class="records-notice"><${ErrorNotice} error=${reader.error} retry=${isTail && reader.records.length > 0 ? undefined : reader.reload} /></div>` : null}
      ${
        reader.records.length > 0
          ? html`<${RecordTable} topic=${topic.name} records=${reader.records} format=${format} numbers=${numbers} highlight=${q}
            onResend=${isWritable ? resend : undefined} />`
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
  </div>`
}

/** @param {Query} query */
function formOf(query) {
  return {
    partition: query.partition ?? '',
    start: query.offset ? 'offset' : query.time ? 'time' : query.order === 'oldest' ? 'oldest' : 'newest',
    offset: query.offset ?? '',
    time: query.time ?? '',
    q: query.q ?? '',
    filter: query.filter ?? '',
    in: query.in ?? 'all',
    keyFormat: query.keyFormat ?? '',
    valueFormat: query.valueFormat ?? '',
    matchCase: query.matchCase === 'true',
    committed: query.committed === 'true'
  }
}

/** @param {Form} form */
function queryOf(form) {
  const time = form.start === 'time' ? form.time.trim() : null
  const filter = form.filter.trim()
  return {
    partition: form.partition,
    order: form.start === 'oldest' ? 'oldest' : null,
    offset: form.start === 'offset' ? form.offset.trim() || '0' : null,
    time,
    q: form.q,
    filter,
    // Only a URL with a date needs its zone.
    zone: /\d-\d/.test(`${time} ${filter} ${form.q}`) ? ZONE : null,
    in: form.in === 'all' ? null : form.in,
    keyFormat: form.keyFormat,
    valueFormat: form.valueFormat,
    matchCase: form.matchCase ? 'true' : null,
    committed: form.committed ? 'true' : null
  }
}

/**
 * Selects and checkboxes apply at once; typed values apply with Enter or the button.
 * @param {{form: Form, setForm: (update: (last: Form) => Form) => void, isTail: boolean,
 *   apply: (changes: Record<string, string | null>) => void}} props
 */
function Filters({ form, setForm, isTail, apply }) {
  /** @param {Partial<Form>} changes */
  const edit = (changes) => setForm((last) => ({ ...last, ...changes }))
  /** @param {Partial<Form>} changes */
  const submit = (changes) => {
    edit(changes)
    apply(queryOf({ ...form, ...changes }))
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
      <select value=${form.start} disabled=${isTail}
        onChange=${onValue((start) => submit({ start, time: form.time || formatTime(Date.now() - 3_600_000).slice(0, 16) }))}>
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
    ${form.start === 'time' && html`<${Field} label=${`Time (${ZONE})`}>
      <input class="mono time" required placeholder="2024-05-31 12:00" value=${form.time} onInput=${onValue((time) => edit({ time }))} />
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

/**
 * A link to a record shows the next one if that record is gone.
 * @param {{query: Query, first?: import('./types.js').Entry}} props
 */
function AbsentOffset({ query: { offset = '', cursor, q, filter, committed }, first }) {
  if (!first || cursor || q || filter || committed || !/^\d+$/.test(offset) || BigInt(first.offset) <= BigInt(offset)) return null
  return html`<${Notice} tone="warn" title=${`Partition ${first.partition} has no record at offset ${offset}`}>
    It was deleted, or compaction has removed it. The list starts at offset ${first.offset}.
  <//>`
}

/** @param {{reader: Reader, isSearch: boolean, isTail: boolean}} props */
function Status({ reader, isSearch, isTail }) {
  const isStale = useCaveats().some(({ stale }) => stale)
  const count = reader.records.length
  const total = reader.passed + reader.remaining
  const searched = `${plural(count, 'result')} in ${formatCount(reader.passed)} of ${formatCount(total)} offsets`
  let content
  if (isTail) {
    const [tone, state] = reader.isPaused ? ['neutral', 'Paused'] : reader.error || isStale ? ['warn', 'Interrupted'] : ['good', 'Live']
    content = !reader.busy && html`<${Badge} tone=${tone}>${state}<//>
      <span class="muted">${plural(count, 'record')}${reader.skipped > 0 ? `; ${formatCount(reader.skipped)} skipped to keep up` : ''}</span>`
  } else if (reader.error) {
    content = null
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
