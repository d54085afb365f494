// The loading, empty and error states, and short messages.

import { useLayoutEffect, useState } from 'preact/hooks'
import { Button } from './controls.js'
import { formatTime } from './format.js'
import { useCaveats } from './hooks.js'
import { classes, html } from './html.js'
import { Icon } from './icons.js'

/** @import { Children } from './html.js' */
/** @import { Tone } from './html.js' */

const TOAST = 'tidelog-toast'
const TOAST_MS = 5000
const TONE_ICONS = { neutral: 'info', info: 'info', good: 'check', warn: 'alert', bad: 'alert' }

/** @param {{ label?: string }} props */
export function Loading({ label = 'Loading…' }) {
  return html`<div class="loading" role="status"><span class="spinner" />${label}</div>`
}

/** @param {{ title: Children, icon?: string, children?: Children }} props */
export function Empty({ title, icon = 'info', children }) {
  return html`
    <div class="empty">
      <span class="empty-icon"><${Icon} name=${icon} /></span>
      <h3>${title}</h3>
      ${children && html`<div class="muted">${children}</div>`}
    </div>
  `
}

/** @param {{ tone?: Tone, title?: Children, icon?: string, actions?: Children, children?: Children }} props */
export function Notice({ tone = 'info', title, icon = TONE_ICONS[tone], actions, children }) {
  return html`
    <div class=${`notice tone-${tone}`} role=${tone === 'bad' ? 'alert' : 'status'}>
      <${Icon} name=${icon} />
      <div class="grow">${title && html`<strong class="notice-title break">${title}</strong>`}${children}</div>
      ${actions}
    </div>
  `
}

/** @param {{ error?: { message: string, status?: number } | string | null, retry?: () => void }} props */
export function ErrorNotice({ error, retry }) {
  if (!error) return null
  const { message, status } = typeof error === 'string' ? { message: error, status: undefined } : error
  const actions = retry && html`<${Button} small icon="refresh" onClick=${() => retry()}>Try again<//>`
  return status === 403
    ? html`<${Notice} tone="warn" icon="lock" title="Not allowed">${message}<//>`
    : html`<${Notice} tone="bad" actions=${actions}>${message}<//>`
}

/**
 * Shows the result of `useApi`. Stale data stays, in grey, and `Caveats` says why.
 * @template T
 * @param {{ of: import('./hooks.js').Loaded<T>, label?: string, children: (data: T) => Children }} props
 */
export function Async({ of: { last, error, loading, reload }, label, children }) {
  if (last !== undefined) return html`<div class=${classes('loaded', error && 'stale')}>${children(last)}</div>`
  return error ? html`<${ErrorNotice} error=${error} retry=${reload} />` : loading && html`<${Loading} label=${label} />`
}

/** Says once for the whole page what is stale or partial. */
export function Caveats() {
  const all = useCaveats()
  const stale = all.flatMap((one) => one.stale ?? []).sort((a, b) => a.since - b.since)
  const reasons = new Set(all.flatMap(({ missing = [] }) => missing.map(({ reason }) => reason)))
  const retry = html`<${Button} small icon="refresh" onClick=${() => stale.forEach((one) => one.retry())}>Try again<//>`
  return [
    stale.length > 0 &&
      html`<div class="stale-notice">
        <${Notice} tone="bad" title="This page is out of date" actions=${retry}>
          ${stale[0].error.message} The grey parts date from ${formatTime(stale[0].since).replace(/\.\d+/, '')} or later.
        <//>
      </div>`,
    reasons.size > 0 && html`<${Notice} tone="warn" title="This view is incomplete">${[...reasons].join(' ')}<//>`
  ]
}

/** @param {{ value?: number | null, label: string }} props `value` is from 0 to 1, or null if it is unknown */
export function Progress({ value = null, label }) {
  const percent = value === null ? null : Math.round(Math.min(1, Math.max(0, value)) * 100)
  return html`
    <div class="progress" role="progressbar" aria-label=${label} aria-valuenow=${percent}>
      <div style=${percent === null ? {} : { width: `${percent}%` }} />
    </div>
  `
}

/**
 * Shows a message for a few seconds.
 * @param {string} text
 * @param {Tone} [tone]
 */
export function toast(text, tone = 'good') {
  window.dispatchEvent(new CustomEvent(TOAST, { detail: { text, tone } }))
}

/** The place where toasts appear. The shell has one. */
export function Toasts() {
  const [shown, setShown] = useState(/** @type {{ text: string, tone: Tone }[]} */ ([]))
  useLayoutEffect(() => {
    /** @param {Event} event */
    const add = (event) => {
      const message = /** @type {CustomEvent} */ (event).detail
      setShown((old) => [...old.slice(-3), message])
      setTimeout(() => setShown((old) => old.filter((other) => other !== message)), TOAST_MS)
    }
    window.addEventListener(TOAST, add)
    return () => window.removeEventListener(TOAST, add)
  }, [])
  return html`
    <div class="toasts" aria-live="polite">
      ${shown.map(
        (message) => html`
          <div key=${message} class=${`toast tone-${message.tone}`}><${Icon} name=${TONE_ICONS[message.tone]} />${message.text}</div>
        `
      )}
    </div>
  `
}
