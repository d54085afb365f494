import {
  Async,
  Badge,
  Button,
  Card,
  formatBytes,
  formatCount,
  html,
  navigate,
  Page,
  plural,
  Table,
  Tabs,
  url,
  useApi,
  useQuery,
  useRef,
  useSession,
  useState
} from '../kit/index.js'
import { TopicClients } from './clients.js'
import { TopicConfigs } from './configs.js'
import { GroupList } from './groups.js'
import { StaleMetadata } from './health.js'
import { logUrl, recordsUrl, topicUrl } from './links.js'
import { Pager, useList, usePolling } from './lists.js'
import { formatSum } from './missing.js'
import { ProduceDialog } from './produce-dialog.js'
import { Records } from './records.js'
import { LAG_COLUMN, REPLICA_COLUMNS, ReplicationBadge } from './replicas.js'
import { AddPartitionsDialog, DeleteTopicDialog } from './topic-dialogs.js'
import { TopicBadges } from './topics.js'

/**
 * @typedef {import('./types.js').TopicRow} TopicRow
 * @typedef {import('./types.js').Long | null} Offset
 * @typedef {{partition: number, startOffset: Offset, lastStableOffset: Offset, endOffset: Offset,
 *   sizeBytes: number | null, segments: number | null, error: string | null, local: boolean,
 *   replication: import('./types.js').Replication}} PartitionRow
 */

/** @param {{params: {topic: string}}} props */
export function Topic({ params: { topic: name } }) {
  const { mode, writable } = useSession()
  const [query] = useQuery()
  // A dialog keeps the topic that it was opened for, and so its draft, if the topic is deleted or a poll fails.
  const [dialog, setDialog] = useState(/** @type {{form: import('preact').ComponentType<any>, topic: TopicRow} | null} */ (null))
  const [changes, setChanges] = useState(0)
  const result = useApi(url('/api/topics/:topic', { topic: name }), usePolling(5000))
  /** @type {TopicRow | undefined} */
  const topic = result.data ?? undefined
  const tabs = [
    { id: 'records', label: 'Records' },
    { id: 'partitions', label: 'Partitions', count: topic?.partitions },
    { id: 'groups', label: 'Groups' },
    ...(mode === 'broker' ? [{ id: 'clients', label: 'Clients' }] : []),
    { id: 'configs', label: 'Configs' }
  ]
  const tab = tabs.find(({ id }) => id === query.tab)?.id ?? 'records'
  /** Where the user left each tab, with its search. */
  const left = useRef(/** @type {Map<string, string>} */ (new Map()))
  const openTab = (/** @type {string} */ id) => {
    left.current.set(topicUrl(name, tab), location.pathname + location.search)
    navigate(left.current.get(topicUrl(name, id)) ?? topicUrl(name, id === 'records' ? undefined : id))
  }
  const dialogProps = {
    ...dialog,
    onClose: () => setDialog(null),
    onDone: () => {
      setDialog(null)
      setChanges(changes + 1)
      result.reload()
    }
  }
  const actions =
    writable &&
    topic &&
    !topic.internal &&
    html`
    <${Button} kind="primary" icon="plus" onClick=${() => setDialog({ form: ProduceDialog, topic })}>Produce<//>
    <${Button} onClick=${() => setDialog({ form: AddPartitionsDialog, topic })}>Add partitions<//>
    <${Button} icon="trash" onClick=${() => setDialog({ form: DeleteTopicDialog, topic })}>Delete<//>`
  const subtitle =
    topic &&
    html`${plural(topic.partitions, 'partition')} ·${' '}
    ${topic.replicationFactor !== null && `replication factor ${topic.replicationFactor} · `}
    ${topic.offsets === null ? 'size unknown' : formatSum(topic.offsets, topic.unknownPartitions, (count) => plural(count, 'offset'))}
    ${topic.sizeBytes !== null && ` · ${formatSum(topic.sizeBytes, topic.unknownPartitions, formatBytes)}`}
    ${topic.durability && ` · durability ${topic.durability}${topic.replicationFactor === null ? '' : ' on this broker'}`}
    ${topic.id && html` · <span class="nowrap">id ${topic.id}</span>`}`
  return html`<${Page} title=${name} subtitle=${subtitle} crumbs=${[{ label: 'Topics', href: '/topics' }]} actions=${actions}
    badges=${topic && html`<${TopicBadges} topic=${topic} />`}>
    <${Async} of=${result}>
      ${(/** @type {TopicRow} */ data) => html`<div class="stack">
        ${data.replicationFactor !== null && html`<${StaleMetadata} />`}
        <${Tabs} label="Topic" tabs=${tabs} value=${tab} onChange=${openTab} />
        ${tab === 'records' && html`<${Records} key=${changes} topic=${data}
          openDialog=${(/** @type {import('preact').ComponentType<any>} */ form, props = {}) => setDialog({ form, topic: data, ...props })} />`}
        ${tab === 'partitions' && html`<${Partitions} key=${changes} topic=${name} />`}
        ${tab === 'groups' && html`<${GroupList} topic=${name} />`}
        ${tab === 'clients' && html`<${TopicClients} topic=${name} />`}
        ${tab === 'configs' && html`<${TopicConfigs} topic=${name} />`}
      </div>`}
    <//>
    ${dialog && html`<${dialog.form} ...${dialogProps} />`}
  <//>`
}

/** @param {{topic: string}} props */
function Partitions({ topic }) {
  const { inCluster } = useSession()
  const list = useList('partition')
  const partitions = useApi(url('/api/topics/:topic/partitions', { topic, ...list.params }), usePolling(5000))
  /** @type {import('../kit/index.js').Column<PartitionRow>[]} */
  const columns = [
    {
      title: 'Partition',
      sortKey: 'partition',
      cell: (
        row
      ) => html`${row.partition} ${row.error && html`<${Badge} tone="bad">offline<//> <span class="small break">${row.error}</span>`}
        ${row.lastStableOffset !== row.endOffset && html`<${Badge} tone="info">open transaction<//> `}
        <${ReplicationBadge} of=${row.replication} />`
    },
    ...(inCluster ? [...REPLICA_COLUMNS, LAG_COLUMN] : []),
    { title: 'Start offset', numeric: true, wide: true, cell: (row) => row.startOffset ?? 'unknown' },
    { title: 'Last stable offset', numeric: true, wide: true, cell: (row) => row.lastStableOffset ?? 'unknown' },
    { title: 'End offset', numeric: true, wide: inCluster, cell: (row) => row.endOffset ?? 'unknown' },
    {
      title: 'Offsets',
      sortKey: 'offsets',
      numeric: true,
      wide: true,
      cell: (row) =>
        row.endOffset === null || row.startOffset === null ? 'unknown' : formatCount(String(BigInt(row.endOffset) - BigInt(row.startOffset)))
    },
    { title: 'Segments', numeric: true, wide: true, cell: (row) => formatCount(row.segments) },
    { title: 'Size', sortKey: 'size', numeric: true, wide: inCluster, cell: (row) => formatSum(row.sizeBytes, row.sizeBytes === null, formatBytes) },
    {
      title: 'Open',
      numeric: true,
      class: 'nowrap',
      cell: (row) => html`<a href=${recordsUrl(topic, row.partition)}>Records</a> ·${' '}
        <a href=${logUrl(topic, row.partition)}>${row.local ? 'Log' : 'Replicas'}</a>`
    }
  ]
  // The page of a partition has these too.
  const omitted = inCluster ? ['Last stable offset', 'Segments'] : []
  const shown = columns.filter(({ title }) => !omitted.includes(title))
  return html`<${Async} of=${partitions}>
    ${(/** @type {{partitions: PartitionRow[], total: number}} */ data) => html`<${Card} flush>
      <${Table} label="Partitions" rows=${data.partitions} rowKey="partition" columns=${shown} ...${list.table} />
      <${Pager} list=${list} total=${data.total} />
    <//>`}
  <//>`
}
