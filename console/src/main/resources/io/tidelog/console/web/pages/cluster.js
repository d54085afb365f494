import { Async, Badge, Card, Empty, formatCount, html, Page, plural, Stat, Stats, Table, url, useApi, useSession } from '../kit/index.js'
import { Findings, HealthBadge, useHealth } from './health.js'
import { logUrl } from './links.js'
import { Pager, useList, usePolling } from './lists.js'
import { REPLICA_COLUMNS, ReplicationBadge } from './replicas.js'

/**
 * @typedef {import('./health.js').Health} Health
 * @typedef {{id: number, roles: string[], state: string | null, rack: string | null, listeners: string[], leaders: number,
 *   replicas: number, outOfSync: number}} NodeRow
 * @typedef {{topic: string, partition: number, replication: import('./types.js').Replication}} Problem
 * @typedef {{activeController: number | null, nodes: NodeRow[], partitions: number, reassigning: number, problems: Problem[],
 *   total: number}} State
 * @typedef {{state: State, health?: Health, down: number[], isStale: boolean}} View
 */

/** @type {Record<string, import('../kit/index.js').Tone>} */
const NODE_TONES = { running: 'good', stopping: 'warn', fenced: 'bad', down: 'bad', unknown: 'neutral' }

const UNKNOWN = html`<span class="muted">unknown</span>`

/** @type {import('../kit/index.js').Column<Problem>[]} */
const PROBLEM_COLUMNS = [
  { title: 'Partition', cell: (row) => html`<a class="break" href=${logUrl(row.topic, row.partition)}>${row.topic}-${row.partition}</a>` },
  { title: 'State', cell: (row) => html`<${ReplicationBadge} of=${row.replication} />` },
  ...REPLICA_COLUMNS
]

/**
 * The metadata still has a dead broker as a leader and in the ISR, until an active controller fences it.
 * @param {State} state
 * @param {Health} [health]
 * @returns {View}
 */
function viewOf(state, health) {
  const down = (health?.nodes ?? []).filter((node) => node.state === 'down').map(({ id }) => id)
  const awaitsFencing = state.nodes.some((node) => down.includes(node.id) && node.state !== null && node.state !== 'fenced')
  return { state, health, down, isStale: health?.quorum?.state !== 'active' || awaitsFencing }
}

export function Cluster() {
  const list = useList('')
  const state = useApi(url('/api/cluster', { page: list.page }), usePolling(3000))
  const health = useHealth()
  /** @param {View} view */
  const content = (view) => html`<div class="stack">
    <${Findings} of=${health} />
    <${Totals} ...${view} />
    <${Nodes} ...${view} />
    <${Problems} ...${view} list=${list} />
  </div>`
  return html`<${Page} title="Cluster" badges=${html`<${HealthBadge} of=${health} />`}
    subtitle=${`As node ${useSession().nodeId} sees it. The counts include the internal topics.`}>
    <${Async} of=${state}>${(/** @type {State} */ data) => content(viewOf(data, health.data))}<//>
  <//>`
}

/** @param {View} view */
function Totals({ state, health, isStale }) {
  /** A consequence is named only while it applies. @param {string} label @param {string} name @param {string} consequence */
  const stat = (label, name, consequence) => {
    const found = health?.findings.find(({ finding }) => finding === name)
    return found
      ? html`<${Stat} label=${label} value=${formatCount(found.count)} tone=${found.status === 'failed' ? 'bad' : 'warn'} hint=${consequence} />`
      : html`<${Stat} label=${label} value=${isStale ? UNKNOWN : '0'} />`
  }
  return html`<${Stats}>
    <${QuorumStat} quorum=${health?.quorum} />
    <${Stat} label="Partitions" value=${formatCount(state.partitions)}
      hint=${state.reassigning > 0 && `${formatCount(state.reassigning)} being reassigned`} />
    ${stat('Under-replicated', 'under-replicated', 'A replica is out of sync')}
    ${stat('Under min ISR', 'under-min-isr', 'acks=all is rejected')}
    ${stat('Offline', 'offline-partitions', 'There is no leader')}
  <//>`
}

/** @param {{quorum?: import('./health.js').Quorum | null}} props */
function QuorumStat({ quorum }) {
  if (quorum?.state === 'no-controller') return html`<${Stat} label="Quorum" value="No leader" tone="bad" hint="Metadata cannot change" />`
  if (!quorum || quorum.survives === null) return html`<${Stat} label="Quorum" value=${UNKNOWN} />`
  const { voters, survives } = quorum
  const up = voters.filter(({ isUp }) => isUp).length
  return html`<${Stat} label="Quorum" value=${`${up} of ${voters.length}`} tone=${up < voters.length ? 'warn' : undefined}
    hint=${survives > 0 ? `Survives ${plural(survives, 'failure')}` : 'Survives no failure'} />`
}

/** @param {View} view */
function Nodes({ state, health, down, isStale }) {
  const { nodeId } = useSession()
  /** @param {NodeRow} row */
  const checked = (row) => health?.nodes.find(({ id }) => id === row.id)
  /** @param {NodeRow} row */
  const stateOf = (row) => {
    const found = checked(row)?.state ?? 'unknown'
    return found === 'running' && row.state === 'stopping' ? row.state : found
  }
  /** @param {string} title @param {boolean} wide @param {(row: NodeRow) => import('../kit/index.js').Children} value */
  const ofBroker = (title, wide, value) => ({
    title,
    wide,
    numeric: true,
    cell: (/** @type {NodeRow} */ row) => (row.state === null ? '–' : value(row))
  })
  // A voter that has never registered is not in the metadata.
  const unregistered = (health?.nodes ?? [])
    .filter((node) => !state.nodes.some(({ id }) => id === node.id))
    .map(({ id }) => ({ id, roles: ['controller'], state: null, rack: null, listeners: [] }))
  /** @type {(import('../kit/index.js').Column<NodeRow> | false)[]} */
  const columns = [
    { title: 'Node', cell: (row) => html`${row.id} ${row.id === nodeId && html`<span class="muted small nowrap">this node</span>`}` },
    { title: 'State', cell: (row) => html`<${Badge} tone=${NODE_TONES[stateOf(row)]}>${stateOf(row)}<//>` },
    { title: 'Version', wide: true, cell: (row) => checked(row)?.version ?? UNKNOWN, class: 'nowrap' },
    { title: 'Quorum', cell: (row) => html`<${QuorumRole} node=${row} quorum=${health?.quorum} />` },
    { title: 'Roles', wide: true, cell: (row) => row.roles.join(', ') },
    { title: 'Listeners', wide: true, cell: (row) => row.listeners.map((one) => html`<div class="mono small break">${one}</div>`) },
    state.nodes.some(({ rack }) => rack !== null) && { title: 'Rack', wide: true, cell: (row) => row.rack ?? '–' },
    ofBroker('Leaders', true, (row) => formatCount(down.includes(row.id) ? 0 : row.leaders)),
    ofBroker('Replicas', true, (row) => formatCount(row.replicas)),
    ofBroker('Out of sync', false, (row) => (down.includes(row.id) ? formatCount(row.replicas) : isStale ? UNKNOWN : formatCount(row.outOfSync)))
  ]
  return html`<${Card} title="Nodes" flush>
    <${Table} label="Nodes" rows=${[...state.nodes, ...unregistered]} rowKey="id" columns=${columns} />
  <//>`
}

/** @param {{node: NodeRow, quorum?: import('./health.js').Quorum | null}} props */
function QuorumRole({ node, quorum }) {
  if (quorum?.state === 'active' && quorum.leader === node.id) return html`<${Badge} tone="info">active controller<//>`
  const voter = quorum?.voters.find(({ id }) => id === node.id)
  if (voter) return voter.isUp === false ? html`<${Badge} tone="bad">voter, down<//>` : 'voter'
  return quorum?.voters.length || !node.roles.includes('controller') ? 'observer' : UNKNOWN
}

/** @param {number[]} down @param {Problem['replication']} replication */
function without(down, replication) {
  const replicas = replication.replicas.map((one) => ({ ...one, inSync: one.inSync && !down.includes(one.broker) }))
  if (replication.leader === null || down.includes(replication.leader)) return { ...replication, replicas, leader: null, state: 'offline' }
  const isUnderMinIsr = replication.state === 'under-replicated' && replicas.filter(({ inSync }) => inSync).length < replication.minIsr
  return { ...replication, replicas, state: isUnderMinIsr ? 'under-min-isr' : replication.state }
}

/** @param {View & {list: ReturnType<typeof useList>}} view */
function Problems({ state, down, isStale, list }) {
  const rows = state.problems.map((row) => ({ ...row, replication: without(down, row.replication) }))
  const empty = isStale
    ? html`<${Empty} title="The state of the partitions is unknown." />`
    : html`<${Empty} icon="check" title="Every partition has a leader, and all its replicas are in sync." />`
  return html`<${Card} title="Partitions that need attention" flush
    subtitle=${isStale && "This node's metadata may be out of date, so partitions may be missing here."}>
    <${Table} label="Partitions that need attention" rows=${rows} columns=${PROBLEM_COLUMNS} empty=${empty} />
    <${Pager} list=${list} total=${state.total} />
  <//>`
}
