import {
  Async,
  Badge,
  Button,
  Card,
  Checkbox,
  formatBytes,
  formatCount,
  html,
  Page,
  plural,
  SearchBox,
  Table,
  url,
  useApi,
  useSession,
  useState
} from '../kit/index.js'
import { StaleMetadata } from './health.js'
import { TopicLink } from './links.js'
import { Pager, useList, usePolling } from './lists.js'
import { formatSum } from './missing.js'
import { CreateTopicDialog } from './topic-dialogs.js'

/** @typedef {import('./types.js').TopicRow} TopicRow */

/** @type {import('../kit/index.js').Column<TopicRow>[]} */
const COLUMNS = [
  { title: 'Topic', sortKey: 'name', cell: (row) => html`<${TopicLink} topic=${row.name} /> <${TopicBadges} topic=${row} />` },
  { title: 'Partitions', sortKey: 'partitions', numeric: true, cell: (row) => formatCount(row.partitions) },
  { title: 'Offsets', sortKey: 'offsets', numeric: true, wide: true, cell: (row) => formatSum(row.offsets, row.unknownPartitions) },
  { title: 'Size', sortKey: 'size', numeric: true, cell: (row) => formatSum(row.sizeBytes, row.unknownPartitions, formatBytes) }
]

/** @type {import('../kit/index.js').Column<TopicRow>[]} */
const CLUSTER_COLUMNS = [
  ...COLUMNS.slice(0, 2),
  { title: 'Replicas', numeric: true, wide: true, cell: (row) => formatCount(row.replicationFactor) },
  ...COLUMNS.slice(2)
]

/** @param {{topic: TopicRow}} props */
export function TopicBadges({ topic }) {
  return html`${topic.internal && html`<${Badge}>internal<//> `}
    ${topic.compacted && html`<${Badge} tone="info">compacted<//> `}
    ${topic.offlinePartitions > 0 && html`<${Badge} tone="bad">${topic.offlinePartitions} offline<//> `}
    ${topic.underReplicatedPartitions > 0 && html`<${Badge} tone="warn">${topic.underReplicatedPartitions} under-replicated<//>`}`
}

export function Topics() {
  const { writable, inCluster } = useSession()
  const list = useList('name')
  const [isCreating, setCreating] = useState(false)
  const topics = useApi(url('/api/topics', { ...list.params, q: list.text, internal: list.query.internal }), usePolling(5000))
  const actions = writable && html`<${Button} kind="primary" icon="plus" onClick=${() => setCreating(true)}>Create topic<//>`
  return html`<${Page} title="Topics" subtitle=${topics.data && plural(topics.data.total, 'topic')} actions=${actions}>
    <div class="stack">
      ${inCluster && html`<${StaleMetadata} />`}
      <div class="toolbar">
        <${SearchBox} label="Filter topics" value=${list.query.q ?? ''} onChange=${(/** @type {string} */ q) => list.filter({ q })} />
        <${Checkbox} label="Show internal topics" checked=${list.query.internal === 'true'}
          onChange=${(/** @type {boolean} */ on) => list.filter({ internal: on ? 'true' : null })} />
      </div>
      <${Async} of=${topics}>
        ${(/** @type {{topics: TopicRow[], total: number}} */ data) => html`<${Card} flush>
          <${Table} label="Topics" rows=${data.topics} rowKey="name" columns=${inCluster ? CLUSTER_COLUMNS : COLUMNS} ...${list.table}
            empty=${list.text ? 'No topic matches the filter.' : 'No topics yet.'} />
          <${Pager} list=${list} total=${data.total} />
        <//>`}
      <//>
    </div>
    ${isCreating && html`<${CreateTopicDialog} onClose=${() => setCreating(false)} />`}
  <//>`
}
