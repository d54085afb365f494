import { Button, formatCount, html, useId, useLayoutEffect, useRef, useState } from '../kit/index.js'
import { entryOf, nameOf } from './glossary.js'
import { WINDOW_BYTES } from './url-state.js'

/** @typedef {import('./types.js').ByteField} ByteField */
/** @typedef {import('./types.js').ByteWindow} ByteWindow */

/** The CRC covers the batch from the attributes on. */
export const CRC_START = 21
const WIDE_PX = 560

/** More bytes than this scroll in a box, so that the inspector stays in view. */
const LONG_BYTES = 192

/**
 * The field that holds a byte.
 * @param {ByteWindow} bytes
 * @param {number} at
 */
export function fieldAt(bytes, at) {
  return bytes.fields.find((field) => field.at <= at && at < field.at + field.size)
}

/**
 * The value of a byte, or null outside the window.
 * @param {ByteWindow} bytes
 * @param {number} at
 */
export function byteAt(bytes, at) {
  const index = 2 * (at - bytes.from)
  return index >= 0 && index < bytes.hex.length
    ? parseInt(bytes.hex.slice(index, index + 2), 16)
    : null
}

/** @param {number} value */
export function hexByte(value) {
  return value.toString(16).padStart(2, '0')
}

/**
 * Splits a window into rows, and each row into the parts of fields that lie in it.
 * @param {ByteWindow} bytes
 * @param {number} perRow
 */
function rowsOf(bytes, perRow) {
  const end = bytes.from + bytes.hex.length / 2
  const rows = []
  for (let from = bytes.from; from < end; from += perRow) {
    const to = Math.min(end, from + perRow)
    const runs = bytes.fields
      .filter((field) => field.at < to && field.at + field.size > from)
      .map((field) => ({
        field,
        from: Math.max(from, field.at),
        to: Math.min(to, field.at + field.size),
      }))
    rows.push({ from, runs })
  }
  return rows
}

/**
 * The byte to which a key moves the selection, or null.
 * @param {KeyboardEvent} event
 * @param {ByteWindow} bytes
 * @param {number} at
 * @param {number} perRow
 */
function target(event, bytes, at, perRow) {
  const field = event.shiftKey ? fieldAt(bytes, at) : undefined
  /** @type {Record<string, number>} */
  const moves = {
    ArrowLeft: field ? (fieldAt(bytes, field.at - 1)?.at ?? field.at - 1) : at - 1,
    ArrowRight: field ? field.at + field.size : at + 1,
    ArrowUp: at < perRow ? at : at - perRow,
    ArrowDown: at + perRow,
    PageUp: at - WINDOW_BYTES,
    PageDown: at + WINDOW_BYTES,
    Home: 0,
    End: bytes.size - 1,
  }
  return event.key in moves ? Math.max(0, Math.min(bytes.size - 1, moves[event.key])) : null
}

/**
 * The bytes of one window, coloured and labelled by field.
 * @param {object} props
 * @param {string} props.label
 * @param {ByteWindow} props.bytes
 * @param {number | null} props.selected
 * @param {(at: number) => void} props.onSelect
 * @param {number} [props.crcEnd]
 * @param {number[]} [props.flips]
 * @param {(bit: number) => void} [props.onFlip]
 */
export function HexGrid({ label, bytes, selected, onSelect, crcEnd = 0, flips = [], onFlip }) {
  const id = useId()
  const box = useRef(/** @type {HTMLElement | null} */ (null))
  const [perRow, setPerRow] = useState(16)
  useLayoutEffect(() => {
    const element = /** @type {HTMLElement} */ (box.current)
    const fit = () => setPerRow(element.offsetWidth < WIDE_PX ? 8 : 16)
    const observer = new ResizeObserver(() => requestAnimationFrame(fit))
    observer.observe(element)
    fit()
    return () => observer.disconnect()
  }, [])
  useLayoutEffect(() => keepVisible(box.current), [selected, bytes.from, perRow])

  /** @param {KeyboardEvent} event */
  const onKeyDown = (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) {
      return
    }
    const to = target(event, bytes, selected ?? bytes.from, perRow)
    if (to !== null) {
      event.preventDefault()
      onSelect(selected === null ? bytes.from : to)
    } else if (onFlip && selected !== null && /^[0-7]$/.test(event.key)) {
      event.preventDefault()
      onFlip(8 * selected + Number(event.key))
    }
  }
  /** @param {MouseEvent} event */
  const onClick = (event) => {
    const hit = /** @type {HTMLElement} */ (event.target).closest('[data-at], [data-first]')
    if (hit instanceof HTMLElement) {
      onSelect(Number(hit.dataset.at ?? hit.dataset.first))
    }
  }

  const current = selected === null ? undefined : fieldAt(bytes, selected)
  const flipped = new Set(flips.map((bit) => bit >> 3))
  /** @param {ByteField} field @param {number} at */
  const cell = (field, at) => {
    const value = byteAt(bytes, at) ?? 0
    const isText = entryOf(field).type === 'bytes'
    const marks = [at >= CRC_START && at < crcEnd ? 'in-crc' : '', flipped.has(at) ? 'flipped' : '']
    return html`<span
      role="gridcell"
      id=${`${id}-${at}`}
      class=${`hex-byte ${marks.join(' ')}`}
      data-at=${at}
      aria-selected=${at === selected}
      aria-label=${`Byte ${at}, ${nameOf(field)}: ${hexByte(value)}`}
      >${hexByte(value)}${isText &&
      html`<i>${value >= 32 && value < 127 ? String.fromCharCode(value) : '·'}</i>`}</span
    >`
  }
  const isActive = selected !== null && byteAt(bytes, selected) !== null
  const end = bytes.from + bytes.hex.length / 2
  return html`
    <div
      class=${`hex ${bytes.size > LONG_BYTES ? 'long' : ''}`}
      ref=${box}
      role="grid"
      tabindex="0"
      aria-label=${label}
      aria-activedescendant=${isActive ? `${id}-${selected}` : undefined}
      style=${{ '--per-row': perRow, '--digits': String(end).length }}
      onKeyDown=${onKeyDown}
      onClick=${onClick}
    >
      ${rowsOf(bytes, perRow).map(
        (row) => html`
          <div class="hex-row" role="row">
            <span class="hex-at" role="rowheader">${row.from}</span>
            ${row.runs.map(({ field, from, to }) => {
              const entry = entryOf(field)
              const name = nameOf(field)
              const fits = name.length <= 6 * (to - from) - 1
              return html`<div
                role="presentation"
                class=${`hex-run g-${entry.group} ${field === current ? 'current' : ''}`}
                style=${{ gridColumn: `span ${to - from}` }}
                data-first=${from}
                title=${name}
              >
                <b aria-hidden="true">${fits ? name : (entry.short ?? name)}</b>
                ${Array.from({ length: to - from }, (_, i) => cell(field, from + i))}
              </div>`
            })}
          </div>
        `,
      )}
    </div>
    ${bytes.size > WINDOW_BYTES &&
    html`<div class="row hex-pager">
      <span class="muted small grow num"
        >Bytes ${formatCount(bytes.from)} to ${formatCount(end - 1)} of ${formatCount(bytes.size)}</span
      >
      <${Button} small disabled=${bytes.from === 0} onClick=${() => onSelect(0)}>First<//>
      <${Button}
        small
        icon="left"
        label="Earlier bytes"
        disabled=${bytes.from === 0}
        onClick=${() => onSelect(bytes.from - WINDOW_BYTES)}
      />
      <${Button}
        small
        icon="right"
        label="Later bytes"
        disabled=${end === bytes.size}
        onClick=${() => onSelect(end)}
      />
      <${Button} small disabled=${end === bytes.size} onClick=${() => onSelect(bytes.size - 1)}>Last<//>
    </div>`}
  `
}

/**
 * Scrolls a box, but not the page, until its selected part is visible.
 * @param {HTMLElement | null} box
 */
export function keepVisible(box) {
  const part = box?.querySelector('[aria-selected="true"], [aria-current="true"]')
  if (!box || !part) {
    return
  }
  const margin = 28
  const outer = box.getBoundingClientRect()
  const inner = part.getBoundingClientRect()
  if (inner.top - margin < outer.top) {
    box.scrollTop -= outer.top - inner.top + margin
  } else if (inner.bottom + margin > outer.bottom) {
    box.scrollTop += inner.bottom + margin - outer.bottom
  }
}
