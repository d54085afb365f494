import {
  Async,
  Badge,
  Button,
  Card,
  Chart,
  Facts,
  formatBytes,
  formatCount,
  formatDuration,
  formatPercent,
  formatRate,
  html,
  Notice,
  Page,
  plural,
  Segmented,
  Stat,
  Stats,
  Table,
  useApi,
  useQuery,
  useSession
} from '../kit/index.js'
import { GroupProblems, useGroupProblems } from './group-problems.js'
import { Findings, HealthBadge, PassedChecks, useHealth } from './health.js'
import { TopicLink } from './links.js'
import { usePolling } from './lists.js'
import { formatSum } from './missing.js'

/**
 * @typedef {import('./types.js').TopicRow} TopicRow
 * @typedef {{clusterId: string | null, nodeId: number | null, topics: number, partitions: number, sizeBytes: number,
 *   largestTopics: TopicRow[], warnings: string[], missing: import('./types.js').Missing[]}} Totals
 * @typedef {{time: number, bytesIn: number, bytesOut: number, recordsIn: number, produceRequests: number,
 *   fetchRequests: number, otherRequests: number, produceP50: number | null, produceP99: number | null}} Sample
 * @typedef {{name: string, requests: number, errors: number, p50: number | null, p99: number | null}} ApiRow
 * @typedef {{name: string, used: number, limit: import('./types.js').Long, rejections: number}} Budget
 * @typedef {{ready: boolean, status: string, started: number, now: number,
 *   listeners: {name: string, protocol: string, connections: number, failedLogins: number}[],
 *   directories: {path: string, totalBytes: number, freeBytes: number, full: boolean, failure: string | null}[],
 *   budgets: Budget[], apis: ApiRow[]}} BrokerState
 */

const WINDOWS = [
  { value: '1', label: '1 min' },
  { value: '5', label: '5 min' },
  { value: '15', label: '15 min' }
]

/** The share of a budget from which it counts as nearly used. */
const NEARLY_USED = 0.8

/** The budgets whose names in the metrics are not clear without their underscores. @type {Record<string, string>} */
const BUDGET_TITLES = {
  state_bytes: 'Memory for all stored state',
  schema_bytes: 'Memory for schemas',
  remote_segment_bytes: 'Memory for the list of remote segments',
  metadata_bytes: 'Memory for configs, ACLs and credentials',
  group_member_bytes: 'Memory for group members',
  committed_offset_bytes: 'Memory for committed offsets',
  transaction_partitions: 'Partitions in open transactions',
  fetch_session_partitions: 'Partitions in fetch sessions',
  share_ranges: 'Record ranges of share groups',
  request_elements: 'Elements in one request',
  request_memory_bytes: 'Memory for one request',
  request_decompressed_bytes: 'Decompressed size of one request',
  connection_memory_bytes: 'Memory for connections',
  login_memory_bytes: 'Memory for logins',
  receive_memory_bytes: 'Memory for incoming requests'
}

/** @param {number} bytes */
const formatByteRate = (bytes) => formatRate(bytes, 'B')

/** @type {import('../kit/index.js').Column<TopicRow>[]} */
const TOPIC_COLUMNS = [
  { title: 'Topic', cell: (row) => html`<${TopicLink} topic=${row.name} />` },
  { title: 'Partitions', numeric: true, wide: true, cell: (row) => formatCount(row.partitions) },
  { title: 'Size', numeric: true, cell: (row) => formatSum(row.sizeBytes, row.unknownPartitions, formatBytes) }
]

/** @type {import('../kit/index.js').Column<ApiRow>[]} */
const API_COLUMNS = [
  { title: 'API', cell: (row) => html`<span class="break">${row.name}</span>` },
  { title: 'Requests', numeric: true, cell: (row) => formatCount(row.requests) },
  { title: 'Errors', numeric: true, wide: true, cell: (row) => formatCount(row.errors) },
  { title: 'Median', numeric: true, wide: true, cell: (row) => formatDuration(row.p50) },
  { title: 'p99', numeric: true, cell: (row) => formatDuration(row.p99) }
]

export function Overview() {
  const { mode, inCluster } = useSession()
  const isLive = mode === 'broker'
  const totals = useApi('/api/overview', usePolling(5000))
  const broker = useApi(isLive && totals.last?.mayDescribeCluster ? '/api/broker' : null, { everyMs: 5000 })
  /** @type {BrokerState | undefined} */
  const state = totals.error ? broker.last : broker.data
  const health = useHealth()
  const isUnready = state && !state.ready
  const groups = useGroupProblems()
  const objection = isUnready ? html`<${Badge} tone="bad">Not ready<//>` : groups?.total && html`<${Badge} tone="warn">Groups need attention<//>`
  const badges = objection && health.data?.status === 'ok' ? objection : html`<${HealthBadge} of=${health} />`
  const actions = html`<${Button} href="/broker" icon="file">Broker configs<//>`
  return html`<${Page} title="Overview" badges=${badges} actions=${actions}>
    <${Findings} of=${health} />
    ${isUnready && html`<${Notice} tone="bad" title="This node is not ready">${state.status}<//>`}
    <${GroupProblems} of=${groups} />
    <${PassedChecks} of=${health} />
    <${Async} of=${totals}>
      ${(/** @type {Totals & {mayDescribeCluster: boolean}} */ data) => html`<div class="stack">
        ${data.warnings.map((warning) => html`<${Notice} tone="warn">${warning}<//>`)}
        <${Stats}>
          <${Stat} label="Topics" value=${formatCount(data.topics)} />
          <${Stat} label="Partitions" value=${formatCount(data.partitions)} />
          <${Stat} label="Size" value=${formatSum(data.sizeBytes, data.missing.length, formatBytes)}
            hint=${inCluster && 'One replica of each partition'} />
          ${state && html`<${Stat} label="Connections"
            value=${formatCount(state.listeners.reduce((sum, one) => sum + one.connections, 0))} />`}
          ${state && html`<${Stat} label="Uptime" value=${formatDuration(state.now - state.started)} />`}
        <//>
        ${isLive && (data.mayDescribeCluster
          ? html`<${Traffic} />`
          : html`<${Notice} tone="info">Traffic and the broker's state need the permission Describe on the cluster.<//>`)}
        <div class="overview-cards">
          <${Card} title="Largest topics" flush actions=${html`<a href="/topics">All topics</a>`}>
            <${Table} label="Largest topics" rows=${data.largestTopics} rowKey="name" columns=${TOPIC_COLUMNS} empty="No topics yet." />
          <//>
          <${Identity} totals=${data} state=${state} nodes=${health.data?.nodes} />
          ${state && html`<${Capacity} state=${state} />`}
          ${
            state &&
            html`<${Card} title="Requests since startup" subtitle="A fetch includes its wait for records." flush>
            <${Table} label="Requests" rows=${state.apis} rowKey="name" columns=${API_COLUMNS} pageSize=${16}
              empty="No client has sent a request yet." />
          <//>`
          }
        </div>
      </div>`}
    <//>
  <//>`
}

function Traffic() {
  const { inCluster, nodeId } = useSession()
  const [query, setQuery] = useQuery()
  const minutes = WINDOWS.find(({ value }) => value === query.minutes)?.value ?? '5'
  const traffic = useApi('/api/broker/traffic', { everyMs: 2000 })
  return html`<section class="stack" aria-label="Traffic">
    <div class="row">
      <h2 class="grow section-title">${inCluster ? `Traffic of node ${nodeId}` : 'Traffic'}</h2>
      <${Segmented} label="Time range" options=${WINDOWS} value=${minutes}
        onChange=${(/** @type {string} */ value) => setQuery({ minutes: value })} />
    </div>
    <${Async} of=${traffic}>
      ${(/** @type {{samples: Sample[]}} */ data) => html`<${Graphs} all=${data.samples} windowMs=${Number(minutes) * 60_000} />`}
    <//>
  </section>`
}

/** @param {{all: Sample[], windowMs: number}} props */
function Graphs({ all, windowMs }) {
  const newest = all.at(-1)?.time ?? 0
  const samples = all.filter(({ time }) => time >= newest - windowMs)
  /** @param {string} title @param {(value: number) => string} format @param {[string, keyof Sample][]} lines */
  const graph = (title, format, lines) => html`<${Card} title=${title}>
    <${Chart} label=${title} height=${150} format=${format} isBytes=${format === formatByteRate}
      times=${samples.map(({ time }) => time)}
      series=${lines.map(([label, field]) => ({ label, values: samples.map((sample) => sample[field]) }))} />
  <//>`
  return html`<div class="overview-cards">
    ${graph('Throughput', formatByteRate, [
      ['In', 'bytesIn'],
      ['Out', 'bytesOut']
    ])}
    ${graph('Records', formatRate, [['In', 'recordsIn']])}
    ${graph('Produce latency', formatDuration, [
      ['Median', 'produceP50'],
      ['p99', 'produceP99']
    ])}
    ${graph('Requests', formatRate, [
      ['Produce', 'produceRequests'],
      ['Fetch', 'fetchRequests'],
      ['Other', 'otherRequests']
    ])}
  </div>`
}

/** @param {{totals: Totals, state?: BrokerState, nodes?: import('./health.js').Health['nodes']}} props */
function Identity({ totals, state, nodes }) {
  const session = useSession()
  const version = nodes?.find(({ id }) => id === totals.nodeId)?.version
  const items = [
    ['Cluster id', html`<span class="mono break">${totals.clusterId ?? 'unknown'}</span>`],
    ['Node id', totals.nodeId ?? 'unknown'],
    version && ['Version', version],
    ...(session.mode === 'directory'
      ? session.directories.map((path) => ['Directory', html`<span class="mono break">${path}</span>`])
      : []),
    ...(state?.listeners ?? []).map((one) => [
      'Listener',
      [
        one.name === one.protocol ? one.name : `${one.name} (${one.protocol})`,
        plural(one.connections, 'connection'),
        ...(one.failedLogins > 0 ? [plural(one.failedLogins, 'failed login')] : [])
      ].join(', ')
    ]),
    ['Console', session.writable ? 'Writable' : 'Read-only']
  ]
  return html`<${Card} title=${session.mode === 'broker' ? 'Broker' : 'Data directory'}><${Facts} items=${items} /><//>`
}

/** @param {{state: BrokerState}} props */
function Capacity({ state }) {
  const pressed = state.budgets.filter(isNearlyUsed)
  const others = state.budgets.filter((budget) => !pressed.includes(budget))
  return html`<${Card} title="Disks and budgets">
    <div class="stack">
      ${state.directories.map(
        (disk) => html`<${Meter} name=${disk.path} used=${disk.totalBytes - disk.freeBytes} limit=${disk.totalBytes} format=${formatBytes}
        problem=${disk.failure ?? (disk.full ? 'full' : null)} />`
      )}
      ${pressed.map(budgetMeter)}
      <details>
        <summary>${pressed.length === 0 ? 'No budget is nearly used' : plural(others.length, 'other budget')}</summary>
        <div class="stack">${others.map(budgetMeter)}</div>
      </details>
    </div>
  <//>`
}

/** A full cache of fetch sessions evicts, which is normal. @param {Budget} budget */
const isNearlyUsed = ({ name, used, limit, rejections }) =>
  !name.startsWith('fetch_session') && (rejections > 0 || (Number(limit) > 0 && used >= NEARLY_USED * Number(limit)))

/** @param {Budget} budget */
function budgetMeter({ name, used, limit, rejections }) {
  const title = BUDGET_TITLES[name] ?? name[0].toUpperCase() + name.slice(1).replaceAll('_', ' ')
  return html`<${Meter} name=${title} hint=${name} used=${used} limit=${Number(limit)} format=${name.endsWith('_bytes') ? formatBytes : formatCount}
    problem=${rejections > 0 ? `reached ${plural(rejections, 'time')}` : null} />`
}

/** @param {{name: string, hint?: string, used: number, limit: number, format: (value: number) => string, problem: string | null}} props */
function Meter({ name, hint, used, limit, format, problem }) {
  const isLimited = limit > 0 && Number.isSafeInteger(limit) && limit !== 2 ** 31 - 1
  const share = isLimited ? Math.min(1, used / limit) : 0
  return html`<div class="usage">
    <div class="row small">
      <span class="usage-name break grow" title=${hint}>${name}</span>
      ${problem && html`<${Badge} tone="warn">${problem}<//>`}
      <span class="muted num">${format(used)}${isLimited ? ` of ${format(limit)}` : ', no limit'}</span>
    </div>
    <div class="usage-track" role="img" aria-label=${`${formatPercent(share)} used`}>
      <div class=${share > 0.9 ? 'usage-fill usage-high' : 'usage-fill'} style=${{ width: `${share * 100}%` }}></div>
    </div>
  </div>`
}
