// The frames that a page puts its content in.

import { useLayoutEffect } from 'preact/hooks'
import { Caveats } from './feedback.js'
import { formatTime } from './format.js'
import { classes, html, shown } from './html.js'

/** @import { Children } from './html.js' */
/** @import { Tone } from './html.js' */

/**
 * The heading and body of a page. It also sets the title of the browser tab.
 * @param {{ title: Children, subtitle?: Children, crumbs?: { label: Children, href?: string }[], badges?: Children,
 *   actions?: Children, children?: Children }} props
 */
export function Page({ title, subtitle, crumbs = [], badges, actions, children }) {
  useLayoutEffect(() => {
    document.title = typeof title === 'string' ? `${shown(title)} · Tidelog` : 'Tidelog'
  }, [title])
  return html`
    <header class="page-head">
      ${crumbs.length > 0 &&
      html`<nav class="crumbs" aria-label="Breadcrumbs">
        ${crumbs.map(({ label, href }) => html`<span>${href ? html`<a class="break" href=${href}>${label}</a>` : label}</span>`)}
      </nav>`}
      <div class="page-title">
        <div class="grow">
          <div class="row"><h1 class="break">${title}</h1>${badges}</div>
          ${subtitle && html`<p class="muted">${subtitle}</p>`}
        </div>
        ${actions && html`<div class="row">${actions}</div>`}
      </div>
    </header>
    <div class="stack"><${Caveats} />${children}</div>
  `
}

/**
 * @param {{ title?: Children, subtitle?: Children, actions?: Children, flush?: boolean, class?: string,
 *   id?: string, children?: Children }} props `flush` removes the padding, for a table
 */
export function Card({ title, subtitle, actions, flush, class: name, id, children }) {
  return html`
    <section class=${classes('card', name)} id=${id}>
      ${(title || actions) &&
      html`<header class="card-head">
        <div class="grow">
          ${title && html`<h2>${title}</h2>`}${subtitle && html`<p class="muted small">${subtitle}</p>`}
        </div>
        ${actions && html`<div class="row">${actions}</div>`}
      </header>`}
      <div class=${classes('card-body', flush && 'flush')}>${children}</div>
    </section>
  `
}

/** @param {{ children?: Children }} props */
export function Stats({ children }) {
  return html`<dl class="stats">${children}</dl>`
}

/** @param {{ label: Children, value: Children, hint?: Children, tone?: Tone }} props */
export function Stat({ label, value, hint, tone }) {
  return html`
    <div class=${classes('stat', tone && `tone-${tone}`)}>
      <dt>${label}</dt>
      <dd class="stat-value">${value}</dd>
      ${hint && html`<dd class="muted small">${hint}</dd>`}
    </div>
  `
}

/** @param {{ items: ([Children, Children] | false | null | undefined)[] }} props */
export function Facts({ items }) {
  return html`<dl class="facts">${items.map((item) => item && html`<dt>${item[0]}</dt><dd>${item[1]}</dd>`)}</dl>`
}

/** @param {{ tone?: Tone, title?: string, children?: Children }} props */
export function Badge({ tone = 'neutral', title, children }) {
  return html`<span class=${`badge tone-${tone}`} title=${title}>${children}</span>`
}

/**
 * Local time, with UTC and the raw value as a tooltip.
 * @param {{ ms: import('./format.js').Numeric }} props
 */
export function Time({ ms }) {
  const utc = ms === null || Number(ms) === -1 ? null : new Date(Number(ms)).toJSON()
  return html`<time class="nowrap" datetime=${utc} title=${utc && `${utc} (${ms})`}>${formatTime(ms)}</time>`
}
