import {
  api, Async, Badge, Button, Card, Checkbox, Empty, Field, html, Page, plural, SearchBox, Segmented, Table, toast, url, useApi,
  useDebounced, useState
} from '../kit/index.js'
import { onValue, Pager, useList, usePolling } from '../pages/lists.js'
import { ChangeDialog, useChanges, word } from './shared.js'

/**
 * @typedef {{principal: string, permission: string, operation: string, resource: string, pattern: string, name: string,
 *   host: string}} Acl
 * @typedef {{resource: string, operations: string[], producer: string[], consumer: string[]}} Choice
 * @typedef {{acls: Acl[], total: number, enforced: boolean, mayAlter: boolean, resources: Choice[]}} Listed
 * @typedef {{onClose: () => void, onDone: () => void}} Closing
 */

const ROLES = [
  { value: 'producer', label: 'Producer' },
  { value: 'consumer', label: 'Consumer' },
  { value: 'other', label: 'Other operations' }
]

/** @type {import('../kit/index.js').Column<Acl>[]} */
const COLUMNS = [
  { title: 'Principal', cell: (acl) => html`<span class="break">${acl.principal}</span>` },
  {
    title: 'Operation',
    cell: (acl) => html`<div class="row">
      <${Badge} tone=${acl.permission === 'DENY' ? 'bad' : 'good'}>${word(acl.permission)}<//>${word(acl.operation)}
    </div>`
  },
  {
    title: 'Resource',
    cell: (acl) => html`<div class="row">
      <span class="muted">${word(acl.resource)}</span>
      ${acl.resource !== 'CLUSTER' && html`<span class="break">${acl.name}</span>`}
      ${acl.pattern === 'PREFIXED' && html`<${Badge}>prefix<//>`}
      ${acl.host !== '*' && html`<span class="muted break">from ${acl.host}</span>`}
    </div>`
  }
]

/** @param {Acl} acl */
const describe = (acl) => `${word(acl.permission)} ${word(acl.operation)} on ${word(acl.resource)} ${acl.name} for ${acl.principal}`

export function Acls() {
  const list = useList('')
  const { principal, resource } = list.query
  const name = useDebounced(list.query.name ?? '', 200)
  const acls = useApi(url('/api/acls', { page: list.page, q: list.text, principal, resource, name }), usePolling(10_000))
  /** @type {Listed | undefined} */
  const listed = acls.data
  const { mayChange, whyNot } = useChanges(listed, 'Alter')
  const [open, setOpen] = useState(/** @type {{dialog: Function, acl?: Acl} | null} */ (null))
  const done = () => {
    setOpen(null)
    acls.reload()
  }
  if (listed && !listed.enforced) return html`<${Page} title="ACLs"><${NoAuthorizer} /><//>`
  /** @type {import('../kit/index.js').Column<Acl>} */
  const remove = {
    title: 'Change',
    numeric: true,
    cell: (acl) =>
      html`<${Button} kind="quiet" small icon="trash" label=${`Remove ${describe(acl)}`}
        onClick=${() => setOpen({ dialog: RemoveDialog, acl })} />`
  }
  const actions = mayChange && html`<${Button} kind="primary" icon="plus" onClick=${() => setOpen({ dialog: AddDialog })}>Add ACLs<//>`
  const subtitle = listed && `${plural(listed.total, 'ACL')}. A deny overrides every allow, and super users need none. ${whyNot}`
  return html`<${Page} title="ACLs" subtitle=${subtitle} actions=${actions}>
    <${Async} of=${acls}>
      ${(/** @type {Listed} */ data) => html`<div class="stack">
        <${Filters} list=${list} resources=${data.resources} />
        <${Card} flush>
          <${Table} label="ACLs" rows=${data.acls} columns=${[...COLUMNS, mayChange && remove]}
            empty=${list.text || principal || resource || name ? 'No ACL matches.' : 'There are no ACLs.'} />
          <${Pager} list=${list} total=${data.total} />
        <//>
      </div>`}
    <//>
    ${open && listed &&
    html`<${open.dialog} acl=${open.acl} principal=${principal} resources=${listed.resources} onClose=${() => setOpen(null)}
      onDone=${done} />`}
  <//>`
}

function NoAuthorizer() {
  return html`<${Card}><${Empty} icon="lock" title="This broker has no authorizer">
    Every client may do everything. ACLs need clients that log in, and the settings <code>authorizer.class.name</code> and${' '}
    <code>super.users</code>. <code>tidelog init --secure</code> sets that up for a new broker or cluster.
  <//><//>`
}

/** @param {{list: ReturnType<typeof useList>, resources: Choice[]}} props */
function Filters({ list, resources }) {
  const { q, principal, resource, name } = list.query
  return html`<div class="toolbar">
    <${SearchBox} label="Filter principals and names" value=${q ?? ''} onChange=${(/** @type {string} */ text) => list.filter({ q: text })} />
    <select aria-label="Resource type" value=${resource ?? ''} onChange=${onValue((type) => list.filter({ resource: type }))}>
      <option value="">All resources</option>
      ${resources.map((one) => html`<option>${word(one.resource)}</option>`)}
    </select>
    <input aria-label="Applies to the name" placeholder="Applies to the name" title="Also through * or a prefix" value=${name ?? ''}
      spellcheck=${false} onInput=${onValue((text) => list.filter({ name: text }))} />
    ${principal &&
    html`<${Button} icon="close" title="Show all principals" onClick=${() => list.filter({ principal: null })}>Affects ${principal}<//>`}
  </div>`
}

/** @param {Closing & {principal?: string, resources: Choice[]}} props */
function AddDialog({ principal: filtered = '', resources, onClose, onDone }) {
  const [who, setWho] = useState(filtered)
  const [role, setRole] = useState('producer')
  const [type, setType] = useState('TOPIC')
  const [names, setNames] = useState(/** @type {Record<string, string>} */ ({ CLUSTER: 'kafka-cluster' }))
  const [operations, setOperations] = useState(/** @type {string[]} */ ([]))
  const [isPrefix, setPrefix] = useState(false)
  const [isDeny, setDeny] = useState(false)
  const [host, setHost] = useState('')
  const isOther = role === 'other'
  /** @param {Choice} choice */
  const wanted = (choice) =>
    isOther ? choice.operations.filter((one) => operations.includes(one)) : choice[role === 'producer' ? 'producer' : 'consumer']
  const shown = resources.filter((choice) => (isOther ? choice.resource === type : wanted(choice).length > 0))
  /** @param {Choice} choice */
  const nameOf = (choice) => names[choice.resource]?.trim() ?? ''
  /** @param {Choice} choice */
  const isOptional = (choice) => !isOther && choice.resource === 'TRANSACTIONAL_ID'
  const acls = shown.filter(nameOf).flatMap((choice) =>
    wanted(choice).map((operation) => ({
      principal: who.includes(':') ? who.trim() : `User:${who.trim()}`,
      permission: isOther && isDeny ? 'DENY' : 'ALLOW',
      operation,
      resource: choice.resource,
      pattern: isPrefix && choice.resource !== 'CLUSTER' ? 'PREFIXED' : 'LITERAL',
      name: nameOf(choice),
      host: host.trim() || '*'
    }))
  )
  const isComplete = who.trim() !== '' && acls.length > 0 && shown.every((choice) => nameOf(choice) || isOptional(choice))
  /** @param {true | null} force */
  const send = async (force) => {
    await api.post(url('/api/acls', { force }), { acls })
    toast(`Added ${plural(acls.length, 'ACL')}.`)
  }
  const named = shown.filter(({ resource }) => resource !== 'CLUSTER')
  return html`<${ChangeDialog} title="Add ACLs" submitLabel="Add" wide send=${send} subject=${JSON.stringify(acls)} disabled=${!isComplete}
    onClose=${onClose} onDone=${onDone}>
    <div class="form-columns">
      <${Field} label="User or principal" hint="Such as alice or User:alice; * is every user.">
        <input value=${who} onInput=${onValue(setWho)} autofocus autocomplete="off" spellcheck=${false} />
      <//>
      <${Field} label="Host" hint="The client's IP address or subnet.">
        <input value=${host} placeholder="Any" onInput=${onValue(setHost)} spellcheck=${false} />
      <//>
    </div>
    <${Segmented} label="Role" options=${ROLES} value=${role} onChange=${setRole} />
    <div class="form-columns">
      ${isOther &&
      html`<${Field} label="Resource">
        <select value=${type} onChange=${onValue(setType)}>
          ${resources.map(({ resource }) => html`<option value=${resource}>${word(resource)}</option>`)}
        </select>
      <//>`}
      ${named.map(
        (choice) => html`<${Field} key=${choice.resource} label=${labelOf(choice.resource)}
          hint=${isOptional(choice) ? 'Only for transactions.' : '* stands for all.'}>
          <input value=${names[choice.resource] ?? ''} spellcheck=${false}
            onInput=${onValue((text) => setNames({ ...names, [choice.resource]: text }))} />
        <//>`
      )}
    </div>
    ${isOther &&
    html`<div class="checkboxes" role="group" aria-label="Operations">
      ${shown[0].operations.map(
        (one) => html`<${Checkbox} key=${one} label=${word(one)} checked=${operations.includes(one)}
          onChange=${(/** @type {boolean} */ on) => setOperations(on ? [...operations, one] : operations.filter((other) => other !== one))} />`
      )}
    </div>`}
    <div class="toolbar">
      ${named.length > 0 && html`<${Checkbox} label="The names are prefixes" checked=${isPrefix} onChange=${setPrefix} />`}
      ${isOther && html`<${Checkbox} label="Deny instead of allow" checked=${isDeny} onChange=${setDeny} />`}
    </div>
    ${isComplete && html`<${Card} flush><${Table} label="New ACLs" rows=${acls} columns=${COLUMNS} /><//>`}
  <//>`
}

/** @param {string} resource */
const labelOf = (resource) => resource[0] + resource.slice(1).toLowerCase().replace('_', ' ')

/** @param {Closing & {acl: Acl}} props */
function RemoveDialog({ acl, onClose, onDone }) {
  /** @param {true | null} force */
  const send = async (force) => {
    await api.delete(url('/api/acls', { force }), { acls: [acl] })
    toast('Removed the ACL.')
  }
  return html`<${ChangeDialog} title="Remove the ACL" submitLabel="Remove ACL" danger wide send=${send} onClose=${onClose} onDone=${onDone}>
    <${Card} flush><${Table} label="ACL to remove" rows=${[acl]} columns=${COLUMNS} /><//>
    <p>The change applies at once, also to open connections.</p>
  <//>`
}
