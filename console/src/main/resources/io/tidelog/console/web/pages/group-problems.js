// Points from the overview to the groups that the list of groups marks as problems.

import { html, Notice, plural, useApi, useSession } from '../kit/index.js'
import { groupName } from './groups.js'
import { groupUrl } from './links.js'

/** @typedef {{groups: {id: string, cause: string, summary: string}[], total: number, unexamined: number}} Problems */

/** With many groups, each request costs every node a second. @returns {Problems | undefined} */
export function useGroupProblems() {
  return useApi(useSession().mode === 'broker' ? '/api/group-problems' : null, { everyMs: 60000 }).data
}

/** @param {{of: Problems | undefined}} props */
export function GroupProblems({ of }) {
  if (!of || of.total + of.unexamined === 0) return null
  const title = of.total > 0 ? `${plural(of.total, 'group')} with a problem` : 'Not all groups were examined in time'
  return html`<section aria-label="Groups with a problem">
    <${Notice} tone=${of.total > 0 ? 'warn' : 'neutral'} title=${title}>
      ${of.groups.map((one) => html`<div class="break"><a href=${groupUrl(one.id)}>${groupName(one.id)}</a>: ${one.summary}</div>`)}
      ${of.total > 0 && of.unexamined > 0 && html`<div>Not all groups were examined in time.</div>`}
      <a href="/groups">All groups</a>
    <//>
  </section>`
}
