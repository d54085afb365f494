import { Dialog, Field, html, Notice, plural, Progress, toast, useAction, useEffect, useMemo, useState } from '../kit/index.js'
import { onValue } from './lists.js'
import { collectFile } from './record-file.js'

/**
 * Saves the records that match the filters. If the file lacks anything, the dialog stays open and says what.
 * @param {{topic: string, params: import('./record-reader.js').Params, onClose: () => void}} props
 */
export function DownloadDialog({ topic, params, onClose }) {
  const [limit, setLimit] = useState('')
  const [progress, setProgress] = useState({ count: 0, share: 0 })
  const [saved, setSaved] = useState(/** @type {{count: number, gaps: string[]} | null} */ (null))
  const controller = useMemo(() => new AbortController(), [])
  useEffect(() => () => controller.abort(), [controller])
  const download = useAction(async () => {
    const { file, count, gaps, rest } = await collectFile(params, limit === '' ? Infinity : Number(limit), controller.signal, setProgress)
    save(file, `${topic}.jsonl`)
    if (gaps.length > 0) return setSaved({ count, gaps })
    toast(`Downloaded ${plural(count, 'record')}.${rest && ` Your limit left out ${rest}.`}`, rest ? 'info' : 'good')
    onClose()
  })
  if (saved) {
    return html`<${Dialog} title="Download records" onClose=${onClose}>
      <${Notice} tone="warn" title=${`The file has ${plural(saved.count, 'record')}, and is incomplete`}>
        ${saved.gaps.map((gap) => html`<p>${gap}</p>`)}
      <//>
    <//>`
  }
  return html`<${Dialog} title="Download records" submitLabel="Save" onSubmit=${download.run} onClose=${onClose} error=${download.error}
    disabled=${download.busy}>
    <p>The file has the records that match the filters, oldest first, one JSON object on each line.${' '}
      <code>tidelog produce --format json</code> replays it. It ends at 200 MiB.</p>
    <${Field} label="Most records">
      <input type="number" min="1" placeholder="All" value=${limit} onInput=${onValue(setLimit)} autofocus />
    <//>
    ${download.busy && html`<${Progress} label=${plural(progress.count, 'record')} value=${progress.share} />`}
  <//>`
}

/** @param {Blob} file @param {string} name */
function save(file, name) {
  const link = document.createElement('a')
  link.href = URL.createObjectURL(file)
  link.download = name
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000)
}
