// Buttons, fields and tabs.

import { useEffect, useState } from 'preact/hooks'
import { formatCount } from './format.js'
import { classes, html } from './html.js'
import { Icon } from './icons.js'

/** @import { Children } from './html.js' */

/**
 * A button, or with `href` a link that looks like one. Other properties go to the element.
 * @param {{ kind?: 'primary' | 'danger' | 'quiet', icon?: string, label?: string, small?: boolean, busy?: boolean,
 *   href?: string, disabled?: boolean, class?: string, children?: Children }} props `label` names a button without text
 */
export function Button({ kind, icon, label, small, busy, href, disabled, class: name, children, ...rest }) {
  const shared = {
    class: classes('button', kind && `button-${kind}`, small && 'button-small', !children && 'button-icon', name),
    'aria-label': label,
    title: label
  }
  const content = [busy ? html`<span class="spinner" />` : icon && html`<${Icon} name=${icon} />`, children]
  return href && !disabled
    ? html`<a href=${href} ...${shared} ...${rest}>${content}</a>`
    : html`<button type="button" disabled=${disabled} aria-busy=${busy} ...${shared} ...${rest}>${content}</button>`
}

/** @param {{ label: Children, hint?: Children, error?: Children, class?: string, children?: Children }} props */
export function Field({ label, hint, error, class: name, children }) {
  return html`
    <label class=${classes('field', Boolean(error) && 'field-invalid', name)}>
      <span class="field-label">${label}</span>
      ${children}
      ${error ? html`<span class="field-error" role="alert">${error}</span>` : hint && html`<span class="field-hint">${hint}</span>`}
    </label>
  `
}

/** @param {{ label: Children, checked: boolean, disabled?: boolean, onChange: (checked: boolean) => void }} props */
export function Checkbox({ label, checked, disabled, onChange }) {
  /** @param {{ currentTarget: HTMLInputElement }} event */
  const change = (event) => onChange(event.currentTarget.checked)
  return html`
    <label class="checkbox">
      <input type="checkbox" checked=${checked} disabled=${disabled} onChange=${change} />
      <span class="field-label">${label}</span>
    </label>
  `
}

/**
 * The key "/" moves the focus to the first one on the page.
 * @param {{ label: string, value?: string, placeholder?: string, onChange: (text: string) => void }} props
 */
export function SearchBox({ label, value = '', placeholder = label, onChange }) {
  /** @param {{ currentTarget: HTMLInputElement }} event */
  const input = (event) => onChange(event.currentTarget.value)
  return html`
    <label class="search">
      <span class="field-label sr-only">${label}</span>
      <${Icon} name="search" />
      <input type="search" value=${value} placeholder=${placeholder} autocomplete="off" onInput=${input} />
    </label>
  `
}

/**
 * Arrow keys, Home and End choose another button of the group.
 * @param {KeyboardEvent & { currentTarget: HTMLElement }} event
 */
function moveInGroup(event) {
  const buttons = [...event.currentTarget.querySelectorAll('button')]
  const at = buttons.findIndex((button) => button === document.activeElement)
  const next = { ArrowLeft: at - 1, ArrowRight: (at + 1) % buttons.length, Home: 0, End: -1 }[event.key]
  if (next === undefined || event.altKey || event.metaKey) return
  event.preventDefault()
  buttons.at(next)?.focus()
  buttons.at(next)?.click()
}

/**
 * @param {{ label: string, tabs: { id: string, label: Children, count?: number | null }[], value: string,
 *   onChange: (id: string) => void }} props
 */
export function Tabs({ label, tabs, value, onChange }) {
  const focusable = tabs.find((tab) => tab.id === value) ?? tabs[0]
  return html`
    <div class="tabs" role="tablist" aria-label=${label} onKeyDown=${moveInGroup}>
      ${tabs.map(
        (tab) => html`
          <button type="button" role="tab" key=${tab.id} aria-selected=${tab.id === value}
            tabindex=${tab === focusable ? 0 : -1} onClick=${() => onChange(tab.id)}>
            ${tab.label}${typeof tab.count === 'number' && html`<span class="badge tone-neutral">${formatCount(tab.count)}</span>`}
          </button>
        `
      )}
    </div>
  `
}

/**
 * One choice among a few.
 * @template T
 * @param {{ label: string, options: { value: T, label: Children, title?: string }[], value: T,
 *   onChange: (value: T) => void }} props
 */
export function Segmented({ label, options, value, onChange }) {
  const focusable = options.find((option) => option.value === value) ?? options[0]
  return html`
    <div class="segmented" role="radiogroup" aria-label=${label} onKeyDown=${moveInGroup}>
      ${options.map(
        (option) => html`
          <button type="button" role="radio" aria-checked=${option.value === value} title=${option.title}
            tabindex=${option === focusable ? 0 : -1} onClick=${() => onChange(option.value)}>
            ${option.label}
          </button>
        `
      )}
    </div>
  `
}

/** @param {{ text: string, label?: string }} props */
export function CopyButton({ text, label = 'Copy' }) {
  const [result, setResult] = useState(/** @type {'check' | 'alert' | null} */ (null))
  useEffect(() => {
    if (!result) return
    const timer = setTimeout(() => setResult(null), 1500)
    return () => clearTimeout(timer)
  }, [result])
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text)
      setResult('check')
    } catch {
      setResult('alert')
    }
  }
  const name = result ? { check: 'Copied', alert: 'The browser does not allow copying' }[result] : label
  return html`<${Button} kind="quiet" small icon=${result ?? 'copy'} label=${name} onClick=${copy} />`
}
