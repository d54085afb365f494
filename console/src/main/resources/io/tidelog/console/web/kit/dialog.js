import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import { Button } from './controls.js'
import { ErrorNotice } from './feedback.js'
import { classes, html } from './html.js'

/** @import { Children } from './html.js' */

/**
 * A modal dialog, open while it is rendered. With `onSubmit` it is a form that Enter submits.
 * Its error is outside the part that scrolls, so it is always in view.
 * @param {{ title: Children, onClose: () => void, onSubmit?: () => void, submitLabel?: string, danger?: boolean,
 *   busy?: boolean, disabled?: boolean, wide?: boolean, error?: Error | string | null, children?: Children }} props
 */
export function Dialog({ title, onClose, onSubmit, submitLabel = 'Save', danger, busy, disabled, wide, error, children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null))
  const titleId = useId()
  useLayoutEffect(() => {
    const opener = document.activeElement
    const dialog = element.current
    dialog?.showModal()
    return () => {
      dialog?.close()
      if (opener instanceof HTMLElement) opener.focus()
    }
  }, [])
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault()
    if (!busy && !disabled) onSubmit?.()
  }
  /** @param {Event} event */
  const cancel = (event) => {
    event.preventDefault()
    onClose()
  }
  return html`
    <dialog ref=${element} class=${classes('dialog', wide && 'dialog-wide')} aria-labelledby=${titleId} onCancel=${cancel}>
      <form onSubmit=${submit}>
        <h2 id=${titleId}>${title}</h2>
        <div class="dialog-body stack">${children}</div>
        ${error && html`<div class="dialog-error"><${ErrorNotice} error=${error} /></div>`}
        <footer>
          <${Button} onClick=${() => onClose()}>${onSubmit ? 'Cancel' : 'Close'}<//>
          ${onSubmit &&
          html`<${Button} type="submit" kind=${danger ? 'danger' : 'primary'} busy=${busy} disabled=${disabled}>${submitLabel}<//>`}
        </footer>
      </form>
    </dialog>
  `
}
