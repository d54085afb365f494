// The reference of the JSON API, from the routes that the server has registered.

import { Async, Badge, Card, CopyButton, Facts, html, Page, SearchBox, Table, useApi, useQuery, useSession } from '../kit/index.js'

/**
 * @typedef {object} Entry
 * @property {string} method
 * @property {string} path
 * @property {string} summary
 * @property {boolean} needsWritable
 * @property {Record<string, string>} params
 * @property {{ url: string, body: string | null }[]} examples
 */

/** @param {string} text */
function shellQuoted(text) {
  return `'${text.replaceAll("'", "'\\''")}'`
}

/** @param {{ entry: Entry }} props */
function Details({ entry }) {
  const { user } = useSession()
  const examples = entry.examples.length > 0 ? entry.examples : [{ url: entry.path, body: null }]
  const commands = examples.map((example) =>
    [
      'curl',
      user !== null && `-u ${shellQuoted(user)}`,
      entry.method !== 'GET' && `-X ${entry.method}`,
      shellQuoted(location.origin + example.url),
      example.body && `-H 'Content-Type: application/json' -d ${shellQuoted(example.body)}`
    ].filter(Boolean).join(' ')
  )
  const params = Object.entries(entry.params).map(([name, text]) => [html`<code>${name}</code>`, text])
  return html`
    <div class="stack">
      ${params.length > 0 && html`<${Facts} items=${params} />`}
      ${commands.map((command) => html`<div class="api-example"><pre class="code">${command}</pre><${CopyButton} text=${command} /></div>`)}
    </div>
  `
}

/** @type {import('../kit/index.js').Column<Entry>[]} */
const COLUMNS = [
  {
    title: 'Method',
    cell: (entry) => html`<${Badge} tone=${entry.needsWritable ? 'warn' : entry.method === 'GET' ? 'info' : 'neutral'}>${entry.method}<//>`
  },
  { title: 'Path', cell: (entry) => html`<span class="mono break">${entry.path}</span>`, class: 'api-path' },
  {
    title: 'Description',
    cell: (entry) => entry.summary + (entry.needsWritable ? ' Needs a writable console.' : ''),
    wide: true
  }
]

function ApiIndex() {
  const index = useApi('/api')
  const [{ q = '' }, setQuery] = useQuery()
  /** @param {Entry} entry */
  const matches = (entry) => `${entry.method} ${entry.path} ${entry.summary}`.toLowerCase().includes(q.toLowerCase())
  return html`
    <${Page} title="API" subtitle="The pages use these routes, and scripts can too. An error is a status and a sentence in JSON."
      actions=${html`<${SearchBox} label="Filter routes" value=${q} onChange=${(/** @type {string} */ text) => setQuery({ q: text })} />`}>
      <${Async} of=${index}>
        ${(/** @type {{ routes: Entry[] }} */ data) => html`
          <${Card} flush>
            <${Table} label="Routes" rows=${data.routes.filter(matches)} columns=${COLUMNS} empty="No route matches"
              rowKey=${(/** @type {Entry} */ entry) => `${entry.method} ${entry.path}`}
              detail=${(/** @type {Entry} */ entry) => html`<${Details} entry=${entry} />`} />
          <//>
        `}
      <//>
    <//>
  `
}

/** @type {import('../kit/index.js').PageRoute[]} */
export const routes = [{ path: '/api-index', component: ApiIndex, nav: { label: 'API', icon: 'code', order: 90 } }]
