import { Card, Icon, formatCount, formatPercent, html, plural } from '../kit/index.js'
import { FieldTree } from './field-tree.js'
import { GROUPS } from './glossary.js'
import { CRC_START, HexGrid } from './hex-grid.js'
import { Inspector } from './inspector.js'

/** @typedef {import('./types.js').View} View */
/** @typedef {import('./types.js').Selection} Selection */

const RESULTS = {
  PASSED: { icon: 'check', word: 'passed' },
  FAILED: { icon: 'close', word: 'failed' },
  SKIPPED: { icon: 'info', word: 'skipped' },
}

/**
 * The result of each check that a reader makes.
 * @param {{ checks: import('./types.js').Check[] }} props
 */
export function Checks({ checks }) {
  return html`<ul class="checks">
    ${checks.map(
      ({ name, result, text }) =>
        html`<li class=${RESULTS[result].word} data-check=${name}>
          <${Icon} name=${RESULTS[result].icon} />
          <strong>${name}<span class="sr-only"> ${RESULTS[result].word}</span></strong>
          <span>${text}</span>
        </li>`,
    )}
  </ul>`
}

/**
 * How many bytes are framing, and how many are the user's data.
 * @param {{ view: View, cost: import('./types.js').Cost }} props
 */
function CostCard({ view, cost }) {
  const data = cost.keys + cost.values + cost.headers
  const total = cost.header + cost.framing + data
  const parts = [
    { group: 'compressed', name: 'Batch header', bytes: cost.header },
    { group: 'length', name: 'Record framing', bytes: cost.framing },
    { group: 'key', name: 'Keys', bytes: cost.keys },
    { group: 'value', name: 'Values', bytes: cost.values },
    { group: 'header', name: 'Headers', bytes: cost.headers },
  ].filter((part) => part.bytes > 0)
  const before = total - cost.header
  const after = view.stored.size - cost.header
  return html`<${Card} title="Framing cost">
    <div class="stack cost">
      <p>
        <strong>${cost.header} + ${formatCount(cost.framing)} bytes</strong> of framing
        carry ${plural(data, 'byte')} of data in ${plural(cost.records, 'record')}. Framing
        is ${formatPercent((cost.header + cost.framing) / total)} of these ${plural(total, 'byte')}.
      </p>
      <div class="cost-bar" aria-hidden="true">
        ${parts.map((part) => html`<span class=${`g-${part.group}`} style=${{ flexGrow: part.bytes }} />`)}
      </div>
      <ul class="swatches">
        ${parts.map(
          (part) =>
            html`<li class=${`g-${part.group}`}>
              <span class="swatch" />${part.name} <strong class="num">${formatCount(part.bytes)}</strong>
            </li>`,
        )}
      </ul>
      ${view.decompressed &&
      html`<p>
        ${`${view.codec} turns ${plural(before, 'byte')} of records into ${formatCount(after)}. `}
        ${after >= before && 'A batch this small or this varied grows, because a codec has framing of its own.'}
      </p>`}
    </div>
  <//>`
}

/**
 * A batch byte by byte: the bytes, the field tree, and an explanation of the selected byte.
 * @param {object} props
 * @param {View} props.view
 * @param {Selection} props.selection
 * @param {(to: Selection) => void} props.onSelect
 * @param {number[]} [props.flips]
 * @param {(bit: number) => void} [props.onFlip]
 * @param {unknown} [props.status] shown above the bytes
 * @param {unknown} props.children shown below the bytes
 */
export function ByteView({ view, selection: wanted, onSelect, flips = [], onFlip, status, children }) {
  // The batch may have become shorter, or lost its codec, since the byte was selected.
  const space = view[wanted.space]?.size ? wanted.space : 'stored'
  const selection = { space, at: Math.min(wanted.at, (view[space] ?? view.stored).size - 1) }
  return html`<div class="byte-view">
    <div class="byte-view-bytes">
      <${Card}
        title=${view.decompressed ? 'Stored bytes' : 'Bytes'}
        subtitle=${`${plural(view.stored.size, 'byte')}, in the same layout on the wire and on disk`}
        actions=${status}
      >
        <div class="stack">
          <${HexGrid}
            label="Stored bytes"
            bytes=${view.stored}
            selected=${space === 'stored' ? selection.at : null}
            onSelect=${(/** @type {number} */ at) => onSelect({ space: 'stored', at })}
            crcEnd=${view.crcEnd}
            flips=${flips}
            onFlip=${onFlip}
          />
          ${view.decompressed &&
          view.decompressed.size > 0 &&
          html`<h3 class="hex-title">
              Decompressed records${' '}
              <span class="muted small">${plural(view.decompressed.size, 'byte')} before compression with ${view.codec}</span>
            </h3>
            <${HexGrid}
              label="Decompressed records"
              bytes=${view.decompressed}
              selected=${space === 'decompressed' ? selection.at : null}
              onSelect=${(/** @type {number} */ at) => onSelect({ space: 'decompressed', at })}
            />`}
          <ul class="swatches">
            ${GROUPS.map(([group, name]) => html`<li class=${`g-${group}`}><span class="swatch" />${name}</li>`)}
            ${view.crcEnd > 0 &&
            html`<li class="g-crc">
              <span class="swatch line" />The CRC covers bytes ${CRC_START} to ${formatCount(view.crcEnd - 1)}
            </li>`}
          </ul>
          <p class="muted small key-help">
            Arrow keys move by byte, <kbd>Shift</kbd> + <kbd>←</kbd> <kbd>→</kbd> by field.${' '}
            ${onFlip && html`<kbd>0</kbd> to <kbd>7</kbd> flip a bit.`}
          </p>
        </div>
      <//>
    </div>
    <div class="byte-view-side">
      <div class="byte-view-inspector">
        <${Card}><${Inspector} view=${view} selection=${selection} flips=${flips} onFlip=${onFlip} /><//>
      </div>
      <div class="byte-view-tree">
        <${Card} title="Fields" flush>
          <${FieldTree} view=${view} selection=${selection} onSelect=${onSelect} />
        <//>
      </div>
    </div>
    <div class="byte-view-more stack">
      ${children} ${view.cost && html`<${CostCard} view=${view} cost=${view.cost} />`}
    </div>
  </div>`
}
