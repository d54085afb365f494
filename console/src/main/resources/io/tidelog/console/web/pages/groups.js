import { Async, Badge, Card, formatCount, html, Notice, Page, SearchBox, Table, url, useApi, useSession } from '../kit/index.js'
import { toneOf } from './causes.js'
import { groupUrl, TopicLink } from './links.js'
import { Pager, useList, usePolling } from './lists.js'
import { formatSum } from './missing.js'

/**
 * @typedef {{id: string, type: string, protocol: string, state: string, members: number | null, topics: string[],
 *   topicCount: number, lag: import('./types.js').Long | null, unknownPartitions: number,
 *   explanation: {cause: string, problem: boolean, summary: string} | null}} GroupRow
 */

const SHOWN_TOPICS = 3

/** A stuck group is Stable too, so no state is green. @param {{state: string}} props */
export function GroupState({ state }) {
  return html`<${Badge} tone=${['Stable', 'Empty', 'Dead'].includes(state) ? 'neutral' : 'warn'}>${state}<//>`
}

/** @param {string} id */
export const groupName = (id) => (id === '' ? '(empty id)' : id)

/** Connect's groups are classic too, so a protocol other than `consumer` is named. @param {{type: string, protocol: string}} group */
export const groupKind = ({ type, protocol }) => (['', 'consumer', type].includes(protocol) ? type : `${type} (${protocol})`)

/** @param {GroupRow} row */
function progressOf({ explanation: one, members }) {
  if (!one) return members === 0 ? html`<${Badge}>no members<//>` : '–'
  return html`<${Badge} tone=${toneOf(one)} title=${one.summary}>${one.cause.replaceAll('-', ' ')}<//>
    ${one.problem && html`<div class="muted small break">${one.summary}</div>`}`
}

/** @type {import('../kit/index.js').Column<GroupRow>[]} */
const COLUMNS = [
  { title: 'Group', sortKey: 'id', cell: (row) => html`<a class="break" href=${groupUrl(row.id)}>${groupName(row.id)}</a>` },
  { title: 'State', sortKey: 'state', wide: true, cell: (row) => html`<${GroupState} state=${row.state} />` },
  { title: 'Progress', cell: progressOf },
  { title: 'Type', wide: true, cell: groupKind },
  {
    title: 'Topics',
    wide: true,
    cell: (row) => html`${row.topics.slice(0, SHOWN_TOPICS).map((topic, i) => html`${i > 0 && ', '}<${TopicLink} topic=${topic} />`)}
      ${row.topicCount > SHOWN_TOPICS && html`<span class="muted"> and ${row.topicCount - SHOWN_TOPICS} more</span>`}`
  },
  { title: 'Members', numeric: true, wide: true, cell: (row) => formatCount(row.members) },
  { title: 'Lag', sortKey: 'lag', numeric: true, cell: (row) => formatSum(row.lag, row.unknownPartitions) }
]

export function StoredGroupsNotice() {
  return useSession().mode === 'directory'
    ? html`<${Notice} tone="info">No broker is asked. States and members are the last that __consumer_offsets recorded.<//>`
    : null
}

export function Groups() {
  return html`<${Page} title="Groups" subtitle="Lag is the number of offsets that a group has not committed or finished."><${GroupList} /><//>`
}

/** All groups, or those with a committed offset in one topic. @param {{topic?: string}} props */
export function GroupList({ topic }) {
  const list = useList('id')
  const groups = useApi(url('/api/groups', { ...list.params, q: list.text, topic, explain: true }), usePolling(3000))
  const none = topic ? 'No group has committed an offset in this topic.' : 'No groups yet.'
  const missing = groups.last?.missing ?? []
  const empty = missing.length > 0 ? 'The nodes that responded have no such group.' : list.text ? 'No group matches the filter.' : none
  return html`<div class="stack">
    <${StoredGroupsNotice} />
    <div class="toolbar"><${SearchBox} label="Filter groups" value=${list.query.q ?? ''}
      onChange=${(/** @type {string} */ q) => list.filter({ q })} /></div>
    <${Async} of=${groups}>
      ${(/** @type {{groups: GroupRow[], total: number}} */ data) => html`<${Card} flush>
        <${Table} label="Groups" rows=${data.groups} rowKey="id" columns=${COLUMNS} empty=${empty} ...${list.table} />
        <${Pager} list=${list} total=${data.total} />
      <//>`}
    <//>
  </div>`
}
