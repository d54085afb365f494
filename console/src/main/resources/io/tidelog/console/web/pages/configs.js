import {
  api,
  Async,
  Badge,
  Button,
  Card,
  Checkbox,
  Dialog,
  Field,
  formatBytes,
  formatDuration,
  html,
  Notice,
  Page,
  SearchBox,
  Table,
  toast,
  url,
  useAction,
  useApi,
  useQuery,
  useSession,
  useState
} from '../kit/index.js'
import { onValue } from './lists.js'

/** @typedef {import('./types.js').Config} Config */

/** @type {Record<string, string>} */
const SOURCES = { topic: 'this topic', broker: 'this broker', cluster: 'cluster default', startup: 'startup setting', default: 'default' }

/** A change to one of these can make the broker delete records. */
const DELETES_RECORDS = [
  'cleanup.policy',
  'retention.ms',
  'retention.bytes',
  'delete.retention.ms',
  'min.compaction.lag.ms',
  'max.compaction.lag.ms'
]

/** The value in familiar units, or '' if that adds nothing. @param {string} name @param {string | null} value */
function inUnits(name, value) {
  if (value === '9223372036854775807' || (value === '-1' && name.includes('retention'))) return 'no limit'
  const number = /^\d+$/.test(value ?? '') ? Number(value) : 0
  if (name.endsWith('.ms') && number >= 1000) return formatDuration(number)
  return name.endsWith('.bytes') && number >= 1024 ? formatBytes(number) : ''
}

/** The factors of the units that people type, by the end of a config's name. @type {Record<string, Record<string, number>>} */
const UNITS = {
  ms: { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 },
  bytes: Object.fromEntries([...'kmgt'].flatMap((prefix, i) => ['', 'b', 'ib'].map((end) => [prefix + end, 1024 ** (i + 1)])))
}

/** What to write in place of a value with a unit, such as 7d. @param {string} name @param {string} value */
export function unitHint(name, value) {
  const kind = name.slice(name.lastIndexOf('.') + 1)
  const [, amount, unit = ''] = /^\s*(\d+(?:\.\d+)?)\s*([a-z]+)\s*$/.exec(value.toLowerCase()) ?? []
  const number = Math.round(Number(amount) * UNITS[kind]?.[unit])
  if (!Number.isSafeInteger(number)) return undefined
  return `${name} takes a number of ${kind === 'ms' ? 'milliseconds' : 'bytes'}: for ${value.trim()}, write ${number}.`
}

/** @param {{config: Config}} props */
function Value({ config }) {
  if (config.sensitive) return html`<${Badge}>hidden<//>`
  if (!config.value) return html`<span class="muted">${config.value === null ? 'not set' : 'empty'}</span>`
  const units = inUnits(config.name, config.value)
  return html`<span class="mono break">${config.value}</span> ${units && html`<span class="muted small nowrap">(${units})</span>`}`
}

/** @param {{result: ReturnType<typeof useApi>, onEdit?: (config: Config) => void}} props */
function ConfigTable({ result, onEdit }) {
  const [query, setQuery] = useQuery()
  const text = (query.q ?? '').toLowerCase()
  /** @param {Config} config */
  const isSet = (config) => config.source !== 'default'
  /** @param {Config} config */
  const isShown = (config) => config.name.includes(text) && (isSet(config) || query.set !== 'true')
  /** @type {import('../kit/index.js').Column<Config>[]} */
  const columns = [
    {
      title: 'Name',
      cell: (row) => html`<span class="mono">${row.name.split('.').map((word, i) => html`${i > 0 && '.'}<wbr />${word}`)}</span>`
    },
    { title: 'Value', cell: (row) => html`<${Value} config=${row} />` },
    {
      title: 'Source',
      wide: true,
      cell: (row) => (isSet(row) ? html`<${Badge} tone="info">${SOURCES[row.source]}<//>` : html`<span class="muted">default</span>`)
    }
  ]
  if (onEdit) {
    columns.push({
      title: 'Edit',
      numeric: true,
      cell: (row) => html`<${Button} small kind="quiet" icon="edit" label=${`Edit ${row.name}`} onClick=${() => onEdit(row)} />`
    })
  }
  return html`<div class="stack">
    <div class="toolbar">
      <${SearchBox} label="Filter configs" value=${query.q ?? ''} onChange=${(/** @type {string} */ q) => setQuery({ q })} />
      <${Checkbox} label="Hide defaults" checked=${query.set === 'true'}
        onChange=${(/** @type {boolean} */ on) => setQuery({ set: on ? 'true' : null })} />
    </div>
    <${Async} of=${result}>
      ${(/** @type {{configs: Config[]}} */ { configs }) => html`<${Card} flush>
        <${Table} label="Configs" columns=${columns} rowKey="name" empty="No config matches."
          rows=${configs.filter(isShown).sort((a, b) => Number(isSet(b)) - Number(isSet(a)))}
          detail=${(/** @type {Config} */ row) => html`<p class="config-doc">${row.documentation ?? 'No description.'}</p>`} />
      <//>`}
    <//>
  </div>`
}

export function BrokerConfigs() {
  const isLive = useSession().mode === 'broker'
  const subtitle = isLive ? 'The values in effect. Secrets are hidden.' : 'Only dynamic configs are stored in a data directory.'
  return html`<${Page} title="Broker configs" subtitle=${subtitle} crumbs=${[{ label: 'Overview', href: '/' }]}>
    <${ConfigTable} result=${useApi('/api/broker/configs')} />
  <//>`
}

/** @param {{topic: string}} props */
export function TopicConfigs({ topic }) {
  const { mode, writable } = useSession()
  const address = url('/api/topics/:topic/configs', { topic })
  const result = useApi(address)
  const [edited, setEdited] = useState(/** @type {Config | null} */ (null))
  const done = () => {
    setEdited(null)
    result.reload()
  }
  return html`${mode === 'directory' && html`<${Notice} tone="info">
      A data directory does not record the broker's startup settings, which may override the defaults shown here.
    <//>`}
    <${ConfigTable} result=${result} onEdit=${writable ? setEdited : undefined} />
    ${edited && html`<${EditDialog} address=${address} config=${edited} onClose=${() => setEdited(null)} onDone=${done} />`}`
}

/** @param {{address: string, config: Config, onClose: () => void, onDone: () => void}} props */
function EditDialog({ address, config, onClose, onDone }) {
  const [value, setValue] = useState(config.value ?? '')
  const [isRemoved, setRemoved] = useState(false)
  const [isConfirmed, setConfirmed] = useState(false)
  const mayDelete = DELETES_RECORDS.includes(config.name)
  const hint = isRemoved ? undefined : unitHint(config.name, value)
  const save = useAction(async () => {
    await api.patch(address, { configs: { [config.name]: isRemoved ? null : value } })
    toast(`Changed ${config.name}.`, 'good')
    onDone()
  })
  return html`<${Dialog} title=${config.name} submitLabel="Save" onSubmit=${save.run} onClose=${onClose} busy=${save.busy}
    error=${save.error} disabled=${Boolean(hint) || (mayDelete && !isConfirmed)}>
    <div class="stack">
      <p class="muted small config-doc">${config.documentation}</p>
      <${Field} label="Value" hint=${inUnits(config.name, value) || `Type: ${config.type}`} error=${hint}>
        <input class="mono" value=${value} disabled=${isRemoved} onInput=${onValue(setValue)} autofocus spellcheck=${false} />
      <//>
      ${config.source === 'topic' && html`<${Checkbox} label="Remove this value and use the broker's" checked=${isRemoved}
        onChange=${setRemoved} />`}
      ${mayDelete && html`<${Checkbox} label="I understand that this change can delete records" checked=${isConfirmed}
        onChange=${setConfirmed} />`}
    </div>
  <//>`
}
