import {
  api, Async, Badge, Button, Card, Field, formatCount, html, Notice, Page, plural, SearchBox, Table, toast, url, useApi, useSession,
  useState
} from '../kit/index.js'
import { onValue, Pager, useList, usePolling } from '../pages/lists.js'
import { ChangeDialog, useChanges } from './shared.js'

/**
 * @typedef {{name: string, credentials: {mechanism: string, iterations: number}[]}} User
 * @typedef {{users: User[], total: number, mechanisms: string[], mayAlter: boolean}} Listed
 * @typedef {{onClose: () => void, onDone: () => void}} Closing
 */

export function Users() {
  const { user: self } = useSession()
  const list = useList('')
  const users = useApi(url('/api/users', { page: list.page, q: list.text }), usePolling(10_000))
  const { mayChange, whyNot } = useChanges(users.data, 'Alter')
  const [open, setOpen] = useState(/** @type {{dialog: Function, name?: string} | null} */ (null))
  const done = () => {
    setOpen(null)
    users.reload()
  }
  /** @type {(import('../kit/index.js').Column<User> | false)[]} */
  const columns = [
    { title: 'User', cell: ({ name }) => html`<span class="break">${name}</span> ${name === self && html`<${Badge} tone="info">you<//>`}` },
    { title: 'Mechanisms', cell: (row) => row.credentials.map(({ mechanism }) => mechanism).join(', ') },
    {
      title: 'Iterations',
      numeric: true,
      wide: true,
      cell: (row) => [...new Set(row.credentials.map(({ iterations }) => formatCount(iterations)))].join(' and ')
    },
    {
      title: 'Access',
      wide: true,
      cell: ({ name }) => html`<div class="row">
        <a href=${url('/acls', { principal: `User:${name}` })}>ACLs</a><a href=${url('/quotas', { q: name })}>Quotas</a>
      </div>`
    },
    mayChange && {
      title: 'Change',
      numeric: true,
      cell: ({ name }) => html`
        <${Button} kind="quiet" small icon="edit" label=${`Change the password of ${name}`}
          onClick=${() => setOpen({ dialog: PasswordDialog, name })} />
        <${Button} kind="quiet" small icon="trash" label=${`Delete ${name}`} onClick=${() => setOpen({ dialog: DeleteDialog, name })} />`
    }
  ]
  const actions = mayChange && html`<${Button} kind="primary" icon="plus" onClick=${() => setOpen({ dialog: AddDialog })}>Add user<//>`
  return html`<${Page} title="Users" subtitle=${users.data && `${plural(users.data.total, 'SCRAM user')}. ${whyNot}`} actions=${actions}>
    <${Async} of=${users}>
      ${(/** @type {Listed} */ data) => html`<div class="stack">
        ${data.mechanisms.length === 0 &&
        html`<${Notice} tone="warn" title="No listener of this node accepts SCRAM">
          Users are stored, but cannot log in here. That needs a SASL listener with SCRAM-SHA-256 or SCRAM-SHA-512 in${' '}
          <code>sasl.enabled.mechanisms</code>. Users of other mechanisms are not listed.
        <//>`}
        <${SearchBox} label="Filter users" value=${list.query.q ?? ''} onChange=${(/** @type {string} */ q) => list.filter({ q })} />
        <${Card} flush>
          <${Table} label="Users" rows=${data.users} rowKey="name" columns=${columns}
            empty=${list.text ? 'No user matches the filter.' : 'There are no SCRAM users.'} />
          <${Pager} list=${list} total=${data.total} />
        <//>
      </div>`}
    <//>
    ${open && html`<${open.dialog} name=${open.name} onClose=${() => setOpen(null)} onDone=${done} />`}
  <//>`
}

/** The inputs have no name, so that no form submission could put the password in a URL. @param {boolean} hasFocus */
function usePassword(hasFocus) {
  const [password, setPassword] = useState('')
  const [repeated, setRepeated] = useState('')
  const differs = repeated !== '' && !password.startsWith(repeated)
  const fields = html`
    <${Field} label="Password">
      <input type="password" autocomplete="new-password" autofocus=${hasFocus} value=${password} onInput=${onValue(setPassword)} />
    <//>
    <${Field} label="Repeat the password" error=${differs && 'The two passwords differ.'}>
      <input type="password" autocomplete="new-password" value=${repeated} onInput=${onValue(setRepeated)} />
    <//>`
  return { password, fields, isComplete: password !== '' && password === repeated }
}

/** @param {Closing} closing */
function AddDialog(closing) {
  const [name, setName] = useState('')
  const [mechanism, setMechanism] = useState('')
  const { password, fields, isComplete } = usePassword(false)
  const send = async () => {
    await api.post('/api/users', { name: name.trim(), password, mechanism: mechanism || null })
    toast(`Added user ${name.trim()}.`)
  }
  return html`<${ChangeDialog} ...${closing} title="Add a user" submitLabel="Add" send=${send} disabled=${name.trim() === '' || !isComplete}>
    <${Field} label="Name" hint="Without User:. With an authorizer, the user also needs ACLs.">
      <input value=${name} onInput=${onValue(setName)} maxlength="1024" autofocus autocomplete="off" spellcheck=${false} />
    <//>
    ${fields}
    <${Field} label="Mechanism">
      <select value=${mechanism} onChange=${onValue(setMechanism)}>
        <option value="">Both</option>
        <option>SCRAM-SHA-256</option>
        <option>SCRAM-SHA-512</option>
      </select>
    <//>
  <//>`
}

/** @param {Closing & {name: string}} props */
function PasswordDialog({ name, ...closing }) {
  const isOwn = useSession().user === name
  const { password, fields, isComplete } = usePassword(true)
  /** @param {true | null} force */
  const send = async (force) => {
    await api.patch(url('/api/user', { name, force }), { password })
    toast(`Set the password of ${name}.`)
  }
  return html`<${ChangeDialog} ...${closing} title=${`Change the password of ${name}`} submitLabel="Change password" send=${send}
    disabled=${!isComplete}>
    ${fields}
    <${Notice} tone="warn">
      The old password stops working at once. ${isOwn ? 'Your session ends, and you log in with the new one.' : 'Open connections stay.'}
    <//>
  <//>`
}

/** @param {Closing & {name: string}} props */
function DeleteDialog({ name, ...closing }) {
  /** @param {true | null} force */
  const send = async (force) => {
    await api.delete(url('/api/user', { name, force }))
    toast(`Deleted user ${name}.`)
  }
  return html`<${ChangeDialog} ...${closing} title="Delete the user" submitLabel="Delete user" danger send=${send}>
    <p>This deletes the SCRAM credentials of <strong class="break">${name}</strong>. It cannot be undone.</p>
    <p class="muted">The user's connections close, and its delegation tokens expire. Its ACLs and quotas stay.</p>
  <//>`
}
