// Shows the broker's health model. The rules are the broker's, the same as those of `tidelog health`.

import { Async, Badge, Card, html, Notice, plural, Table, useApi, useSession } from '../kit/index.js'
import { TopicLink } from './links.js'

/**
 * @typedef {{check: string, status: 'ok' | 'skipped' | 'warning' | 'failed', finding?: string | null, count: number, detail: string,
 *   advice?: string | null, nodes?: number[], topics?: string[]}} Finding
 * @typedef {{state: string, leader: number | null, voters: {id: number, isUp: boolean | null}[], survives: number | null}} Quorum
 * @typedef {{status: 'ok' | 'warning' | 'failed', findings: Finding[], quorum: Quorum | null,
 *   nodes: {id: number, state: string, isBroker: boolean, isVoter: boolean, version: string | null}[],
 *   groups: {status: Finding['status'], finding: number, consequences: number[]}[]}} Health
 * @typedef {import('../kit/index.js').Loaded<Health>} Loaded
 */

/** @returns {Loaded} */
export function useHealth() {
  return useApi(useSession().mode === 'broker' ? '/api/health/cluster' : null, { everyMs: 5000 })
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
export const withCode = (text) => text.split('`').map((part, index) => (index % 2 ? html`<code>${part}</code>` : part))

/** @type {import('../kit/index.js').Column<Finding>[]} */
const CHECK_COLUMNS = [
  { title: 'Check', cell: (row) => capitalized(row.check) },
  { title: 'Result', cell: (row) => html`<span class="break">${row.detail}</span>` }
]

/** One line for each reason, with the checks that it keeps from running. @param {Finding[]} rows */
function reasonsOf(rows) {
  const skipped = rows.filter(({ status }) => status === 'skipped')
  return [...new Set(skipped.map(({ detail }) => detail))].map(
    (why) => `${capitalized(skipped.flatMap((row) => (row.detail === why ? row.check : [])).join(', '))}: ${why}`
  )
}

/**
 * One notice for each cause, the worst first, and what is unknown. They are the reasons for the badge.
 * @param {{of: Loaded}} props
 */
export function Findings({ of }) {
  return html`<${Async} of=${of} label="Checking the health…">${notices}<//>`
}

/** @param {Health} data */
function notices(data) {
  const groups = data.groups
    .map(({ status, finding, consequences }) => ({ status, rows: [finding, ...consequences].map((index) => data.findings[index]) }))
    .filter(({ status }) => status !== 'ok')
  if (groups.length === 0) return null
  const unknown = reasonsOf(groups.map(({ rows }) => rows[0]))
  return html`<section class="health-findings" aria-label="Findings">
    ${groups.map(({ status, rows }) => status !== 'skipped' && html`<${Problem} status=${status} rows=${rows} />`)}
    ${unknown.length > 0 && html`<${Notice} tone="neutral" title="Unknown">${unknown.map((line) => html`<div>${line}</div>`)}<//>`}
  </section>`
}

/** For the pages that show leaders and ISRs from this broker's metadata. */
export function StaleMetadata() {
  if (useHealth().data?.quorum?.state !== 'no-controller') return null
  return html`<${Notice} tone="bad" title="There is no active controller">
    Leaders and in-sync replicas are shown as they last were. A partition whose leader is down is offline.
  <//>`
}

/** @param {Finding} row */
const headline = ({ check, detail }) => `${capitalized(check)}: ${detail}`

/** @param {Finding} row */
const topicLinks = ({ topics = [] }) =>
  topics.length > 0 && html`<div class="row small">${topics.map((topic) => html`<${TopicLink} topic=${topic} />`)}</div>`

/** @param {{status: Finding['status'], rows: Finding[]}} props the cause, and then its consequences */
function Problem({ status, rows: [cause, ...consequences] }) {
  const down = cause.finding === 'broker-down' ? cause.nodes : undefined
  const title = down ? (down.length === 1 ? `Broker ${down[0]} is down` : `Brokers ${down.join(', ')} are down`) : headline(cause)
  return html`<${Notice} tone=${status === 'failed' ? 'bad' : 'warn'} title=${title}>
    ${withCode(cause.advice ?? '')}
    ${down && html`<div class="muted small">${cause.detail}</div>`}
    ${topicLinks(cause)}
    ${consequences.length > 0 &&
    html`<ul class="consequences" aria-label="Consequences">
      ${consequences.map((row) => row.status !== 'skipped' && html`<${Consequence} row=${row} />`)}
      ${reasonsOf(consequences).map((line) => html`<li><${Badge}>unknown<//><div>${line}</div></li>`)}
    </ul>`}
  <//>`
}

/** The advice of a consequence that only warns would repeat the advice of its cause. @param {{row: Finding}} props */
function Consequence({ row }) {
  const isFailed = row.status === 'failed'
  return html`<li>
    <${Badge} tone=${isFailed ? 'bad' : 'warn'}>${row.status}<//>
    <div>
      <div class="break">${headline(row)}</div>
      ${isFailed && html`<div class="small">${withCode(row.advice ?? '')}</div>`}
      ${topicLinks(row)}
    </div>
  </li>`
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
