import {
  Async,
  Badge,
  Button,
  Card,
  Chart,
  formatAgo,
  formatCompact,
  formatCount,
  formatDuration,
  html,
  Page,
  plural,
  Stat,
  Stats,
  Table,
  url,
  useApi,
  useMemo,
  useQuery,
  useSession,
  useState
} from '../kit/index.js'
import { Causes } from './causes.js'
import { DeleteGroupDialog, ResetDialog } from './group-dialogs.js'
import { groupKind, groupName, GroupState, StoredGroupsNotice } from './groups.js'
import { InFlight } from './in-flight.js'
import { groupApi, PartitionList, recordsUrl, TopicLink } from './links.js'
import { Pager, useList, usePolling } from './lists.js'
import { formatSum } from './missing.js'

/**
 * @typedef {import('./types.js').Long | null} Offset
 * @typedef {{id: string, instanceId: string | null, clientId: string, host: string,
 *   assignment: import('./types.js').TopicPartitions[]}} Member
 * @typedef {{topic: string, partition: number, committedOffset: Offset, startOffset: Offset, endOffset: Offset, lag: Offset,
 *   memberId: string | null, clientId: string | null}} OffsetRow
 * @typedef {{id: string, type: string, protocol: string, state: string, lag: Offset, members: Member[] | null,
 *   topics: {topic: string, lag: Offset}[], offsets: OffsetRow[], total: number, unknownPartitions: number,
 *   uncommittedPartitions: number, missing: import('./types.js').Missing[]}} GroupDetail
 * @typedef {import('./causes.js').Explained} Explained
 */

const MAX_SAMPLES = 450
const MAX_GRAPHED_TOPICS = 6

/**
 * The lag of each visited group since this tab was loaded.
 * @type {Map<string, {time: number, group: Pick<GroupDetail, 'lag' | 'topics'>}[]>}
 */
const histories = new Map()

/** @type {import('../kit/index.js').Column<Member>[]} */
const MEMBER_COLUMNS = [
  {
    title: 'Client id',
    cell: (row) =>
      html`<span class="break">${row.clientId}</span> ${row.instanceId !== null && html`<${Badge}
        tone="info">static: ${row.instanceId}<//>`}`
  },
  { title: 'Host', wide: true, cell: (row) => row.host.replace(/^\//, '') },
  { title: 'Member id', wide: true, cell: (row) => html`<span class="mono small break">${row.id}</span>` },
  { title: 'Assignment', cell: (row) => html`<${PartitionList} topics=${row.assignment} />` }
]

/** @type {import('../kit/index.js').Column<OffsetRow>[]} */
const OFFSET_COLUMNS = [
  { title: 'Topic', sortKey: 'partition', cell: (row) => html`<${TopicLink} topic=${row.topic} />` },
  { title: 'Partition', numeric: true, cell: (row) => row.partition },
  {
    title: 'Committed',
    numeric: true,
    cell: ({ topic, partition, committedOffset, startOffset }) =>
      committedOffset === null
        ? '–'
        : html`${BigInt(committedOffset) < BigInt(startOffset ?? 0) && html`<${Badge} tone="warn">below log start<//> `}
            <a href=${recordsUrl(topic, partition, committedOffset)}>${String(committedOffset)}</a>`
  },
  { title: 'End offset', numeric: true, wide: true, cell: (row) => row.endOffset ?? 'unknown' },
  { title: 'Lag', sortKey: 'lag', numeric: true, cell: (row) => formatSum(row.lag, row.committedOffset !== null && row.lag === null) },
  {
    title: 'Consumer',
    wide: true,
    cell: (row) => (row.clientId === null ? html`<span class="muted">none</span>` : html`<span class="break">${row.clientId}</span>`)
  }
]

/** A share group has a start offset, and any of its members may read a partition. */
const SHARE_COLUMNS = OFFSET_COLUMNS.filter(({ title }) => title !== 'Consumer').map((column) =>
  column.title === 'Committed' ? { ...column, title: 'Start offset' } : column
)

/** Adds the lag in time after the lag. @param {Explained | undefined} explained */
function offsetColumns(explained) {
  if (!explained) return OFFSET_COLUMNS
  const lagsMs = new Map(explained.partitions.map(({ topic, partition, lagMs }) => [`${topic}:${partition}`, lagMs]))
  /** @type {import('../kit/index.js').Column<OffsetRow>} */
  const inTime = { title: 'Lag in time', numeric: true, wide: true, cell: (row) => formatDuration(lagsMs.get(`${row.topic}:${row.partition}`)) }
  return OFFSET_COLUMNS.flatMap((column) => (column.title === 'Lag' ? [column, inTime] : column))
}

export function Group() {
  const [{ id = '' }] = useQuery()
  return html`<${GroupPage} key=${id} id=${id} />`
}

/** @param {{id: string}} props */
function GroupPage({ id }) {
  const { mode, writable } = useSession()
  const list = useList('partition')
  const [dialog, setDialog] = useState(/** @type {{form: import('preact').ComponentType<any>, group: GroupDetail} | null} */ (null))
  const result = useApi(groupApi(url('/api/group', list.params), id), usePolling(2000))
  /** @type {GroupDetail | undefined} */
  const group = result.data ?? undefined
  const isExplained = mode === 'broker' && result.last !== undefined && result.last.type !== 'share'
  const explanation = useApi(isExplained ? groupApi('/api/group/explanation', id) : null, usePolling(5000))
  /** @type {Explained | undefined} */
  const explained = explanation.last
  const commitAgoMs = explained?.commitAgoMs ?? null
  const actions =
    writable &&
    group &&
    html`
    <${Button} icon="refresh" onClick=${() => setDialog({ form: ResetDialog, group })}>Reset offsets<//>
    <${Button} icon="trash" onClick=${() => setDialog({ form: DeleteGroupDialog, group })}>Delete<//>`
  return html`<${Page} title=${groupName(id)} crumbs=${[{ label: 'Groups', href: '/groups' }]} actions=${actions}
    badges=${group && html`<${GroupState} state=${group.state} />`}>
    <${Async} of=${result}>
      ${(/** @type {GroupDetail} */ data) => html`<div class="stack">
        <${StoredGroupsNotice} />
        <${Causes} of=${explanation} />
        <${Stats}>
          <${Stat} label="Lag" value=${formatSum(data.lag, data.unknownPartitions)}
            hint=${data.uncommittedPartitions > 0 && `Leaves out ${plural(data.uncommittedPartitions, 'partition')} with no committed offset`} />
          ${isExplained && html`<${Stat} label="Lag in time" value=${formatDuration(explained?.lagMs)} />
            <${Stat} label="Last commit" value=${commitAgoMs === null ? '–' : formatAgo(0, commitAgoMs)} />`}
          <${Stat} label="Members" value=${formatCount(data.members?.length ?? null)} />
          <${Stat} label="Partitions" value=${formatCount(data.total)} />
          <${Stat} label="Type" value=${groupKind(data)} />
        <//>
        ${mode === 'broker' && html`<${LagGraph} group=${data} history=${explained?.history} />`}
        ${mode === 'broker' && data.type === 'share' && html`<${InFlight} group=${data} />`}
        <${Card} title="Members" flush>
          <${Table} label="Members" rows=${data.members ?? []} rowKey="id" columns=${MEMBER_COLUMNS}
            empty=${data.members ? 'The group has no members.' : 'The broker does not show you the members of this group.'} />
        <//>
        <${Card} title="Offsets" flush>
          <${Table} label="Offsets" rows=${data.offsets} rowKey=${(/** @type {OffsetRow} */ row) => `${row.topic}:${row.partition}`}
            columns=${data.type === 'share' ? SHARE_COLUMNS : offsetColumns(explained)}
            empty="The group has no committed offsets." ...${list.table} />
          <${Pager} list=${list} total=${data.total} />
        <//>
      </div>`}
    <//>
    ${dialog && html`<${dialog.form} group=${dialog.group} onClose=${() => setDialog(null)} onDone=${result.reload} />`}
  <//>`
}

/** @param {{group: GroupDetail, history?: Explained['history']}} props `history` is the coordinator's, and has only the total */
function LagGraph({ group, history }) {
  const before = useMemo(
    () => (history ?? []).map(({ agoMs, lag }) => ({ time: Date.now() - agoMs, group: { lag, topics: [] } })),
    [history]
  )
  const own = useMemo(() => {
    const time = Date.now()
    const earlier = (histories.get(group.id) ?? []).filter((sample) => sample.time < time && sample.time > time - 900_000)
    // A partial sum would look like a group that has caught up.
    const known = group.unknownPartitions > 0 ? { lag: null, topics: [] } : { lag: group.lag, topics: group.topics }
    const next = [...earlier, { time, group: known }].slice(-MAX_SAMPLES)
    histories.set(group.id, next)
    return next
  }, [group])
  /** @type {typeof own} */
  const samples = [...before.filter(({ time }) => time < own[0].time), ...own]
  /** @param {Offset | undefined} lag */
  const value = (lag) => (lag === null || lag === undefined ? null : Number(lag))
  const topics = group.topics.length > 1 ? group.topics.slice(0, MAX_GRAPHED_TOPICS) : []
  const series = [
    { label: 'Total', values: samples.map((sample) => value(sample.group.lag)) },
    ...topics.map(({ topic }) => ({
      label: topic,
      values: samples.map((sample) => value(sample.group.topics.find((one) => one.topic === topic)?.lag))
    }))
  ]
  return html`<${Card} title="Lag">
    <${Chart} label="Lag" height=${170} times=${samples.map(({ time }) => time)} series=${series} format=${formatCompact} />
  <//>`
}
