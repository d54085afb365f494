// The frame around the pages: the session, the navigation and the choice of the page.

import { useErrorBoundary } from 'preact/hooks'
import {
  Async, Button, Card, Empty, followLink, html, LOGGED_IN, matchPath, Notice, Page, SESSION_ENDED, SessionContext, Toasts, useApi,
  useLayoutEffect, useLocation, useRef, useState
} from '../kit/index.js'
import { keepFocus } from './focus.js'
import { Login } from './login.js'
import { Sidebar } from './sidebar.js'

/** @typedef {import('../kit/index.js').PageRoute} PageRoute */

/** A logout also clears the console's other tabs, which would keep their pages as after an expiry. */
const LOGOUTS = new BroadcastChannel('tidelog-logouts')

/** @param {KeyboardEvent} event */
function focusSearch(event) {
  const isTyping = event.target instanceof Element && event.target.closest('input, textarea, select, dialog')
  const search = document.querySelector('main input[type=search]')
  if (event.key === '/' && !isTyping && search instanceof HTMLElement) {
    event.preventDefault()
    search.focus()
  }
}

/** @param {{ route?: PageRoute }} props */
function NotFound({ route }) {
  const title = route ? `This page needs a running ${route.cluster ? 'cluster' : 'broker'}` : 'There is no such page'
  return html`
    <${Page} title="Not found">
      <${Card}><${Empty} icon="search" title=${title}><a href="/">Go to the overview</a><//><//>
    <//>
  `
}

/**
 * A bug in one page leaves the navigation working.
 * @param {{ children: import('preact').ComponentChildren }} props
 */
function Boundary({ children }) {
  const [error, retry] = useErrorBoundary((thrown) => console.error(thrown))
  if (!error) return children
  const actions = html`<${Button} small icon="refresh" onClick=${retry}>Try again<//>`
  return html`<${Notice} tone="bad" title="This page cannot be shown" actions=${actions}>${String(error)}<//>`
}

/**
 * The route with the fewest parameters among those that match.
 * @param {PageRoute[]} routes
 * @param {string} path
 */
function findPage(routes, path) {
  const matches = routes.flatMap((route) => {
    const params = matchPath(route.path, path)
    return params ? [{ route, params }] : []
  })
  return matches.sort((a, b) => Object.keys(a.params).length - Object.keys(b.params).length).at(0)
}

/** @param {{ routes: PageRoute[], session: import('../kit/index.js').Session, hidden: boolean, onLogout: () => void }} props */
function Shell({ routes, session, hidden, onLogout }) {
  const { path } = useLocation()
  const main = useRef(/** @type {HTMLElement | null} */ (null))
  const shownPath = useRef(path)
  useLayoutEffect(() => {
    // A link that was removed with its page would leave the keyboard at the top of the document.
    if (shownPath.current !== path && !main.current?.contains(document.activeElement)) {
      main.current?.focus({ preventScroll: true })
    }
    shownPath.current = path
  }, [path])
  /** Following the link would replace a query in the fragment. @param {Event} event */
  const skip = (event) => {
    event.preventDefault()
    main.current?.focus()
  }
  const available = routes.filter((route) => (!route.live || session.mode === 'broker') && (!route.cluster || session.inCluster))
  const page = findPage(available, path)
  // Routes of one component with equal parameters are tabs of one page, which keeps its state.
  const key = page ? `${page.route.component.name} ${JSON.stringify(page.params)}` : path
  return html`
    <${SessionContext.Provider} value=${session}>
      <div class="shell" hidden=${hidden}>
        <a class="skip-link" href="#main" onClick=${skip}>Skip to the content</a>
        <${Sidebar} routes=${available} onLogout=${onLogout} />
        <main id="main" tabindex="-1" ref=${main}>
          <${Boundary} key=${key}>
            ${page
              ? html`<${page.route.component} params=${page.params} />`
              : html`<${NotFound} route=${findPage(routes, path)?.route} />`}
          <//>
        </main>
        <${Toasts} />
      </div>
    <//>
  `
}

/** @param {{ routes: PageRoute[] }} props */
export function App({ routes }) {
  const session = useApi('/api/session')
  useLayoutEffect(() => {
    window.addEventListener(SESSION_ENDED, session.reload)
    document.addEventListener('click', followLink)
    document.addEventListener('keydown', focusSearch)
    keepFocus()
  }, [])
  // When a login ends by itself, its page stays hidden, so that the same user gets a draft back.
  const [previous, setPrevious] = useState(/** @type {import('../kit/index.js').Session | null} */ (null))
  useLayoutEffect(() => {
    if (!session.last || session.last.needsLogin) return
    setPrevious(session.last)
    window.dispatchEvent(new Event(LOGGED_IN))
  }, [session.last])
  const forget = () => {
    setPrevious(null)
    session.reload()
  }
  useLayoutEffect(() => LOGOUTS.addEventListener('message', forget), [])
  const onLogout = () => {
    LOGOUTS.postMessage(null)
    forget()
  }
  if (!session.last) return html`<main class="centered"><${Async} of=${session} /></main>`
  const { needsLogin, methods } = session.last
  const shown = needsLogin ? previous : session.last
  return [
    shown && html`<${Shell} key=${shown.user} routes=${routes} session=${shown} hidden=${needsLogin} onLogout=${onLogout} />`,
    needsLogin && html`<${Login} methods=${methods} hasEnded=${previous !== null} onLogin=${session.reload} />`
  ]
}
