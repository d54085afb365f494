// The replicas of a partition in a cluster.

import { Badge, Card, formatCount, html, Notice, Table, useSession } from '../kit/index.js'
import { formatOffset } from './lists.js'

/**
 * @typedef {import('./types.js').Replica} Replica
 * @typedef {import('./types.js').Replication} Replication
 */

/** @type {Record<string, [import('../kit/index.js').Tone, string]>} */
const STATES = {
  offline: ['bad', 'no leader'],
  unavailable: ['bad', 'offsets unavailable'],
  'under-min-isr': ['bad', 'under min ISR'],
  'under-replicated': ['warn', 'under-replicated'],
  reassigning: ['info', 'reassigning']
}

/** Nothing for a partition that is fine. @param {{of: Replication | null}} props */
export function ReplicationBadge({ of }) {
  const state = of && STATES[of.state]
  return state && html`<${Badge} tone=${state[0]}>${state[1]}<//>`
}

/** @param {{of: import('./types.js').Unavailable}} props */
export function UnavailableNotice({ of }) {
  const parts = of.message.split('`').map((part, index) => (index % 2 ? html`<code>${part}</code>` : part))
  return html`<${Notice} tone="bad" title="Offsets are unavailable">${parts}<//>`
}

/** @param {Replica[]} replicas */
const ids = (replicas) => html`<span class="nowrap">${replicas.map(({ broker }) => broker).join(', ') || '–'}</span>`

/** Null unless the lag of every follower is known. @param {Replication} replication */
function maxLag({ leader, replicas }) {
  const lags = replicas.filter(({ broker }) => broker !== leader).map(({ lag }) => lag)
  return lags.length === 0 || lags.includes(null) ? null : Math.max(...lags.map(Number))
}

/** @type {import('../kit/index.js').Column<{replication: Replication}>[]} */
export const REPLICA_COLUMNS = [
  { title: 'Leader', cell: (row) => row.replication.leader ?? '–' },
  { title: 'Replicas', wide: true, cell: (row) => ids(row.replication.replicas) },
  { title: 'ISR', cell: (row) => ids(row.replication.replicas.filter(({ inSync }) => inSync)) }
]

/** @type {import('../kit/index.js').Column<{replication: Replication}>} */
export const LAG_COLUMN = { title: 'Follower lag', numeric: true, wide: true, cell: (row) => formatCount(maxLag(row.replication)) }

/** @param {{replication: Replication}} props */
export function ReplicasCard({ replication }) {
  const { nodeId } = useSession()
  const { leader, leaderEpoch, minIsr, replicas, stallReason, unavailable } = replication
  /** @type {import('../kit/index.js').Column<Replica>[]} */
  const columns = [
    { title: 'Broker', cell: (row) => html`${row.broker} ${row.broker === nodeId && html`<span class="muted small">this node</span>`}` },
    { title: 'Role', cell: (row) => (row.broker === leader ? 'leader' : 'follower') },
    {
      title: 'State',
      cell: (row) => html`<div class="row">
        <${Badge} tone=${row.inSync ? 'good' : 'warn'}>${row.inSync ? 'in sync' : 'out of sync'}<//>
        ${row.fenced && html`<${Badge} tone="bad">fenced<//>`}
        ${row.move && html`<${Badge} tone="info">${row.move}<//>`}
        ${row.broker === nodeId && stallReason && html`<${Badge} tone="bad">stalled<//><span class="muted small">${stallReason}</span>`}
      </div>`
    },
    { title: 'Log end offset', numeric: true, wide: true, cell: (row) => formatOffset(row.logEndOffset) },
    { title: 'Lag', numeric: true, cell: (row) => (row.broker === leader ? '' : formatCount(row.lag)) }
  ]
  return html`${unavailable && html`<${UnavailableNotice} of=${unavailable} />`}
  <${Card} title="Replicas" flush actions=${html`<${ReplicationBadge} of=${replication} />`}
    subtitle=${`Leader epoch ${leaderEpoch}. Produce with acks=all needs ${minIsr} in sync. Lag counts offsets behind the leader's log.`}>
    <${Table} label="Replicas" rows=${replicas} rowKey="broker" columns=${columns} />
  <//>`
}
