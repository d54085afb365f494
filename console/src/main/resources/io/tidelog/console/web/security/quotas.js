import {
  api, Async, Button, Card, Checkbox, Field, formatRate, html, Page, SearchBox, Segmented, Table, toast, url, useApi, useState
} from '../kit/index.js'
import { onValue, Pager, useList, usePolling } from '../pages/lists.js'
import { ChangeDialog, useChanges } from './shared.js'

/**
 * @typedef {Record<string, string | null>} Entity the names by type; null is the default
 * @typedef {{entity: Entity, quotas: Record<string, number>}} Entry
 * @typedef {{onClose: () => void, onDone: () => void}} Closing
 */

/** @type {Record<string, string>} */
const TYPES = { user: 'User', 'client-id': 'Client id', ip: 'IP address' }

const SCOPES = [
  { value: 'user', label: 'User' },
  { value: 'client-id', label: 'Client id' },
  { value: 'user client-id', label: 'Both' },
  { value: 'ip', label: 'IP address' }
]

const OF_CLIENTS = {
  producer_byte_rate: 'Produced bytes per second',
  consumer_byte_rate: 'Fetched bytes per second',
  request_percentage: "Percent of one thread's time",
  controller_mutation_rate: 'Created or deleted partitions per second'
}

const OF_ADDRESSES = { connection_creation_rate: 'New connections per second' }

/** @param {string} name @param {number} value */
const formatQuota = (name, value) =>
  name.endsWith('byte_rate') ? formatRate(value, 'B') : name.endsWith('percentage') ? `${value}%` : `${value}/s`

/** @param {Entity} entity */
const typesOf = (entity) => Object.keys(TYPES).filter((type) => type in entity)

/** @param {Entity} entity */
const describe = (entity) => typesOf(entity).map((type) => `${type} ${entity[type] ?? '<default>'}`).join(' and ')

/** @type {import('../kit/index.js').Column<Entry>[]} */
const COLUMNS = [
  {
    title: 'Applies to',
    cell: ({ entity }) =>
      typesOf(entity).map((type) => html`<div class="break"><span class="muted">${type}</span> ${entity[type] ?? html`<em>default</em>`}</div>`)
  },
  {
    title: 'Quotas',
    cell: ({ quotas }) =>
      Object.entries(quotas).map(
        ([name, value]) => html`<div><span class="mono muted break">${name}</span> <span class="nowrap" title=${value}>${formatQuota(name, value)}</span></div>`
      )
  }
]

export function Quotas() {
  const list = useList('')
  const quotas = useApi(url('/api/quotas', { page: list.page, q: list.text }), usePolling(10_000))
  const { mayChange, whyNot } = useChanges(quotas.data, 'AlterConfigs')
  const [open, setOpen] = useState(/** @type {{dialog: Function, entry?: Entry} | null} */ (null))
  const done = () => {
    setOpen(null)
    quotas.reload()
  }
  /** @type {import('../kit/index.js').Column<Entry>} */
  const change = {
    title: 'Change',
    numeric: true,
    cell: (entry) => html`
      <${Button} kind="quiet" small icon="edit" label=${`Edit the quotas of ${describe(entry.entity)}`}
        onClick=${() => setOpen({ dialog: SetDialog, entry })} />
      <${Button} kind="quiet" small icon="trash" label=${`Delete the quotas of ${describe(entry.entity)}`}
        onClick=${() => setOpen({ dialog: DeleteDialog, entry })} />`
  }
  const actions = mayChange && html`<${Button} kind="primary" icon="plus" onClick=${() => setOpen({ dialog: SetDialog })}>Set quotas<//>`
  const subtitle = `Each broker applies a quota on its own. A default applies to each client that has no quota of its own. ${whyNot}`
  return html`<${Page} title="Quotas" subtitle=${subtitle} actions=${actions}>
    <${Async} of=${quotas}>
      ${(/** @type {{entries: Entry[], total: number}} */ data) => html`<div class="stack">
        <${SearchBox} label="Filter quotas" value=${list.query.q ?? ''} onChange=${(/** @type {string} */ q) => list.filter({ q })} />
        <${Card} flush>
          <${Table} label="Quotas" rows=${data.entries} columns=${[...COLUMNS, mayChange && change]}
            empty=${list.text ? 'No quota matches.' : 'No quota is set.'} />
          <${Pager} list=${list} total=${data.total} />
        <//>
      </div>`}
    <//>
    ${open && html`<${open.dialog} entry=${open.entry} onClose=${() => setOpen(null)} onDone=${done} />`}
  <//>`
}

/** Edits an entry, or without one sets quotas of any entity. @param {Closing & {entry?: Entry}} props */
function SetDialog({ entry, ...closing }) {
  const [scope, setScope] = useState('user')
  const [names, setNames] = useState(/** @type {Entity} */ ({ user: '', 'client-id': '', ip: '' }))
  const [values, setValues] = useState(Object.fromEntries(Object.entries(entry?.quotas ?? {}).map(([name, value]) => [name, String(value)])))
  const entity = entry?.entity ?? Object.fromEntries(scope.split(' ').map((type) => [type, names[type]?.trim() ?? null]))
  const fields = Object.entries('ip' in entity ? OF_ADDRESSES : OF_CLIENTS)
  // Only what differs is sent, so that an empty field never deletes a quota that the dialog did not show.
  const changes = fields
    .map(([name]) => /** @type {const} */ ([name, values[name] ? Number(values[name]) : null]))
    .filter(([name, value]) => value !== (entry?.quotas[name] ?? null))
  const send = async () => {
    await api.patch('/api/quotas', { entity, quotas: Object.fromEntries(changes) })
    toast(`Set the quotas of ${describe(entity)}.`)
  }
  return html`<${ChangeDialog} ...${closing} title=${entry ? `Quotas of ${describe(entity)}` : 'Set quotas'} submitLabel="Set" send=${send}
    disabled=${changes.length === 0 || Object.values(entity).includes('')}>
    ${!entry && html`<${Segmented} label="Applies to" options=${SCOPES} value=${scope} onChange=${setScope} />`}
    ${!entry &&
    typesOf(entity).map(
      (type) => html`<div class="toolbar" key=${type}>
        <${Field} label=${TYPES[type]} class="grow">
          <input value=${names[type] ?? ''} disabled=${names[type] === null} autofocus autocomplete="off" spellcheck=${false}
            onInput=${onValue((text) => setNames({ ...names, [type]: text }))} />
        <//>
        <${Checkbox} label=${`Default ${type}`} checked=${names[type] === null}
          onChange=${(/** @type {boolean} */ on) => setNames({ ...names, [type]: on ? null : '' })} />
      </div>`
    )}
    ${fields.map(
      ([name, meaning]) => html`<${Field} key=${name} label=${name}
        hint=${Number(values[name]) > 0 ? `${meaning}: ${formatQuota(name, Number(values[name]))}` : `${meaning}.`}>
        <input type="number" min="0" step="any" placeholder=${entry ? 'Not set' : 'Unchanged'} value=${values[name] ?? ''}
          onInput=${onValue((text) => setValues({ ...values, [name]: text }))} />
      <//>`
    )}
  <//>`
}

/** @param {Closing & {entry: Entry}} props */
function DeleteDialog({ entry, ...closing }) {
  const send = async () => {
    const quotas = Object.fromEntries(Object.keys(entry.quotas).map((name) => [name, null]))
    await api.patch('/api/quotas', { entity: entry.entity, quotas })
    toast(`Deleted the quotas of ${describe(entry.entity)}.`)
  }
  return html`<${ChangeDialog} ...${closing} title="Delete the quotas" submitLabel="Delete quotas" danger send=${send}>
    <${Card} flush><${Table} label="Quotas to delete" rows=${[entry]} columns=${COLUMNS} /><//>
    <p>These clients then get the next quota that matches them, or no limit.</p>
  <//>`
}
