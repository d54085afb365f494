// Shows the broker's health model. The rules are the broker's, the same as those of `tidelog health`.

import { Badge, Card, ErrorNotice, html, Loading, Notice, plural, Table, useApi, useSession } from '../kit/index.js'
import { TopicLink } from './links.js'

/**
 * @typedef {{check: string, status: 'ok' | 'skipped' | 'warning' | 'failed', finding?: string | null, count: number, detail: string,
 *   advice?: string | null, nodes?: number[], topics?: string[]}} Finding
 * @typedef {{state: string, leader: number | null, voters: {id: number, isUp: boolean | null}[], survives: number | null}} Quorum
 * @typedef {{status: 'ok' | 'warning' | 'failed', findings: Finding[], quorum: Quorum | null,
 *   nodes: {id: number, state: string, isBroker: boolean, isVoter: boolean}[]}} Health
 * @typedef {import('../kit/index.js').Loaded<Health>} Loaded
 */

/** After a failed poll the old result is dropped, because it may be a green one. @returns {Loaded} */
export function useHealth() {
  const health = useApi(useSession().mode === 'broker' ? '/api/health/cluster' : null, { everyMs: 5000 })
  return health.error ? { ...health, data: undefined } : health
}

/** @param {Health} health @param {Finding['status']} status */
const withStatus = (health, status) => health.findings.filter((row) => row.status === status)

/** It is green only if every check has run and passed. @param {{of: Loaded}} props */
export function HealthBadge({ of: { data, error } }) {
  if (!data) return error ? html`<${Badge}>Health unknown<//>` : null
  if (data.status === 'failed') return html`<${Badge} tone="bad">Failing<//>`
  if (data.status === 'warning') return html`<${Badge} tone="warn">Needs attention<//>`
  return withStatus(data, 'skipped').length > 0 ? html`<${Badge}>Health partly unknown<//>` : html`<${Badge} tone="good">Healthy<//>`
}

/** @param {string} text */
const capitalized = (text) => text[0].toUpperCase() + text.slice(1)

/** Commands stand in backticks. @param {string} text */
const withCode = (text) => text.split('`').map((part, index) => (index % 2 ? html`<code>${part}</code>` : part))

/** @type {import('../kit/index.js').Column<Finding>[]} */
const CHECK_COLUMNS = [
  { title: 'Check', cell: (row) => capitalized(row.check) },
  { title: 'Result', cell: (row) => html`<span class="break">${row.detail}</span>` }
]

/** What is wrong, the worst first, and what is unknown. @param {{of: Loaded, checks?: string[]}} props */
export function Findings({ of: { data, error, loading, reload }, checks }) {
  if (!data) return loading ? html`<${Loading} label="Checking the health…" />` : html`<${ErrorNotice} error=${error} retry=${reload} />`
  /** @param {Finding['status']} status */
  const rows = (status) => withStatus(data, status).filter(({ check }) => !checks || checks.includes(check))
  const problems = [...rows('failed'), ...rows('warning')]
  const unknown = rows('skipped')
  if (problems.length + unknown.length === 0) return null
  return html`<section class="health-findings" aria-label="Findings">
    ${problems.map((row) => html`<${Problem} row=${row} />`)}
    ${unknown.length > 0 &&
    html`<${Notice} tone="neutral" title="Unknown">
      ${[...new Set(unknown.map(({ detail }) => detail))].map(
        (why) => html`<div>${capitalized(unknown.flatMap((row) => (row.detail === why ? row.check : [])).join(', '))}: ${why}</div>`
      )}
    <//>`}
  </section>`
}

/** For the pages that show leaders and ISRs from this broker's metadata. */
export function StaleMetadata() {
  if (useHealth().data?.quorum?.state !== 'no-controller') return null
  return html`<${Notice} tone="bad" title="There is no active controller">
    Leaders and in-sync replicas are shown as they last were. A partition whose leader is down is offline.
  <//>`
}

/** @param {{row: Finding}} props */
function Problem({ row: { status, check, detail, advice, topics = [] } }) {
  return html`<${Notice} tone=${status === 'failed' ? 'bad' : 'warn'} title=${`${capitalized(check)}: ${detail}`}>
    ${withCode(advice ?? '')}
    ${topics.length > 0 && html`<div class="row small">${topics.map((topic) => html`<${TopicLink} topic=${topic} />`)}</div>`}
  <//>`
}

/** A check has passed only if it did so on every node. @param {{of: Loaded}} props */
export function PassedChecks({ of: { data } }) {
  const all = data?.findings ?? []
  const rows = all.filter((row) => all.every(({ check, status }) => check !== row.check || status === 'ok'))
  if (rows.length === 0) return null
  return html`<details>
    <summary>${plural(new Set(rows.map(({ check }) => check)).size, 'check')} passed</summary>
    <${Card} flush><${Table} label="Passed checks" rows=${rows} columns=${CHECK_COLUMNS} /><//>
  </details>`
}
