import { api, Button, Dialog, Field, html, toast, url, useAction, useApi, useDebounced, useState } from '../kit/index.js'
import { onValue } from './lists.js'
import { numberOptions, SCHEMA_TYPES } from './payload.js'
import { draftOf, fieldsOf, inFormat, isUnedited, messageOf } from './record-draft.js'

/**
 * @typedef {import('./record-draft.js').Draft} Draft
 * @typedef {import('./record-draft.js').HeaderDraft} HeaderDraft
 * @typedef {{type?: keyof typeof SCHEMA_TYPES, id?: number, messages?: string[], error?: string}} Schema
 */

/** @type {Draft} */
const EMPTY = { format: '', text: '' }

/**
 * Produces a new record, or with `record` a copy of a whole stored one.
 * @param {import('./topic-dialogs.js').TopicDialogProps & {record?: import('./types.js').StoredRecord}} props
 */
export function ProduceDialog({ topic, record, onClose, onDone }) {
  const [target, setTarget] = useState(topic.name)
  const [typedPartition, setPartition] = useState(/** @type {string | null} */ (null))
  const [key, setKey] = useState(() => (record ? draftOf(record.key) : EMPTY))
  const [value, setValue] = useState(() => (record ? draftOf(record.value) : EMPTY))
  const [headers, setHeaders] = useState(() => record?.headers.map((header) => ({ name: header.key, value: draftOf(header.value) })) ?? [])
  const settledTarget = useDebounced(target.trim(), 500)
  const schemas = useApi(settledTarget && url('/api/topics/:topic/schemas', { topic: settledTarget }))
  /** @param {'key' | 'value'} part @returns {Schema | undefined} */
  const schemaOf = (part) => (schemas.error ? { error: schemas.error.message.replace(/\.$/, '') } : (schemas.data?.[part] ?? undefined))
  /** @param {'key' | 'value'} part @param {Draft} draft @returns {Draft} */
  const withFormat = (part, draft) => ({ ...draft, format: draft.format || (schemaOf(part)?.type ? 'schema' : 'text') })
  const isSameTopic = target.trim() === topic.name
  // The first producer may have had another partitioner, and the records of a key must stay in one partition.
  const partition = typedPartition ?? (record && isSameTopic && isUnedited(key) ? String(record.partition) : '')
  const produce = useAction(async () => {
    const written = await api.post(url('/api/topics/:topic/records', { topic: target.trim() }), {
      partition: partition === '' ? null : Number(partition),
      ...fieldsOf('key', withFormat('key', key), schemaOf('key')?.messages),
      ...fieldsOf('value', withFormat('value', value), schemaOf('value')?.messages),
      headers: headers.map((header) => ({ key: header.name, ...fieldsOf('value', header.value) }))
    })
    const place = `Produced to partition ${written.partition}${isSameTopic ? '' : ` of ${target.trim()}`} at offset ${written.offset}.`
    toast([place, ...(written.warnings ?? [])].join(' '), written.warnings ? 'warn' : 'good')
    onDone()
  })
  return html`<${Dialog} title=${record ? 'Resend a record' : 'Produce a record'} submitLabel="Send" wide onSubmit=${produce.run}
    onClose=${onClose} busy=${produce.busy} disabled=${schemas.loading || !target.trim()} error=${produce.error}>
    <div class="produce-form">
      <${PartFields} label="Key" draft=${withFormat('key', key)} schema=${schemaOf('key')}
        onChange=${(/** @type {Partial<Draft>} */ changes) => setKey({ ...key, ...changes })} />
      <${PartFields} label="Value" draft=${withFormat('value', value)} schema=${schemaOf('value')}
        onChange=${(/** @type {Partial<Draft>} */ changes) => setValue({ ...value, ...changes })} />
      <${Field} label="Topic">
        <input class="mono" readonly=${!record} value=${target} onInput=${onValue(setTarget)} spellcheck=${false} autocapitalize="off" />
      <//>
      <${Field} label="Partition">
        <input type="number" min="0" max=${isSameTopic ? topic.partitions - 1 : undefined} placeholder="By key" value=${partition}
          onInput=${onValue(setPartition)} />
      <//>
    </div>
    <${HeaderFields} headers=${headers} onChange=${setHeaders} />
  <//>`
}

/** @param {{label: 'Key' | 'Value', draft: Draft, schema?: Schema, onChange: (changes: Partial<Draft>) => void}} props */
function PartFields({ label, draft, schema, onChange }) {
  const isKey = label === 'Key'
  const own = draft.stored?.decoded
  return html`<${Field} label=${label} hint=${hintOf(isKey, draft, schema)} error=${draft.problem}>
      <${DraftInput} draft=${draft} onChange=${onChange} rows=${isKey ? 1 : 7} autofocus=${isKey}
        placeholder=${isKey && !(draft.stored && isUnedited(draft)) ? 'null' : undefined} />
    <//>
    <div class="stack">
      <${Field} label=${`${label} format`}>
        <select value=${draft.format} onChange=${onValue((format) => onChange(inFormat(draft, format)))}>
          ${own?.type && own.id !== undefined && html`<option value="own">${SCHEMA_TYPES[own.type]}, id ${own.id}</option>`}
          ${(schema?.type || draft.format === 'schema') && html`<option value="schema">Topic's schema</option>`}
          ${plainOptions()}<option value="null">${isKey ? 'Null' : 'Tombstone'}</option>
        </select>
      <//>
      ${draft.format === 'schema' && schema?.messages && html`<${Field} label=${`${label} message`}>
        <select value=${messageOf(draft, schema.messages)} onChange=${onValue((message) => onChange({ message }))}>
          ${schema.messages.map((name) => html`<option value=${name}>${name}</option>`)}
        </select>
      <//>`}
    </div>`
}

const plainOptions = () =>
  html`<option value="text">Text</option><option value="hex">Hex</option><option value="base64">Base64</option>${numberOptions()}`

/** @param {boolean} isKey @param {Draft} draft @param {Schema} [schema] */
function hintOf(isKey, draft, schema) {
  const { format } = draft
  if (format === 'null') return isKey ? undefined : 'In a compacted topic, a tombstone deletes the earlier records of its key.'
  if (format === 'text' && schema?.type) return 'The topic has a schema, so its consumers may fail on text.'
  if (isUnedited(draft)) return 'Unchanged: the stored bytes are sent.'
  if (format === 'own') return 'JSON, which is encoded with the schema of the stored record.'
  if (format === 'schema' && schema?.type) {
    return `JSON, which is encoded as ${SCHEMA_TYPES[schema.type]} ${schema.id ? `with schema id ${schema.id}` : 'without a schema id'}.`
  }
  if (format === 'text' && draft.start?.text.includes('\r')) return 'The browser has replaced each CR and CRLF with LF.'
  return schema?.error && !isKey ? `The topic's schema is unknown: ${schema.error}.` : undefined
}

/**
 * An input would drop the line breaks of a stored text. Other properties go to the element.
 * @param {{draft: Draft, rows: number, onChange: (changes: Partial<Draft>) => void}} props
 */
function DraftInput({ draft, rows, onChange, ...rest }) {
  const isNull = draft.format === 'null'
  const shared = { class: 'mono', disabled: isNull, value: isNull ? '' : draft.text, spellcheck: false, ...rest }
  const onInput = onValue((text) => onChange({ text, problem: undefined }))
  return rows > 1 || /[\r\n]/.test(`${draft.stored?.text}${draft.text}`)
    ? html`<textarea rows=${Math.max(2, rows)} ...${shared} onInput=${onInput}></textarea>`
    : html`<input ...${shared} onInput=${onInput} />`
}

/** @param {{headers: HeaderDraft[], onChange: (headers: HeaderDraft[]) => void}} props */
function HeaderFields({ headers, onChange }) {
  /** @param {HeaderDraft} header @param {number} index */
  const row = (header, index) => {
    const label = `header ${index + 1}`
    /** @param {Partial<HeaderDraft>} changes */
    const edit = (changes) => onChange(headers.map((other) => (other === header ? { ...header, ...changes } : other)))
    /** @param {Partial<Draft>} changes */
    const editValue = (changes) => edit({ value: { ...header.value, ...changes } })
    return html`<div class="produce-header">
      <input class="mono" aria-label=${`Name of ${label}`} placeholder="Name" required=${header.value.stored === undefined}
        value=${header.name} onInput=${onValue((name) => edit({ name }))} spellcheck=${false} />
      <${DraftInput} aria-label=${`Value of ${label}`} draft=${header.value} rows=${1} onChange=${editValue} />
      <select aria-label=${`Format of ${label}`} value=${header.value.format}
        onChange=${onValue((format) => editValue(inFormat(header.value, format)))}>
        ${plainOptions()}<option value="null">Null</option>
      </select>
      <${Button} kind="quiet" icon="close" label=${`Remove ${label}`} onClick=${() => onChange(headers.filter((other) => other !== header))} />
    </div>
    ${header.value.problem && html`<span class="field-error" role="alert">${header.value.problem}</span>`}`
  }
  return html`<div class="produce-headers" role="group" aria-label="Headers">
    ${headers.length > 0 && html`<span class="field-label">Headers</span>`}
    ${headers.map(row)}
    <div><${Button} small icon="plus" onClick=${() => onChange([...headers, { name: '', value: { format: 'text', text: '' } }])}>Add header<//></div>
  </div>`
}
