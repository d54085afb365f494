import { api, Dialog, Field, html, Notice, plural, toast, url, useAction, useApi, useDebounced, useState, ZONE } from '../kit/index.js'
import { onValue } from './lists.js'

/** Deletes exactly the offsets of the plan that it shows. @param {import('./topic-dialogs.js').TopicDialogProps} props */
export function DeleteRecordsDialog({ topic, onClose, onDone }) {
  const [partition, setPartition] = useState('')
  const [by, setBy] = useState('all')
  const [limit, setLimit] = useState('')
  const [typed, setTyped] = useState('')
  const address = url('/api/topics/:topic/deletion', { topic: topic.name })
  const wanted = by === 'all' || limit.trim() ? url(address, { partition, ...(by !== 'all' && { [by]: limit.trim(), zone: ZONE }) }) : null
  const settled = useDebounced(wanted, 300)
  const { data: plan, error } = useApi(settled === wanted ? wanted : null)
  const hasRecords = Number(plan?.offsets) > 0
  const extent = plan && `${plural(plan.offsets, 'offset')} in ${plural(Object.keys(plan.before).length, 'partition')}`
  const remove = useAction(async () => {
    await api.post(address, plan)
    toast(`Deleted ${extent}.`, 'good')
    onDone()
  })
  const choose = (/** @type {string} */ next) => {
    setBy(next)
    setLimit('')
  }
  return html`<${Dialog} title="Delete records" submitLabel="Delete records" danger onSubmit=${remove.run} onClose=${onClose}
    busy=${remove.busy} error=${error ?? remove.error} disabled=${!hasRecords || typed !== topic.name}>
    <${Field} label="Records">
      <select value=${by} onChange=${onValue(choose)} autofocus>
        <option value="all">All records</option>
        <option value="time">Before a time</option>
        <option value="offset">Before an offset</option>
      </select>
    <//>
    ${by !== 'all' && html`<${Field} label=${by === 'time' ? `Time (${ZONE})` : 'Offset'}
      hint=${by === 'time' ? 'The first record at or after this time stays, with all that follow it.' : 'The record at this offset stays.'}>
      <input class="mono" placeholder=${by === 'time' ? '2024-05-31 12:00' : ''} value=${limit} onInput=${onValue(setLimit)} />
    <//>`}
    <${Field} label="Partition">
      <input type="number" min="0" max=${topic.partitions - 1} placeholder="All" value=${partition} onInput=${onValue(setPartition)} />
    <//>
    <${Field} label="Type the topic's name to confirm">
      <input value=${typed} onInput=${onValue(setTyped)} autocomplete="off" spellcheck=${false} />
    <//>
    ${plan && html`<${Notice} tone=${hasRecords ? 'warn' : 'info'}>
      ${hasRecords ? html`This deletes ${extent} of <strong class="break">${topic.name}</strong>. It cannot be undone.` : 'There is nothing to delete.'}
    <//>`}
  <//>`
}
