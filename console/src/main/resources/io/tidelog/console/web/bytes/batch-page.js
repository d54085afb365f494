import { Async, Button, Card, Facts, Notice, Page, Time, formatCount, html, useApi } from '../kit/index.js'
import { ByteView, Checks } from './byte-view.js'
import { Elsewhere, useReplicas } from './elsewhere.js'
import { BatchBadges, apiUrl, batchUrl, logUrl, offsetsOf, sentence, topicCrumbs } from './shared.js'
import { selecting, selectionOf, useUrlState, windowsOf } from './url-state.js'

/** @typedef {{ segment: string, position: number }} Place */
/** @typedef {import('./types.js').Selection} Selection */

/**
 * @typedef {object} Opened
 * @property {string} segment
 * @property {import('./types.js').BatchRow} batch
 * @property {import('./types.js').View} view
 * @property {Place | null} previous
 * @property {Place | null} next
 */

/** @param {Opened | null | undefined} opened */
function titleOf(opened) {
  if (opened?.batch.kind === 'CORRUPT') {
    return 'Corrupt range'
  }
  return opened ? `${opened.batch.kind === 'LEGACY' ? 'Message' : 'Batch'} ${offsetsOf(opened.batch)}` : 'Batch'
}

/**
 * A stored batch in the byte view.
 * @param {{ params: import('./types.js').Partition }} props
 */
export function BatchPage({ params }) {
  const [state, update] = useUrlState()
  const { offset, segment, position } = state
  const { partition, isLocal } = useReplicas(params)
  const result = useApi(isLocal ? apiUrl(params, 'batch', { offset, segment, position, ...windowsOf(state) }) : null, { keep: true })
  /** @type {Opened | null | undefined} */
  const opened = result.data
  /** @param {Place | null | undefined} place @param {string} label */
  const step = (place, label) =>
    html`<${Button} small disabled=${!place} href=${place ? batchUrl(params, place) : undefined}>${label}<//>`

  /** @param {Opened} shown */
  const content = ({ batch, view, segment: base }) => {
    /** @type {Selection} */
    const first =
      view.focus === null
        ? { space: 'stored', at: 0 }
        : { space: view.decompressed ? 'decompressed' : 'stored', at: view.focus }
    const selection = selectionOf(state) ?? first
    /** @param {Selection} to */
    const onSelect = (to) => update({ ...selecting(selection), ...selecting(to) })
    return html`<div class="stack">
      ${batch.problem &&
      html`<${Notice} tone="bad" title="These bytes are not a valid batch">
        ${sentence(batch.problem)} A consumer cannot read them. The fields below show what the bytes would mean.
      <//>`}
      ${batch.kind === 'LEGACY' &&
      html`<${Notice} tone="info" title="A message format from before Kafka 0.11">
        The message is valid, but Tidelog does not serve this format.
      <//>`}
      <${ByteView} view=${view} selection=${selection} onSelect=${onSelect}>
        <${Card} title="Checks"><${Checks} checks=${view.checks} /><//>
        <${Card} title="In the log">
          <${Facts}
            items=${[
              [
                'Segment',
                html`<a class="mono break" href=${logUrl(params, { segment: base, position: batch.position })}
                  >${base.padStart(20, '0')}.log</a
                >`,
              ],
              ['Position', formatCount(batch.position)],
              ['Offsets', offsetsOf(batch)],
              ['Newest timestamp', html`<${Time} ms=${batch.maxTimestamp} />`],
            ]}
          />
        <//>
      <//>
    </div>`
  }

  return html`<${Page}
    title=${titleOf(opened)}
    crumbs=${[...topicCrumbs(params), { label: `Partition ${params.partition}`, href: logUrl(params) }]}
    badges=${opened && html`<${BatchBadges} batch=${opened.batch} />`}
    actions=${html`${step(opened?.previous, 'Previous batch')}${step(opened?.next, 'Next batch')}`}
  >
    <${Async} of=${partition}>
      ${(/** @type {{ consoles: unknown }} */ data) => !isLocal && html`<${Elsewhere} consoles=${data.consoles} />`}
    <//>
    <${Async} of=${result}>${content}<//>
  <//>`
}
