import {
  Badge,
  Button,
  ErrorNotice,
  Notice,
  Progress,
  api,
  formatBytes,
  html,
  plural,
  useAction,
  useApi,
  useEffect,
  useState,
} from '../kit/index.js'
import { SEVERITY_TONES, apiUrl, batchUrl, sentence } from './shared.js'

/** @typedef {import('./types.js').VerifyStatus} VerifyStatus */
/** @typedef {import('./types.js').Partition} Partition */

const POLL_MS = 300

/**
 * The state of the partition's verification, polled while it runs.
 * @param {Partition | null} partition null if the user may not verify it
 */
export function useVerification(partition) {
  const [everyMs, setEveryMs] = useState(0)
  const result = useApi(partition && apiUrl(partition, 'verify'), { everyMs })
  /** @type {VerifyStatus | null | undefined} */
  const status = result.last
  useEffect(() => setEveryMs(status?.state === 'RUNNING' ? POLL_MS : 0), [status?.state])
  const toggle = useAction(async () => {
    if (partition) {
      await api.post(apiUrl(partition, status?.state === 'RUNNING' ? 'verify/cancel' : 'verify'), {})
      result.reload()
    }
  })
  return { status, toggle }
}

/** @param {{ partition: Partition, finding: import('./types.js').Finding }} props */
function FindingItem({ partition, finding }) {
  const { file, segment, position, firstOffset, lastOffset } = finding
  const place = `${file} at byte ${position}`
  return html`<li>
    <div class="row">
      <${Badge} tone=${SEVERITY_TONES[finding.severity]}>${finding.severity.toLowerCase()}<//>
      <strong class="mono">${finding.code}</strong>
      ${segment !== null && file.endsWith('.log')
        ? html`<a class="mono small break" href=${batchUrl(partition, { segment, position })}>${place}</a>`
        : html`<span class="mono small break">${place}</span>`}
    </div>
    <p>
      ${sentence(finding.meaning)} ${firstOffset !== null && `This concerns offsets ${firstOffset} to ${lastOffset}.`}
    </p>
    <p class="muted small break">Found ${finding.found}, expected ${finding.expected}.</p>
    <p class="small"><strong>Action:</strong> ${finding.advice}.</p>
  </li>`
}

/** @param {{ partition: Partition, status: VerifyStatus, hasRemote: boolean }} props */
function Outcome({ partition, status, hasRemote }) {
  const done = `${formatBytes(status.doneBytes)} of ${formatBytes(status.totalBytes)}`
  if (status.state === 'RUNNING') {
    const label = `${status.pass === 1 ? 'Verifying' : 'Confirming the findings'}: ${done}`
    return html`<${Progress} value=${status.doneBytes / Math.max(1, status.totalBytes)} label=${label} />
      <p class="muted small" aria-hidden="true">${label}</p>`
  } else if (status.state === 'CANCELLED') {
    return html`<${Notice} tone="neutral">Cancelled after ${done}.<//>`
  } else if (status.state === 'FAILED') {
    return html`<${Notice} tone="bad">${status.error}<//>`
  }
  const worst = status.findings.at(0)?.severity
  return html`<${Notice} tone=${worst ? SEVERITY_TONES[worst] : 'good'} title=${worst ? plural(status.findingCount, 'finding') : 'No findings'}>
      ${`Read ${formatBytes(status.totalBytes)} in ${plural(status.segments, 'segment')}, with ${plural(status.batches, 'valid batch')}. `}
      ${hasRemote && 'The remote segments were not read. '}
      ${status.findingCount > status.findings.length && `The worst ${status.findings.length} findings are shown.`}
    <//>
    ${worst &&
    html`<ul class="findings">
      ${status.findings.map((finding) => html`<${FindingItem} partition=${partition} finding=${finding} />`)}
    </ul>`}`
}

/**
 * Starts or cancels a verification.
 * @param {{ verification: ReturnType<typeof useVerification> }} props
 */
export function VerifyButton({ verification: { status, toggle } }) {
  const isRunning = status?.state === 'RUNNING'
  return html`<${Button}
    small
    icon=${isRunning ? 'close' : 'play'}
    title="Compares every batch with its CRC, and the indexes with the log. It changes no record."
    busy=${toggle.busy}
    onClick=${() => toggle.run()}
    >${isRunning ? 'Cancel' : 'Run verify'}<//
  >`
}

/**
 * The progress or the findings of a verification.
 * @param {{ partition: Partition, verification: ReturnType<typeof useVerification>, hasRemote: boolean }} props
 */
export function VerifyResult({ partition, verification: { status, toggle }, hasRemote }) {
  return html`<div class="stack verify">
    <${ErrorNotice} error=${toggle.error} />
    ${status && status.state !== 'IDLE' && html`<${Outcome} partition=${partition} status=${status} hasRemote=${hasRemote} />`}
  </div>`
}
