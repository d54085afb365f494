import { Button, Card, Checkbox, Field, Segmented, html } from '../kit/index.js'
import { CODECS, record } from './draft.js'

/** @typedef {import('./draft.js').Draft} Draft */
/** @typedef {import('./draft.js').DraftRecord} DraftRecord */

/**
 * @template T
 * @param {T[]} list
 * @param {number} index
 * @param {T | null} item null removes the entry
 */
const replaced = (list, index, item) => list.flatMap((old, i) => (i !== index ? [old] : item ? [item] : []))

/** @param {(text: string) => void} onChange */
const typed = (onChange) => (/** @type {Event} */ event) =>
  onChange(/** @type {HTMLInputElement} */ (event.currentTarget).value)

/**
 * A text that can also be null.
 * @param {{ title: string, label: string, nullLabel: string, value: string | null, onChange: (text: string | null) => void }} props
 */
function Nullable({ title, label, nullLabel, value, onChange }) {
  return html`<div class="nullable" data-title=${title}>
    <textarea
      class="mono"
      rows="1"
      spellcheck=${false}
      aria-label=${label}
      placeholder=${value === null ? 'null' : 'empty'}
      value=${value ?? ''}
      onInput=${typed(onChange)}
    />
    <button
      type="button"
      aria-label=${nullLabel}
      title=${nullLabel}
      aria-pressed=${value === null}
      onClick=${() => onChange(value === null ? '' : null)}
    >
      null
    </button>
  </div>`
}

/**
 * @param {{ index: number, value: DraftRecord, isOnly: boolean, onChange: (to: DraftRecord | null) => void }} props
 */
function RecordRow({ index, value, isOnly, onChange }) {
  const name = `record ${index}`
  /** @param {Partial<DraftRecord>} changes */
  const change = (changes) => onChange({ ...value, ...changes })
  return html`<div class="draft-record" role="group" aria-label=${name}>
    <div class="draft-row">
      <span class="draft-index muted num">${index}</span>
      <${Nullable}
        title="Key"
        label=${`Key of ${name}`}
        nullLabel=${`Null key in ${name}`}
        value=${value.key}
        onChange=${(/** @type {string | null} */ key) => change({ key })}
      />
      <${Nullable}
        title="Value"
        label=${`Value of ${name}`}
        nullLabel=${`Null value (tombstone) in ${name}`}
        value=${value.value}
        onChange=${(/** @type {string | null} */ text) => change({ value: text })}
      />
      <div data-title="Timestamp (ms)">
        <input
          class="mono"
          inputmode="numeric"
          aria-label=${`Timestamp of ${name}, in milliseconds`}
          value=${value.timestamp}
          onInput=${typed((timestamp) => change({ timestamp }))}
        />
      </div>
      <div class="draft-actions">
        <${Button}
          small
          kind="quiet"
          icon="plus"
          onClick=${() => change({ headers: [...value.headers, { key: 'trace', value: 'a1' }] })}
          >Header<//
        >
        <${Button}
          small
          kind="quiet"
          icon="trash"
          label=${`Remove ${name}`}
          disabled=${isOnly}
          onClick=${() => onChange(null)}
        />
      </div>
    </div>
    ${value.headers.map((header, i) => {
      /** @param {import('./draft.js').DraftHeader | null} to */
      const set = (to) => change({ headers: replaced(value.headers, i, to) })
      return html`<div class="draft-row draft-header">
        <span class="draft-index muted" aria-hidden="true">↳</span>
        <div data-title="Header key">
          <input
            class="mono"
            aria-label=${`Key of header ${i} of ${name}`}
            value=${header.key}
            onInput=${typed((key) => set({ ...header, key }))}
          />
        </div>
        <${Nullable}
          title="Header value"
          label=${`Value of header ${i} of ${name}`}
          nullLabel=${`Null value in header ${i} of ${name}`}
          value=${header.value}
          onChange=${(/** @type {string | null} */ text) => set({ ...header, value: text })}
        />
        <span class="muted small">header ${i}</span>
        <div class="draft-actions">
          <${Button} small kind="quiet" icon="close" label=${`Remove header ${i} of ${name}`} onClick=${() => set(null)} />
        </div>
      </div>`
    })}
  </div>`
}

/**
 * The form for the records and the settings of a batch.
 * @param {{ draft: Draft, onChange: (to: Draft) => void }} props
 */
export function Editor({ draft, onChange }) {
  const { records } = draft
  /** @param {Partial<Draft>} changes */
  const change = (changes) => onChange({ ...draft, ...changes })
  const add = () => {
    const last = records.at(-1)?.timestamp ?? ''
    const next = record(`user-${42 + records.length}`, 'hello again')
    const timestamp = /^\d{1,18}$/.test(last) ? String(BigInt(last) + 250n) : next.timestamp
    change({ records: [...records, { ...next, timestamp }] })
  }
  const hasProducer = draft.producerId !== '' || draft.producerEpoch !== '' || draft.baseSequence !== ''
  /** @param {string} label @param {'producerId' | 'producerEpoch' | 'baseSequence'} name */
  const number = (label, name) =>
    html`<${Field} label=${label}>
      <input class="mono" inputmode="numeric" value=${draft[name]} onInput=${typed((text) => change({ [name]: text }))} />
    <//>`
  return html`<${Card}>
    <div class="draft">
      <div class="draft-row draft-titles muted small" aria-hidden="true">
        <span /><span>Key</span><span>Value</span><span>Timestamp (ms)</span>
      </div>
      ${records.map(
        (value, i) =>
          html`<${RecordRow}
            index=${i}
            value=${value}
            isOnly=${records.length === 1}
            onChange=${(/** @type {DraftRecord | null} */ to) => change({ records: replaced(records, i, to) })}
          />`,
      )}
      <div class="row draft-settings">
        <${Button} small icon="plus" onClick=${add}>Add record<//>
        <span class="grow" />
        <${Checkbox}
          label="Producer id"
          checked=${hasProducer}
          onChange=${(/** @type {boolean} */ on) =>
            change({
              producerId: on ? '4711' : '',
              producerEpoch: on ? '0' : '',
              baseSequence: on ? '0' : '',
              transactional: on && draft.transactional,
            })}
        />
        <${Checkbox}
          label="Transactional"
          checked=${draft.transactional}
          onChange=${(/** @type {boolean} */ on) =>
            change(
              on && !hasProducer
                ? { transactional: true, producerId: '4711', producerEpoch: '0', baseSequence: '0' }
                : { transactional: on },
            )}
        />
        <${Segmented}
          label="Codec"
          options=${CODECS.map((codec) => ({ value: codec, label: codec }))}
          value=${draft.codec}
          onChange=${(/** @type {string} */ codec) => change({ codec })}
        />
      </div>
      ${hasProducer &&
      html`<div class="toolbar">
        ${number('producerId', 'producerId')} ${number('producerEpoch', 'producerEpoch')}
        ${number('baseSequence', 'baseSequence')}
      </div>`}
    </div>
  <//>`
}
