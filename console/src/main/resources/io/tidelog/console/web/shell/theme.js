// Light, dark, or whatever the system prefers. The browser remembers the choice.

import { html, Icon, Segmented, THEME_CHANGED, useState } from '../kit/index.js'

const KEY = 'tidelog-theme'
const THEMES = [
  { value: 'system', icon: 'screen', title: 'Follow the system' },
  { value: 'light', icon: 'sun', title: 'Light' },
  { value: 'dark', icon: 'moon', title: 'Dark' }
]

function storedTheme() {
  try {
    return localStorage.getItem(KEY) ?? 'system'
  } catch {
    return 'system'
  }
}

function announce() {
  window.dispatchEvent(new Event(THEME_CHANGED))
}

export function applyTheme() {
  document.documentElement.dataset.theme = storedTheme()
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', announce)
}

export function ThemeSwitch() {
  const [theme, setTheme] = useState(document.documentElement.dataset.theme)
  /** @param {string} next */
  const choose = (next) => {
    setTheme(next)
    document.documentElement.dataset.theme = next
    announce()
    try {
      localStorage.setItem(KEY, next)
    } catch {
      // Without storage, the choice lasts until the page is loaded again.
    }
  }
  const options = THEMES.map(({ value, icon, title }) => ({ value, title, label: html`<${Icon} name=${icon} />` }))
  return html`<${Segmented} label="Theme" options=${options} value=${theme} onChange=${choose} />`
}
