// Shows why a group is behind. The rules are the broker's, the same as those of `tidelog explain group`.

import { html, Notice } from '../kit/index.js'
import { withCode } from './health.js'
import { recordsUrl } from './links.js'

/**
 * @typedef {import('./types.js').Long} Long
 * @typedef {{cause: string, problem: boolean, summary: string, evidence: string[], next: string | null,
 *   record: {topic: string, partition: number, offset: Long} | null, toSkip: string | null}} Cause
 * @typedef {{causes: Cause[], lagMs: number | null, commitAgoMs: number | null,
 *   partitions: {topic: string, partition: number, lagMs: number}[], history: {agoMs: number, lag: Long}[]}} Explained
 */

/** @param {{cause: string, problem: boolean}} cause */
export const toneOf = ({ cause, problem }) => (problem ? 'warn' : cause === 'keeping-up' ? 'good' : 'info')

/** @param {{of: import('../kit/index.js').Loaded<Explained>}} props */
export function Causes({ of: { data, error } }) {
  if (error) return html`<${Notice} tone="neutral" title="The state of the group is not explained">${error.message}<//>`
  if (!data) return null
  return html`<section class="health-findings causes" aria-label="Explanation">
    ${data.causes.map(
      (one) => html`<${Notice} tone=${toneOf(one)} title=${one.summary}>
        <ul>${one.evidence.map((line) => html`<li class="break">${line}</li>`)}</ul>
        ${one.next && html`<p>${withCode(one.next)}</p>`}
        ${one.record && html`<p><a href=${recordsUrl(one.record.topic, one.record.partition, one.record.offset)}>Open the record</a></p>`}
        ${one.toSkip && html`<p>If it is the failing one, skip it by adding <code>--execute</code> to <code class="break">${one.toSkip}</code></p>`}
      <//>`
    )}
  </section>`
}
