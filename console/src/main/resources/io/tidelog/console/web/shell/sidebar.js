import { api, Badge, Button, html, Icon, toast, useLayoutEffect, useLocation, useSession, useState, ZONE } from '../kit/index.js'
import { ThemeSwitch } from './theme.js'

/** @typedef {import('../kit/index.js').PageRoute} PageRoute */

/**
 * Whether a path belongs to an entry: /topics/orders to /topics, and /group to /groups.
 * @param {string} entry
 * @param {string} path
 */
function isInSection(entry, path) {
  const section = `/${path.split('/')[1]}`
  return entry === section || entry === `${section}s`
}

/** What the console is connected to. */
function Source() {
  const { mode, writable, clusterId, directories } = useSession()
  const name = mode === 'broker' ? clusterId : directories.join(', ')
  return html`
    <div class="source">
      <div class="row">
        <span class="grow muted small">${mode === 'broker' ? 'Cluster' : 'Directory'}</span>
        <${Badge} tone=${writable ? 'warn' : 'neutral'}>${writable ? 'Writable' : 'Read-only'}<//>
      </div>
      <div class="mono truncate" title=${name}>${name}</div>
      <div class="muted small">Times in ${ZONE}</div>
    </div>
  `
}

/**
 * The navigation. On a narrow screen it folds into a bar at the top.
 * @param {{ routes: PageRoute[], onLogout: () => void }} props
 */
export function Sidebar({ routes, onLogout }) {
  const { path } = useLocation()
  const { user } = useSession()
  const [isOpen, setOpen] = useState(false)
  useLayoutEffect(() => setOpen(false), [path])
  const entries = routes.flatMap((route) => (route.nav ? [{ ...route.nav, href: route.path }] : []))
  entries.sort((a, b) => a.order - b.order)
  const logOut = () => api.delete('/api/session').then(onLogout, (error) => toast(error.message, 'bad'))
  return html`
    <aside class=${isOpen ? 'sidebar open' : 'sidebar'}>
      <div class="sidebar-top">
        <a class="brand" href="/"><img src="/static/logo.svg" alt="" width="28" height="28" />Tidelog</a>
        <${Button} class="menu-button" kind="quiet" icon=${isOpen ? 'close' : 'menu'} label="Menu" aria-expanded=${isOpen}
          onClick=${() => setOpen(!isOpen)} />
      </div>
      <nav aria-label="Main">
        ${entries.map(
          ({ href, icon, label }) => html`
            <a href=${href} aria-current=${isInSection(href, path) ? 'page' : null}><${Icon} name=${icon} />${label}</a>
          `
        )}
      </nav>
      <footer>
        <${Source} />
        ${user !== null &&
        html`<div class="account">
          <span class="avatar" aria-hidden="true">${[...user][0]}</span>
          <span class="grow truncate" title=${user}>${user}</span>
          <${Button} kind="quiet" small icon="logout" label="Log out" onClick=${logOut} />
        </div>`}
        <${ThemeSwitch} />
      </footer>
    </aside>
  `
}
