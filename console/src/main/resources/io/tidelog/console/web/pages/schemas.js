import { Async, Badge, Card, CopyButton, Facts, Field, html, Notice, Page, SearchBox, Table, url, useApi, useQuery } from '../kit/index.js'
import { Pager, useList, usePolling } from './lists.js'
import { differences, linesOf } from './schema-text.js'

/**
 * @typedef {{subject: string, type: string, version: number, id: number, level: string}} Row
 * @typedef {{version: number, id: number, guid: string, type: string, schema: string,
 *   references: {name: string, subject: string, version: number}[]}} Shown
 * @typedef {{level: string, mode: string, versions: {version: number, id: number, isDeleted: boolean}[], shown: Shown,
 *   before: Shown | null}} Described
 */

/** A subject may hold a slash, so it goes in the query. @param {string} name @param {number} [version] */
const subjectUrl = (name, version) => url('/schemas/view', { name, version })

/** @type {import('../kit/index.js').Column<Row>[]} */
const COLUMNS = [
  { title: 'Subject', sortKey: 'subject', cell: (row) => html`<a class="break" href=${subjectUrl(row.subject)}>${row.subject}</a>` },
  { title: 'Type', cell: (row) => row.type },
  { title: 'Compatibility', wide: true, cell: (row) => row.level },
  { title: 'Version', numeric: true, cell: (row) => row.version },
  { title: 'Id', numeric: true, wide: true, cell: (row) => row.id }
]

export function Schemas() {
  const list = useList('subject')
  const subjects = useApi(url('/api/schemas', { ...list.params, q: list.text }), usePolling(3000))
  const empty = list.text ? 'No subject matches the filter.' : 'No schemas yet.'
  return html`<${Page} title="Schemas" subtitle="The latest version of each subject in the schema registry.">
    <div class="stack">
      <div class="toolbar"><${SearchBox} label="Filter subjects" value=${list.query.q ?? ''}
        onChange=${(/** @type {string} */ q) => list.filter({ q })} /></div>
      <${Async} of=${subjects}>
        ${(/** @type {{isOn: boolean, subjects: Row[], total: number}} */ data) =>
          data.isOn
            ? html`<${Card} flush>
                <${Table} label="Subjects" rows=${data.subjects} rowKey="subject" columns=${COLUMNS} empty=${empty} ...${list.table} />
                <${Pager} list=${list} total=${data.total} />
              <//>`
            : html`<${Notice} tone="info">This node has no schema registry. Start it with --registry.<//>`}
      <//>
    </div>
  <//>`
}

/** @param {{label: string, versions: Described['versions'], value: number, onChange: (version: string) => void}} props */
function VersionChoice({ label, versions, value, onChange }) {
  return html`<${Field} label=${label}>
    <select value=${value} onChange=${(/** @type {{currentTarget: HTMLSelectElement}} */ event) => onChange(event.currentTarget.value)}>
      ${versions.map((one) => html`<option value=${one.version}>${one.version}${one.isDeleted ? ' (deleted)' : ''}</option>`)}
    </select>
  <//>`
}

/** @param {{shown: Shown, before: Shown | null}} props */
function SchemaText({ shown, before }) {
  const lines = linesOf(shown)
  return html`<pre class="schema" tabindex="0">${differences(before ? linesOf(before) : lines, lines).map(({ mark, text }) =>
    mark === '+' ? html`<ins>+ ${text}</ins>` : mark === '-' ? html`<del>- ${text}</del>` : html`<span>${`  ${text}`}</span>`
  )}</pre>`
}

export function Subject() {
  const [{ name = '', version, against }, setQuery] = useQuery()
  const subject = useApi(url('/api/schemas/subject', { name, version, against }), { keep: true })
  return html`<${Page} title=${name} crumbs=${[{ label: 'Schemas', href: '/schemas' }]}>
    <${Async} of=${subject}>
      ${(/** @type {Described} */ { level, mode, versions, shown, before }) => html`<div class="stack">
        <${Card}>
          <${Facts} items=${[
            ['Type', html`<${Badge}>${shown.type}<//>`],
            ['Id', shown.id],
            ['GUID', html`<span class="mono break">${shown.guid}</span>`],
            ['Compatibility', level],
            ['Mode', mode],
            shown.references.length > 0 && [
              'References',
              shown.references.map((one) => html`<div><a class="break" href=${subjectUrl(one.subject, one.version)}>${one.name}</a></div>`)
            ]
          ]} />
        <//>
        <div class="toolbar">
          <${VersionChoice} label="Version" versions=${versions} value=${shown.version}
            onChange=${(/** @type {string} */ next) => setQuery({ version: next, against: null })} />
          ${versions.length > 1 &&
          html`<${VersionChoice} label="Compared with" versions=${versions} value=${(before ?? shown).version}
            onChange=${(/** @type {string} */ next) => setQuery({ against: next })} />`}
        </div>
        <${Card} title="Schema" actions=${html`<${CopyButton} text=${shown.schema} />`}><${SchemaText} shown=${shown} before=${before} /><//>
      </div>`}
    <//>
  <//>`
}
