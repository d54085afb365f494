import { api, Dialog, Field, formatBytes, html, navigate, Notice, plural, toast, url, useAction, useState } from '../kit/index.js'
import { unitHint } from './configs.js'
import { topicUrl } from './links.js'
import { onValue } from './lists.js'

/** @typedef {{topic: import('./types.js').TopicRow, onClose: () => void, onDone: () => void}} TopicDialogProps */

/**
 * Splits each line that is not empty at its first `=`.
 * @param {string} text
 * @returns {[string, string][]}
 */
function parsePairs(text) {
  return text
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => {
      const at = line.indexOf('=')
      if (at < 0) throw new Error(`Expected name=value, but found "${line}".`)
      const [name, value] = [line.slice(0, at).trim(), line.slice(at + 1).trim()]
      const hint = unitHint(name, value)
      if (hint) throw new Error(hint)
      return [name, value]
    })
}

/** @param {{onClose: () => void}} props */
export function CreateTopicDialog({ onClose }) {
  const [name, setName] = useState('')
  const [partitions, setPartitions] = useState('')
  const [policy, setPolicy] = useState('')
  const [configs, setConfigs] = useState('')
  const create = useAction(async () => {
    const topic = name.trim()
    await api.post('/api/topics', {
      name: topic,
      partitions: partitions === '' ? null : Number(partitions),
      configs: { ...(policy ? { 'cleanup.policy': policy } : {}), ...Object.fromEntries(parsePairs(configs)) }
    })
    toast(`Created topic ${topic}.`, 'good')
    navigate(topicUrl(topic))
  })
  return html`<${Dialog} title="Create a topic" submitLabel="Create" onSubmit=${create.run} onClose=${onClose} busy=${create.busy}
    error=${create.error} disabled=${name.trim() === ''}>
    <div class="stack">
      <${Field} label="Name" hint="Letters, digits, dots, underscores and hyphens.">
        <input value=${name} onInput=${onValue(setName)} maxlength="249" autofocus spellcheck=${false} />
      <//>
      <${Field} label="Partitions" hint="They can be added later, but never removed.">
        <input type="number" min="1" placeholder="The broker's default" value=${partitions} onInput=${onValue(setPartitions)} />
      <//>
      <${Field} label="Cleanup policy">
        <select value=${policy} onChange=${onValue(setPolicy)}>
          <option value="">The broker's default</option>
          <option value="delete">delete: remove old records</option>
          <option value="compact">compact: keep the last record of each key</option>
          <option value="compact,delete">compact and delete</option>
        </select>
      <//>
      <${Field} label="Other configs" hint="One name=value on each line.">
        <textarea class="mono" rows="3" placeholder="retention.ms=86400000" value=${configs} onInput=${onValue(setConfigs)}
          spellcheck=${false}></textarea>
      <//>
    </div>
  <//>`
}

/** @param {TopicDialogProps} props */
export function AddPartitionsDialog({ topic, onClose, onDone }) {
  const [count, setCount] = useState(String(topic.partitions + 1))
  const add = useAction(async () => {
    await api.post(url('/api/topics/:topic/partitions', { topic: topic.name }), { count: Number(count) })
    toast(`${topic.name} now has ${count} partitions.`, 'good')
    onDone()
  })
  return html`<${Dialog} title="Add partitions" submitLabel="Add" onSubmit=${add.run} onClose=${onClose} busy=${add.busy} error=${add.error}
    disabled=${!(Number(count) > topic.partitions)}>
    <div class="stack">
      <${Field} label="New total" hint=${`The topic has ${plural(topic.partitions, 'partition')}.`}>
        <input type="number" min=${topic.partitions + 1} value=${count} onInput=${onValue(setCount)} autofocus />
      <//>
      <${Notice} tone="warn">
        This cannot be undone. A key may go to another partition than before, so its records may be consumed out of order.
      <//>
    </div>
  <//>`
}

/** @param {TopicDialogProps} props */
export function DeleteTopicDialog({ topic, onClose }) {
  const [typed, setTyped] = useState('')
  const remove = useAction(async () => {
    await api.delete(url('/api/topics/:topic', { topic: topic.name }))
    toast(`Deleted topic ${topic.name}.`, 'good')
    navigate('/topics')
  })
  return html`<${Dialog} title="Delete the topic" submitLabel="Delete topic" danger onSubmit=${remove.run} onClose=${onClose}
    busy=${remove.busy} error=${remove.error} disabled=${typed !== topic.name}>
    <div class="stack">
      <p>This deletes <strong class="break">${topic.name}</strong> with ${plural(topic.partitions, 'partition')} and${' '}
        ${topic.unknownPartitions > 0 ? 'an unknown amount' : formatBytes(topic.sizeBytes)} of records. It cannot be undone.</p>
      <${Field} label="Type the topic's name to confirm">
        <input value=${typed} onInput=${onValue(setTyped)} autofocus autocomplete="off" spellcheck=${false} />
      <//>
    </div>
  <//>`
}
