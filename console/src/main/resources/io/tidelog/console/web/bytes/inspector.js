import { html, plural } from '../kit/index.js'
import { entryOf, nameOf } from './glossary.js'
import { CRC_START, byteAt, fieldAt, hexByte } from './hex-grid.js'

/** @typedef {import('./types.js').ByteField} ByteField */

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

/** @param {number} value @param {number} width */
const binary = (value, width) => value.toString(2).padStart(width, '0')

/** @param {string} hex */
const bytesOf = (hex) => (hex.match(/../g) ?? []).map((pair) => parseInt(pair, 16))

/**
 * How the bytes of a varint become its value.
 * @param {{ hex: string }} props
 */
function VarintSteps({ hex }) {
  const bytes = bytesOf(hex)
  const groups = bytes.map((value) => binary(value & 0x7f, 7)).reverse()
  const raw = BigInt(`0b${groups.join('')}`)
  const zigzag =
    raw % 2n === 0n ? `${raw} ÷ 2 = ${raw / 2n}` : `−(${raw} + 1) ÷ 2 = −${(raw + 1n) / 2n}`
  return html`<ol class="varint">
    <li>
      The top bit of a byte is 1 if another byte follows.
      <div class="mono">
        ${bytes.map((value) => html`<span><mark>${value >> 7}</mark>${binary(value & 0x7f, 7)}</span>`)}
      </div>
    </li>
    <li>
      The other 7 bits hold the number, lowest group first.
      <div class="mono">${groups.map((group) => html`<span>${group}</span>`)}<span>= ${String(raw)}</span></div>
    </li>
    <li>
      Zigzag: 0, 1, 2, 3, 4 stand for 0, −1, 1, −2, 2.
      <div class="mono">${zigzag}</div>
    </li>
  </ol>`
}

/**
 * The bits of a batch's attributes.
 * @param {{ hex: string }} props
 */
function AttributeBits({ hex }) {
  const value = parseInt(hex, 16)
  /** @param {number} bit @param {string} name @param {string} off @param {string} on */
  const flag = (bit, name, off, on) => {
    const isSet = (value >> bit) & 1
    return [String(bit), String(isSet), name, isSet ? on : off]
  }
  const rows = [
    ['0–2', binary(value & 7, 3), 'Codec', CODECS[value & 7] ?? 'unknown'],
    flag(3, 'Timestamp type', 'CreateTime', 'LogAppendTime'),
    flag(4, 'Transactional', 'no', 'yes'),
    flag(5, 'Control batch', 'no', 'yes'),
    flag(6, 'Delete horizon', 'no', 'yes'),
  ]
  return html`<table class="attribute-bits">
    <tbody>
      ${rows.map(
        ([bits, digits, name, meaning]) =>
          html`<tr>
            <td class="muted">bit ${bits}</td>
            <td class="mono">${digits}</td>
            <th scope="row">${name}</th>
            <td>${meaning}</td>
          </tr>`,
      )}
    </tbody>
  </table>`
}

/**
 * The eight bits of the selected byte; buttons if they can be flipped.
 * @param {{ at: number, value: number, flips: number[], onFlip?: (bit: number) => void }} props
 */
function Bits({ at, value, flips, onFlip }) {
  return html`<div class="bits" role="group" aria-label=${`Bits of byte ${at}`}>
    ${[7, 6, 5, 4, 3, 2, 1, 0].map((bit) => {
      const content = html`${(value >> bit) & 1}<small>${bit}</small>`
      return onFlip
        ? html`<button
            type="button"
            class="bit"
            aria-label=${`Flip bit ${bit}`}
            aria-pressed=${flips.includes(8 * at + bit)}
            onClick=${() => onFlip(8 * at + bit)}
          >
            ${content}
          </button>`
        : html`<span class="bit">${content}</span>`
    })}
  </div>`
}

/**
 * Explains the selected byte and its field.
 * @param {object} props
 * @param {import('./types.js').View} props.view
 * @param {import('./types.js').Selection} props.selection
 * @param {number[]} props.flips
 * @param {(bit: number) => void} [props.onFlip]
 */
export function Inspector({ view, selection: { space, at }, flips, onFlip }) {
  const bytes = view[space] ?? view.stored
  const field = fieldAt(bytes, at)
  const value = byteAt(bytes, at)
  if (!field || value === null) {
    return html`<p class="muted">Select a byte to see its field.</p>`
  }
  const entry = entryOf(field)
  const isStored = space === 'stored'
  const place = [
    field.record === null ? null : `record ${field.record}`,
    entry.type === 'opaque' || entry.type === 'bytes' ? null : entry.type,
    `${plural(field.size, 'byte')} at ${field.at}`,
    isStored && view.crcEnd > 0 && (at < CRC_START || at >= view.crcEnd) ? 'outside the CRC' : null,
  ]
  return html`<div class=${`inspector g-${entry.group}`}>
    <div aria-live="polite">
      <h3 class="mono">${nameOf(field)}</h3>
      <p class="muted small">${place.filter(Boolean).join(' · ')}</p>
      ${(field.value !== null || field.note !== null) &&
      html`<div class="inspector-value">
        ${field.value !== null && html`<bdi class="mono">${field.value}</bdi>`}
        ${field.note !== null && html`<span class="small">${field.note}</span>`}
      </div>`}
    </div>
    <p>${entry.meaning}</p>
    ${field.hex && entry.type.startsWith('var') && html`<${VarintSteps} hex=${field.hex} />`}
    ${field.hex && field.name === 'attributes' && html`<${AttributeBits} hex=${field.hex} />`}
    <div>
      <p class="small">
        <strong>Byte ${at}</strong> is <span class="mono">0x${hexByte(value)}</span>.${' '}
        ${onFlip &&
        html`<span class="muted"
          >${isStored ? 'Click a bit to flip it.' : 'Only stored bytes can be flipped.'}</span
        >`}
      </p>
      <${Bits} at=${at} value=${value} flips=${flips} onFlip=${isStored ? onFlip : undefined} />
    </div>
  </div>`
}
