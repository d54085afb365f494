import {
  Async,
  Badge,
  Button,
  Card,
  Facts,
  Notice,
  Page,
  Stat,
  Stats,
  Table,
  Time,
  formatBytes,
  formatPercent,
  html,
  plural,
  url,
  useApi,
  useQuery,
  ZONE,
} from '../kit/index.js'
import { ReplicasCard } from '../pages/replicas.js'
import { Elsewhere, useReplicas } from './elsewhere.js'
import { LookupCard } from './lookup.js'
import { Batches, SegmentDetails, SegmentList } from './segments.js'
import { apiUrl, batchUrl, topicCrumbs } from './shared.js'
import { Timeline } from './timeline.js'
import { VerifyButton, VerifyResult, useVerification } from './verify.js'

/** @typedef {import('./types.js').Overview} Overview */
/** @typedef {import('./types.js').Partition} Partition */
/** @typedef {import('./types.js').Transaction} Transaction */

const POLL_MS = 3000

/** @param {{ compaction: import('./types.js').Compaction }} props */
function CompactionCard({ compaction }) {
  const isDue = compaction.verdict.startsWith('DUE')
  const state = compaction.progress === 'NONE' ? (isDue ? 'due' : 'not due') : compaction.progress.toLowerCase()
  return html`<${Card} title="Compaction" actions=${html`<${Badge} tone=${state === 'not due' ? 'neutral' : 'info'}>${state}<//>`}>
    <div class="stack">
      ${compaction.problem && html`<${Notice} tone="bad" title="The cleaner skips this partition">${compaction.problem}<//>`}
      ${compaction.why && html`<p>${compaction.why}</p>`}
      <${Facts}
        items=${[
          ['Compacted', `${formatBytes(compaction.cleanBytes)} below offset ${compaction.firstDirtyOffset}`],
          ['Dirty', `${formatBytes(compaction.dirtyBytes)} below offset ${compaction.firstUncleanableOffset}`],
          ['Dirty ratio', formatPercent(compaction.dirtyRatio)],
        ]}
      />
    </div>
  <//>`
}

/** @param {{ partition: Partition, log: Overview }} props */
function TransactionsCard({ partition, log }) {
  /** @type {{ title: string, cell: (row: Transaction) => unknown, numeric?: boolean, wide?: boolean }[]} */
  const columns = [
    {
      title: 'First offset',
      cell: (row) => html`<a class="num" href=${batchUrl(partition, { offset: row.firstOffset })}>${row.firstOffset}</a>`,
    },
    { title: 'Producer id', numeric: true, cell: (row) => row.producerId },
    { title: 'Epoch', numeric: true, cell: (row) => row.epoch },
    { title: 'Last record timestamp', wide: true, cell: (row) => html`<${Time} ms=${row.lastTimestamp} />` },
  ]
  return html`<${Card}
    title=${plural(log.openTransactions ?? 0, 'open transaction')}
    subtitle="The oldest one holds back the last stable offset, read_committed consumers and compaction."
    flush
  >
    <${Table} label="Open transactions" rows=${log.transactions} rowKey=${(/** @type {Transaction} */ row) => row.producerId} columns=${columns} />
  <//>`
}

/** @param {{ log: Overview }} props */
function OffsetStats({ log: { offsets, live, openTransactions } }) {
  return html`<${Stats}>
    <${Stat} label="Log start offset" value=${offsets.logStart} hint="The oldest offset that can be read" />
    <${Stat}
      label="Last stable offset"
      value=${offsets.lastStable ?? '…'}
      tone=${openTransactions ? 'warn' : undefined}
      hint=${openTransactions ? `Held by ${plural(openTransactions, 'open transaction')}` : 'read_committed stops here'}
    />
    <${Stat}
      label="High watermark"
      value=${offsets.highWatermark}
      hint=${live ? 'read_uncommitted stops here' : 'Without a broker: the log end offset'}
    />
    <${Stat} label="Log end offset" value=${offsets.logEnd} hint="The next record gets this offset" />
  <//>`
}

/**
 * The log of one partition.
 * @param {{ params: Partition }} props
 */
export function LogPage({ params }) {
  const [query, setQuery] = useQuery()
  const { offset, time, zone = ZONE } = query
  const lookup = useApi(offset || time ? apiUrl(params, 'lookup', { offset, time, zone: time && zone }) : null)
  /** @type {import('./types.js').Trace | null | undefined} */
  const trace = lookup.last
  const { partition, isLocal } = useReplicas(params, { everyMs: POLL_MS })
  const result = useApi(isLocal ? apiUrl(params, 'log', { segment: query.segment ?? trace?.segment?.baseOffset }) : null, {
    everyMs: POLL_MS,
    keep: true,
  })
  /** @type {Overview | null | undefined} */
  const overview = result.last
  const verification = useVerification(overview?.readable ? params : null)
  const firstPage = { position: null, before: null }
  /** @param {string} segment */
  const onSelect = (segment) => setQuery({ ...firstPage, segment })

  /** @param {Overview} log */
  const content = (log) => {
    const { rows, selected } = log.segments
    const segment = rows.find((row) => row.baseOffset === selected) ?? rows[0]
    const remote = log.remote ? ` on disk; ${plural(log.remote.segments, 'segment')}, ${formatBytes(log.remote.sizeBytes)} in the remote store` : ''
    const middle = (BigInt(log.offsets.logStart) + BigInt(log.offsets.logEnd)) / 2n
    return html`<div class="stack log-page">
      <${OffsetStats} log=${log} />
      <${Card}
        title="Timeline"
        subtitle=${`${plural(log.segments.count, 'segment')}, ${formatBytes(log.sizeBytes)}${remote}`}
        actions=${log.readable && html`<${VerifyButton} verification=${verification} />`}
      >
        <${Timeline} log=${log} found=${trace?.offset ?? null} findings=${verification.status?.findings ?? []} onSelect=${onSelect} />
        <${VerifyResult} partition=${params} verification=${verification} hasRemote=${log.remote !== null} />
      <//>
      ${log.readable
        ? html`<${LookupCard}
            partition=${params}
            query=${query}
            result=${lookup}
            example=${String(middle)}
            onLookup=${(/** @type {Record<string, string | null>} */ target) => {
              setQuery({ ...target, ...firstPage, segment: null }, { push: true })
              lookup.reload()
            }}
          />`
        : html`<${Notice} tone="info">Batches, lookups and verify need Read on the topic.<//>`}
      ${log.transactions.length > 0 && html`<${TransactionsCard} partition=${params} log=${log} />`}
      <div class="log-columns">
        <${SegmentList} log=${log} onSelect=${onSelect} />
        <${SegmentDetails} segment=${segment} live=${log.live} />
      </div>
      ${log.readable &&
      html`<${Batches}
        key=${segment.baseOffset}
        partition=${params}
        segment=${segment}
        query=${query}
        onPage=${(/** @type {Record<string, string | null>} */ page) => setQuery({ ...page, segment: segment.baseOffset })}
      />`}
      ${log.compaction && html`<${CompactionCard} compaction=${log.compaction} />`}
    </div>`
  }

  return html`<${Page}
    title=${`Log of ${params.topic}-${params.partition}`}
    crumbs=${topicCrumbs(params)}
    actions=${html`<${Button} small href=${url('/topics/:topic', params)}>Records<//>`}
  >
    <${Async} of=${partition}>
      ${(/** @type {{ local: boolean, replication: unknown, consoles: unknown }} */ data) => html`
        <${ReplicasCard} replication=${data.replication} />
        ${!data.local && html`<${Elsewhere} consoles=${data.consoles} />`}`}
    <//>
    <${Async} of=${result}>${content}<//>
  <//>`
}
