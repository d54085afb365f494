// What the pages for users, ACLs and quotas have in common.

import { ApiError, Checkbox, Dialog, html, Notice, useAction, useSession, useState } from '../kit/index.js'

/** The server holds back a change that would lock its user or the nodes out. */
const LOCKOUT = 428

/** TRANSACTIONAL_ID as the command line writes it: transactional-id. @param {string} constant */
export const word = (constant) => constant.toLowerCase().replaceAll('_', '-')

/**
 * Whether to offer changes, and a subtitle that says why not.
 * @param {{mayAlter: boolean} | undefined} data
 * @param {string} permission
 */
export function useChanges(data, permission) {
  const { writable } = useSession()
  const why = writable ? `Changes need the permission ${permission} on the cluster.` : 'Changes need --console-writable.'
  const mayChange = writable && Boolean(data?.mayAlter)
  return { mayChange, whyNot: data && !mayChange ? why : '' }
}

/**
 * A dialog that makes one change. After a warning of a lockout it asks again, and then sends the change with `force`.
 * @param {{title: string, submitLabel: string, danger?: boolean, disabled?: boolean, wide?: boolean, subject?: string,
 *   send: (force: true | null) => Promise<unknown>, onClose: () => void, onDone: () => void,
 *   children?: import('../kit/index.js').Children}} props `subject` names the change; a warning holds only for that one
 */
export function ChangeDialog({ send, onDone, danger, disabled, subject = '', children, ...rest }) {
  const [held, setHeld] = useState(/** @type {{subject: string, message: string, isAccepted: boolean} | null} */ (null))
  const warning = held?.subject === subject ? held : null
  const change = useAction(async () => {
    try {
      await send(warning?.isAccepted ? true : null)
      onDone()
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== LOCKOUT) throw error
      setHeld({ subject, message: error.message, isAccepted: false })
    }
  })
  return html`<${Dialog} ...${rest} onSubmit=${change.run} busy=${change.busy} error=${change.error} danger=${danger || warning !== null}
    disabled=${disabled || (warning !== null && !warning.isAccepted)}>
    ${children}
    ${warning &&
    html`<div class="stack" ref=${reveal}>
      <${Notice} tone="bad" title="This change causes a lockout">${warning.message}<//>
      <${Checkbox} label="Make the change anyway" checked=${warning.isAccepted}
        onChange=${(/** @type {boolean} */ isAccepted) => setHeld({ ...warning, isAccepted })} />
    </div>`}
  <//>`
}

/** @param {Element | null} element */
function reveal(element) {
  element?.scrollIntoView({ block: 'nearest' })
}
