import {
  Button,
  Card,
  ErrorNotice,
  Field,
  Loading,
  Notice,
  Segmented,
  ZONE,
  formatBytes,
  formatCount,
  formatPercent,
  formatTime,
  html,
  plural,
  useEffect,
  useState,
} from '../kit/index.js'
import { LinkZone } from '../pages/link-zone.js'
import { batchUrl, offsetsOf } from './shared.js'

/** @typedef {import('./types.js').Trace} Trace */
/** @typedef {import('./types.js').Search} Search */
/** @typedef {() => Record<string, string>} Reveal gives the next step its moment to appear */

const TONES = { FOUND: 'good', CORRUPT: 'bad', OUT_OF_RANGE: 'warn', NONE: 'info', STOPPED: 'warn' }
const MAX_STEP_MS = 260
const MAX_TOTAL_MS = 3000

/**
 * The comparisons of a binary search. Each bar is the whole index, and its coloured part is what
 * can still hold the result.
 * @param {Search} search
 * @param {string} keyName
 * @param {Reveal} reveal
 */
function probeRows(search, keyName, reveal) {
  /** @param {number} entries */
  const percent = (entries) => `${(100 * entries) / search.entries}%`
  let low = 0
  let high = search.entries - 1
  return search.probes.map((probe) => {
    const range = { left: percent(low), width: percent(Math.max(0, high - low + 1)) }
    if (probe.atMost) {
      low = Math.max(low, probe.entry)
    } else {
      high = Math.min(high, probe.entry - 1)
    }
    return html`<li class=${`probe reveal ${probe.entry === search.entry ? 'chosen' : ''}`} style=${reveal()}>
      <span class="probe-bar" aria-hidden="true">
        <span class="probe-range" style=${range} />
        <span class="probe-entry" style=${{ left: percent(probe.entry), width: percent(1) }} />
      </span>
      <span class="small">
        <span class="muted">Entry ${formatCount(probe.entry)}:</span>
        ${` ${keyName} ${probe.key} ${probe.atMost ? '≤' : '>'} ${search.target}`}
      </span>
    </li>`
  })
}

/**
 * @param {Search} search
 * @param {boolean} isTime
 * @param {Reveal} reveal
 */
function searchStep(search, isTime, reveal) {
  const keyName = isTime ? 'timestamp' : 'offset'
  const chosen = search.probes.find((probe) => probe.entry === search.entry)
  let result = `No entry is at or below the ${keyName}, so the search continues at the start of the segment.`
  if (chosen) {
    result = isTime
      ? `Entry ${formatCount(chosen.entry)} says that no record before offset ${chosen.value} can be the result.`
      : `Entry ${formatCount(chosen.entry)} says that the batch with offset ${chosen.key} starts at position ${formatCount(Number(chosen.value))}.`
  }
  return html`<li class="reveal" style=${reveal()}>
    <h3>Search the ${isTime ? 'time' : 'offset'} index</h3>
    <p>
      ${search.entries === 0
        ? 'The index has no entries. It gets one only after every index.interval.bytes of log.'
        : `The index is sparse: it has ${plural(search.entries, 'entry')}. A binary search finds the last one at or below ${keyName} ${search.target}.`}
    </p>
    <ol class="probes">
      ${probeRows(search, keyName, reveal)}
    </ol>
    <p class="reveal" style=${reveal()}>${search.problem ?? result}</p>
  </li>`
}

/**
 * The steps of a lookup, which appear one after the other.
 * @param {{ partition: import('./types.js').Partition, trace: Trace }} props
 */
function Steps({ partition, trace }) {
  const { segment, timeIndex, offsetIndex, scan, batch } = trace
  const count = 8 + (timeIndex?.probes.length ?? 0) + (offsetIndex?.probes.length ?? 0)
  let step = 0
  /** @type {Reveal} */
  const reveal = () => ({ animationDelay: `${step++ * Math.min(MAX_STEP_MS, MAX_TOTAL_MS / count)}ms` })
  const outcome = html`<${Notice} tone=${TONES[trace.outcome]}>${trace.message}<//>`
  if (!segment || !scan || !offsetIndex) {
    return outcome
  }
  const scanned = (scan.batches.at(-1)?.position ?? scan.from) - scan.from
  return html`<ol class="steps">
    <li class="reveal" style=${reveal()}>
      <h3>Choose the segment</h3>
      <p>
        ${timeIndex
          ? 'The broker takes the first segment whose newest timestamp is late enough: '
          : 'A segment is named after its base offset, so the names alone lead to '}
        <span class="mono break">${segment.baseOffset.padStart(20, '0')}.log</span>
        ${`, number ${formatCount(segment.number)} of ${formatCount(segment.count)}.`}
      </p>
    </li>
    ${timeIndex && searchStep(timeIndex, true, reveal)} ${searchStep(offsetIndex, false, reveal)}
    <li class="reveal" style=${reveal()}>
      <h3>Scan the log</h3>
      <p>
        ${`From position ${formatCount(scan.from)}, the scan reads ${plural(scan.count, 'batch header')}. `}
        ${scanned > 0 &&
        `It skips ${formatBytes(scanned)}, which is ${formatPercent(scanned / segment.sizeBytes)} of the segment.`}
      </p>
      <div class="scan">
        ${scan.count > scan.batches.length &&
        html`<span class="muted small">${formatCount(scan.count - scan.batches.length)} more, then</span>`}
        ${scan.batches.map(
          (row) =>
            html`<a
              class=${`num ${row.kind.toLowerCase()} ${row.position === batch?.position ? 'chosen' : ''}`}
              href=${batchUrl(partition, { segment: segment.baseOffset, position: row.position })}
              title=${`${formatBytes(row.sizeBytes)} at position ${row.position}`}
              >${row.kind === 'CORRUPT' ? 'corrupt' : offsetsOf(row)}</a
            >`,
        )}
      </div>
    </li>
    <li class="reveal" style=${reveal()}>
      <h3>Result</h3>
      ${outcome}
      ${batch &&
      html`<div>
        <${Button} kind="primary" href=${batchUrl(partition, { offset: trace.offset })}>Show its bytes<//>
      </div>`}
    </li>
  </ol>`
}

/**
 * The form for an offset or a time, and the steps of its lookup.
 * @param {object} props
 * @param {import('./types.js').Partition} props.partition
 * @param {{ offset?: string, time?: string, zone?: string }} props.query
 * @param {{ data?: Trace | null, error?: unknown, loading: boolean }} props.result
 * @param {string} props.example an offset in the log
 * @param {(target: { offset: string | null, time: string | null, zone: string | null }) => void} props.onLookup
 */
export function LookupCard({ partition, query, result, example, onLookup }) {
  const [by, setBy] = useState(query.time ? 'time' : 'offset')
  const [text, setText] = useState(query.time ?? query.offset ?? '')
  const [runs, setRuns] = useState(0)
  useEffect(() => {
    if (query.time || query.offset) {
      setBy(query.time ? 'time' : 'offset')
      setText(query.time ?? query.offset ?? '')
    }
  }, [query.time, query.offset])
  const placeholder = by === 'offset' ? example : formatTime(Date.now() - 3_600_000).slice(0, 16)
  /** @param {Event} event */
  const onSubmit = (event) => {
    event.preventDefault()
    const wanted = text.trim() || placeholder
    setRuns(runs + 1)
    onLookup(by === 'offset' ? { offset: wanted, time: null, zone: null } : { offset: null, time: wanted, zone: ZONE })
  }
  return html`<${Card} title="Look up a record" subtitle="Watch how a broker finds an offset or a time.">
    <div class="stack lookup">
      <form class="toolbar" onSubmit=${onSubmit}>
        <${Segmented}
          label="Look up by"
          options=${[
            { value: 'offset', label: 'By offset' },
            { value: 'time', label: 'By time' },
          ]}
          value=${by}
          onChange=${(/** @type {string} */ to) => {
            setBy(to)
            setText('')
          }}
        />
        <${Field} label=${by === 'offset' ? 'Offset' : `Time (${ZONE})`}>
          <input
            class="mono"
            value=${text}
            placeholder=${placeholder}
            onInput=${(/** @type {Event} */ event) => setText(/** @type {HTMLInputElement} */ (event.currentTarget).value)}
          />
        <//>
        <${Button} kind="primary" type="submit" icon="search">Look up<//>
      </form>
      <${LinkZone} zone=${query.zone} />
      ${result.error
        ? html`<${ErrorNotice} error=${result.error} />`
        : result.data
          ? html`<${Steps} key=${runs} partition=${partition} trace=${result.data} />`
          : result.loading && html`<${Loading} />`}
    </div>
  <//>`
}
