import { Icon, html, plural, useLayoutEffect, useRef, useState } from '../kit/index.js'
import { entryOf, nameOf } from './glossary.js'
import { fieldAt, keepVisible } from './hex-grid.js'

/** @typedef {import('./types.js').ByteField} ByteField */
/** @typedef {import('./types.js').Selection} Selection */
/** @typedef {{ title: string, space: import('./types.js').Space, fields: ByteField[] }} Branch */

/**
 * Groups the visible fields into the header and the records.
 * @param {import('./types.js').View} view
 */
function branchesOf(view) {
  /** @type {Map<string, Branch>} */
  const branches = new Map()
  for (const space of /** @type {const} */ (['stored', 'decompressed'])) {
    for (const field of view[space]?.fields ?? []) {
      let title = `Record ${field.record}`
      if (field.name.startsWith('message ')) {
        title = 'Message'
      } else if (field.record === null) {
        const other = space === 'stored' ? 'After the header' : 'After the records'
        title = entryOf(field).type === 'opaque' ? other : 'Batch header'
      }
      const branch = branches.get(title) ?? { title, space, fields: [] }
      branch.fields.push(field)
      branches.set(title, branch)
    }
  }
  return [...branches.values()]
}

/**
 * The size of a branch. A record may reach beyond the window, so its length field decides.
 * @param {ByteField[]} fields
 */
function sizeOf(fields) {
  const [first] = fields
  if (first.record === null) {
    return plural(fields.reduce((sum, field) => sum + field.size, 0), 'byte')
  }
  return first.name === 'length' ? plural(first.size + Number(first.value), 'byte') : 'continued'
}

/**
 * The fields as a tree. The branch of the selected byte opens by itself.
 * @param {{ view: import('./types.js').View, selection: Selection, onSelect: (to: Selection) => void }} props
 */
export function FieldTree({ view, selection, onSelect }) {
  const [toggled, setToggled] = useState(/** @type {Record<string, boolean>} */ ({}))
  const box = useRef(/** @type {HTMLElement | null} */ (null))
  const branches = branchesOf(view)
  const current = fieldAt(view[selection.space] ?? view.stored, selection.at)
  const holder = branches.find((branch) => current && branch.fields.includes(current))?.title
  useLayoutEffect(() => {
    if (holder) {
      setToggled((now) => (now[holder] === false ? { ...now, [holder]: true } : now))
    }
    keepVisible(box.current)
  }, [holder, current?.at])
  return html`<ul class="field-tree" ref=${box}>
    ${branches.map(({ title, space, fields }) => {
      const isOpen = toggled[title] ?? (title === holder || branches.length <= 2)
      return html`<li>
        <button
          type="button"
          class="branch"
          aria-expanded=${isOpen}
          onClick=${() => setToggled({ ...toggled, [title]: !isOpen })}
        >
          <${Icon} name=${isOpen ? 'down' : 'right'} /><span class="grow">${title}</span>
          <span class="muted small">${sizeOf(fields)}</span>
        </button>
        ${isOpen &&
        html`<ul>
          ${fields.map(
            (field) =>
              html`<li>
                <button
                  type="button"
                  class=${`leaf g-${entryOf(field).group}`}
                  data-field=${field.name}
                  aria-current=${field === current}
                  onClick=${() => onSelect({ space, at: field.at })}
                >
                  <span class="swatch" /><span>${nameOf(field)}</span>
                  <bdi class="truncate">${field.value ?? field.note ?? plural(field.size, 'byte')}</bdi>
                </button>
              </li>`,
          )}
        </ul>`}
      </li>`
    })}
  </ul>`
}
