import { api, Dialog, Field, html, toast, url, useAction, useState } from '../kit/index.js'
import { onValue } from './lists.js'
import { parsePairs } from './topic-dialogs.js'

/** @param {import('./topic-dialogs.js').TopicDialogProps} props */
export function ProduceDialog({ topic, onClose, onDone }) {
  const [partition, setPartition] = useState('')
  const [key, setKey] = useState('')
  const [keyEncoding, setKeyEncoding] = useState('text')
  const [value, setValue] = useState('')
  const [valueEncoding, setValueEncoding] = useState('text')
  const [headers, setHeaders] = useState('')
  const isTombstone = valueEncoding === 'null'
  const produce = useAction(async () => {
    const written = await api.post(url('/api/topics/:topic/records', { topic: topic.name }), {
      partition: partition === '' ? null : Number(partition),
      ...(key === '' ? {} : { key, keyEncoding }),
      ...(isTombstone ? {} : { value, valueEncoding }),
      headers: parsePairs(headers).map(([name, text]) => ({ key: name, value: text }))
    })
    toast(`Produced to partition ${written.partition} at offset ${written.offset}.`, 'good')
    onDone()
  })
  const encodings = html`<option value="text">Text</option><option value="hex">Hex</option><option value="base64">Base64</option>`
  return html`<${Dialog} title="Produce a record" submitLabel="Send" wide onSubmit=${produce.run} onClose=${onClose} busy=${produce.busy}
    error=${produce.error}>
    <div class="produce-form">
      <${Field} label="Key">
        <input class="mono" placeholder="null" value=${key} onInput=${onValue(setKey)} autofocus spellcheck=${false} />
      <//>
      <${Field} label="Key format"><select value=${keyEncoding} onChange=${onValue(setKeyEncoding)}>${encodings}</select><//>
      <${Field} label="Value" hint=${isTombstone ? 'In a compacted topic, a tombstone deletes the earlier records of its key.' : undefined}>
        <textarea class="mono" rows="7" disabled=${isTombstone} value=${isTombstone ? '' : value} onInput=${onValue(setValue)}
          spellcheck=${false}></textarea>
      <//>
      <${Field} label="Value format">
        <select value=${valueEncoding} onChange=${onValue(setValueEncoding)}>${encodings}<option value="null">Tombstone</option></select>
      <//>
      <${Field} label="Headers" hint="One name=value on each line.">
        <textarea class="mono" rows="2" value=${headers} onInput=${onValue(setHeaders)} spellcheck=${false}></textarea>
      <//>
      <${Field} label="Partition">
        <input type="number" min="0" max=${topic.partitions - 1} placeholder="By key" value=${partition} onInput=${onValue(setPartition)} />
      <//>
    </div>
  <//>`
}
