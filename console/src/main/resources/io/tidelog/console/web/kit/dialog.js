import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import { ApiError } from './api.js'
import { Button } from './controls.js'
import { ErrorNotice } from './feedback.js'
import { classes, html } from './html.js'

/** @import { Children } from './html.js' */

/**
 * The API names the fields of its JSON and Kafka's error codes, for scripts. A form shows neither.
 * @param {Error | string} error
 */
function forPeople(error) {
  /** @param {string} path such as headers[2].keyEncoding */
  const words = (path) => path.replace(/\[\d*]/g, '').replace(/\.|(?=[A-Z])/g, ' ').toLowerCase()
  const message = (typeof error === 'string' ? error : error.message)
    .replace(/ \([A-Z]+(_[A-Z]+)+\)\.$/, '.')
    .replace(/^Invalid value for (\S+):/, (_, path) => `Check the ${words(path)}:`)
    .replace(/^The field (\S+) is required/, (_, path) => `Fill in the ${words(path)}`)
  return { message, status: error instanceof ApiError ? error.status : undefined }
}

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
        ${error && html`<div class="dialog-error"><${ErrorNotice} error=${forPeople(error)} /></div>`}
        <footer>
          <${Button} onClick=${() => onClose()}>${onSubmit ? 'Cancel' : 'Close'}<//>
          ${onSubmit &&
          html`<${Button} type="submit" kind=${danger ? 'danger' : 'primary'} busy=${busy} disabled=${disabled}>${submitLabel}<//>`}
        </footer>
      </form>
    </dialog>
  `
}
