import { Async, Badge, Card, formatCount, html, Notice, Page, Stat, Stats, Table, url, useApi, useSession } from '../kit/index.js'
import { logUrl } from './links.js'
import { Pager, useList, usePolling } from './lists.js'
import { REPLICA_COLUMNS, ReplicationBadge } from './replicas.js'

/**
 * @typedef {{id: number, roles: string[], state: string | null, rack: string | null, listeners: string[], leaders: number,
 *   replicas: number, outOfSync: number}} NodeRow
 * @typedef {{topic: string, partition: number, replication: import('./types.js').Replication}} Problem
 * @typedef {{activeController: number | null, nodes: NodeRow[], partitions: number, offline: number, underMinIsr: number,
 *   underReplicated: number, reassigning: number, problems: Problem[], total: number}} State
 */

/** @type {Record<string, [import('../kit/index.js').Tone, string]>} */
const BROKER_STATES = { unfenced: ['good', 'running'], stopping: ['warn', 'stopping'], fenced: ['bad', 'fenced'] }

/** @type {import('../kit/index.js').Column<Problem>[]} */
const PROBLEM_COLUMNS = [
  { title: 'Partition', cell: (row) => html`<a class="break" href=${logUrl(row.topic, row.partition)}>${row.topic}-${row.partition}</a>` },
  { title: 'State', cell: (row) => html`<${ReplicationBadge} of=${row.replication} />` },
  ...REPLICA_COLUMNS
]

export function Cluster() {
  const list = useList('')
  const state = useApi(url('/api/cluster', { page: list.page }), usePolling(3000))
  return html`<${Page} title="Cluster" subtitle=${`As node ${useSession().nodeId} sees it. The counts include the internal topics.`}>
    <${Async} of=${state}>
      ${(/** @type {State} */ data) => html`<div class="stack">
        ${data.activeController === null &&
        html`<${Notice} tone="bad" title="This node knows no active controller">What this page shows may be out of date.<//>`}
        <${Totals} state=${data} />
        <${Nodes} state=${data} />
        <${Card} title="Partitions that need attention" flush>
          <${Table} label="Partitions that need attention" rows=${data.problems} columns=${PROBLEM_COLUMNS}
            empty="Every partition has a leader, and all its replicas are in sync." />
          <${Pager} list=${list} total=${data.total} />
        <//>
      </div>`}
    <//>
  <//>`
}

/** @param {{state: State}} props */
function Totals({ state }) {
  /** @param {string} label @param {number} count @param {string} tone @param {string} hint */
  const stat = (label, count, tone, hint) =>
    html`<${Stat} label=${label} value=${formatCount(count)} tone=${count > 0 ? tone : undefined} hint=${hint} />`
  return html`<${Stats}>
    <${Stat} label="Partitions" value=${formatCount(state.partitions)} hint=${`${formatCount(state.reassigning)} being reassigned`} />
    ${stat('Under-replicated', state.underReplicated, 'warn', 'A replica is out of sync')}
    ${stat('Under min ISR', state.underMinIsr, 'bad', 'acks=all is rejected')}
    ${stat('Offline', state.offline, 'bad', 'There is no leader')}
  <//>`
}

/** @param {{state: State}} props */
function Nodes({ state }) {
  const { nodeId } = useSession()
  /** @param {string} title @param {'leaders' | 'replicas' | 'outOfSync'} field @param {boolean} wide */
  const count = (title, field, wide) => ({
    title,
    wide,
    numeric: true,
    cell: (/** @type {NodeRow} */ row) => formatCount(row.state === null ? null : row[field])
  })
  /** @type {(import('../kit/index.js').Column<NodeRow> | false)[]} */
  const columns = [
    { title: 'Node', cell: (row) => html`${row.id} ${row.id === nodeId && html`<span class="muted small nowrap">this node</span>`}` },
    {
      title: 'State',
      cell: (row) => html`<div class="row">
        ${row.state && html`<${Badge} tone=${BROKER_STATES[row.state][0]}>${BROKER_STATES[row.state][1]}<//>`}
        ${row.id === state.activeController && html`<${Badge} tone="info">active controller<//>`}
      </div>`
    },
    { title: 'Roles', wide: true, cell: (row) => row.roles.join(', ') },
    { title: 'Listeners', wide: true, cell: (row) => row.listeners.map((one) => html`<div class="mono small break">${one}</div>`) },
    state.nodes.some(({ rack }) => rack !== null) && { title: 'Rack', wide: true, cell: (row) => row.rack ?? '–' },
    count('Leaders', 'leaders', true),
    count('Replicas', 'replicas', true),
    count('Out of sync', 'outOfSync', false)
  ]
  return html`<${Card} title="Nodes" flush><${Table} label="Nodes" rows=${state.nodes} rowKey="id" columns=${columns} /><//>`
}
