import {
  api,
  Badge,
  Button,
  Dialog,
  Field,
  formatCount,
  html,
  navigate,
  Notice,
  plural,
  Table,
  toast,
  useAction,
  useLayoutEffect,
  useRef,
  useState
} from '../kit/index.js'
import { groupName } from './groups.js'
import { groupApi } from './links.js'
import { formatOffset, onValue, toLocalInput } from './lists.js'

/**
 * @typedef {import('./types.js').Long} Long
 * @typedef {import('./group.js').GroupDetail} GroupDetail
 * @typedef {{topic: string, partition: number, committedOffset: Long | null, offset: Long, lag: Long, clamped: boolean}} Planned
 */

/** @type {import('../kit/index.js').Column<Planned>[]} */
const PLAN_COLUMNS = [
  { title: 'Partition', cell: (row) => html`<span class="break">${row.topic}-${row.partition}</span>` },
  { title: 'Committed', numeric: true, cell: (row) => formatOffset(row.committedOffset) },
  {
    title: 'New offset',
    numeric: true,
    cell: (row) => html`${row.clamped && html`<${Badge} tone="warn">clamped to the log<//>`} <strong>${String(row.offset)}</strong>`
  },
  { title: 'New lag', numeric: true, wide: true, cell: (row) => formatCount(row.lag) }
]

/**
 * Shows the plan first, and then commits exactly its offsets.
 * @param {{group: GroupDetail, onClose: () => void, onDone: () => void}} props
 */
export function ResetDialog({ group, onClose, onDone }) {
  const [to, setTo] = useState('beginning')
  const [number, setNumber] = useState('')
  const [time, setTime] = useState(() => toLocalInput(Date.now() - 3_600_000))
  const [topic, setTopic] = useState('')
  const [partitions, setPartitions] = useState('')
  const [plan, setPlan] = useState(/** @type {Planned[] | null} */ (null))
  const back = useRef(/** @type {HTMLElement | null} */ (null))
  // A second Enter must not commit a plan that nobody has read.
  useLayoutEffect(() => back.current?.querySelector('button')?.focus(), [plan])
  const hasNumber = to === 'offset' || to === 'shift'
  const step = useAction(async () => {
    if (plan) {
      const offsets = plan.map((row) => ({ topic: row.topic, partition: row.partition, offset: row.offset }))
      await api.put(groupApi('/api/group/offsets', group.id), { offsets })
      toast(`Committed ${plural(plan.length, 'offset')}.`, 'good')
      onDone()
      onClose()
    } else {
      const planned = await api.query(groupApi('/api/group/plan', group.id), {
        to,
        value: hasNumber ? number.trim() : to === 'time' ? new Date(time).getTime() : null,
        topic: topic || null,
        partitions: topic && partitions.trim() ? partitions.split(',').map((index) => index.trim()) : null
      })
      setPlan(planned.offsets)
    }
  })
  const form = html`<div class="stack">
    <${Field} label="Reset to">
      <select value=${to} onChange=${onValue(setTo)} autofocus>
        <option value="beginning">The beginning</option>
        <option value="end">The end</option>
        <option value="time">A time</option>
        <option value="offset">An offset</option>
        <option value="shift">The committed offset plus a number</option>
      </select>
    <//>
    ${
      hasNumber &&
      html`<${Field} label=${to === 'offset' ? 'Offset' : 'Number'} hint=${to === 'shift' ? 'A negative number goes back.' : undefined}>
      <input required pattern=${to === 'shift' ? ' *-?[0-9]+ *' : ' *[0-9]+ *'}
        title=${to === 'shift' ? 'A whole number' : 'A whole number, 0 or more'} value=${number} onInput=${onValue(setNumber)} />
    <//>`
    }
    ${to === 'time' && html`<${Field} label="Local time">
      <input type="datetime-local" step="1" required value=${time} onInput=${onValue(setTime)} />
    <//>`}
    <${Field} label="Topic">
      <select value=${topic} onChange=${onValue(setTopic)}>
        <option value="">All topics of the group</option>
        ${group.topics.map((one) => html`<option value=${one.topic}>${one.topic}</option>`)}
      </select>
    <//>
    ${topic && html`<${Field} label="Partitions" hint="For example 0,2.">
      <input placeholder="All" pattern=" *([0-9]+( *, *[0-9]+)*)? *" title="Numbers, with commas between them"
        value=${partitions} onInput=${onValue(setPartitions)} />
    <//>`}
  </div>`
  return html`<${Dialog} title="Reset offsets" wide=${plan !== null} submitLabel=${plan ? 'Commit these offsets' : 'Show the plan'}
    danger=${plan !== null}
    onSubmit=${step.run} onClose=${onClose} busy=${step.busy} error=${step.error}>
    ${
      plan
        ? html`<div class="stack">
          <${Notice} tone="warn">
            Nothing has changed yet. After the commit, the group skips or repeats the records between the two offsets.
          <//>
          ${to === 'shift' && !topic && group.uncommittedPartitions > 0 && html`<${Notice} tone="warn">
            The plan leaves out ${plural(group.uncommittedPartitions, 'partition')} with no committed offset to add the number to.
          <//>`}
          <${Table} label="Plan" rows=${plan} rowKey=${(/** @type {Planned} */ row) => `${row.topic}:${row.partition}`}
            columns=${PLAN_COLUMNS} pageSize=${10} />
          <div ref=${back}><${Button} small icon="left" onClick=${() => setPlan(null)}>Change the plan<//></div>
        </div>`
        : form
    }
  <//>`
}

/** @param {{group: GroupDetail, onClose: () => void}} props */
export function DeleteGroupDialog({ group, onClose }) {
  const remove = useAction(async () => {
    await api.delete(groupApi('/api/group', group.id))
    toast(`Deleted group ${groupName(group.id)}.`, 'good')
    navigate('/groups')
  })
  return html`<${Dialog} title="Delete the group" submitLabel="Delete group" danger onSubmit=${remove.run} onClose=${onClose}
    busy=${remove.busy} error=${remove.error}>
    <p>This deletes <strong class="break">${groupName(group.id)}</strong> and its committed offsets.${' '}
      Its consumers will start where their auto.offset.reset says.</p>
  <//>`
}
