// Starts the console in the page.

import { render } from 'preact'
import { features } from './features.js'
import { html } from './kit/index.js'
import { App } from './shell/app.js'
import { applyTheme } from './shell/theme.js'

/** @param {URL} address */
function loadStylesheet(address) {
  return new Promise((resolve) => {
    const link = Object.assign(document.createElement('link'), { rel: 'stylesheet', href: address.href })
    link.onload = link.onerror = resolve
    document.head.append(link)
  })
}

applyTheme()
await Promise.all(features.flatMap((feature) => (feature.stylesheet ? [loadStylesheet(feature.stylesheet)] : [])))
render(
  html`<${App} routes=${features.flatMap((feature) => feature.routes)} />`,
  /** @type {HTMLElement} */ (document.getElementById('app'))
)
