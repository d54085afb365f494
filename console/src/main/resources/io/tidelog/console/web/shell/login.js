import { api, Button, ErrorNotice, Field, html, Notice, Segmented, useAction, useLayoutEffect, useRef, useState } from '../kit/index.js'

const METHODS = [
  { value: 'password', label: 'Password' },
  { value: 'token', label: 'OAuth token' }
]

/**
 * Takes the place of every page until the user has logged in. The URL stays.
 * @param {{ methods: string[], hasEnded: boolean, onLogin: () => void }} props
 */
export function Login({ methods, hasEnded, onLogin }) {
  const [method, setMethod] = useState(methods[0])
  const form = useRef(/** @type {HTMLFormElement | null} */ (null))
  const login = useAction(async (/** @type {FormData} */ fields) => {
    // A pasted token often has white space around it.
    await api.query('/api/session', method === 'token' ? { token: String(fields.get('token')).trim() } : Object.fromEntries(fields))
    onLogin()
  })
  useLayoutEffect(() => {
    // A modal dialog of the hidden page would block this form.
    const dialogs = [...document.querySelectorAll('dialog')].filter((dialog) => dialog.open)
    const { title } = document
    dialogs.forEach((dialog) => dialog.close())
    document.title = 'Log in · Tidelog'
    form.current?.querySelector('input')?.focus()
    return () => {
      document.title = title
      dialogs.filter((dialog) => dialog.isConnected).forEach((dialog) => dialog.showModal())
    }
  }, [])
  /** @param {Event & { currentTarget: HTMLFormElement }} event */
  const submit = (event) => {
    event.preventDefault()
    login.run(new FormData(event.currentTarget))
  }
  return html`
    <main class="centered">
      <form class="card login stack" ref=${form} onSubmit=${submit}>
        <header>
          <img src="/static/logo.svg" alt="" width="44" height="44" />
          <h1>Log in to Tidelog</h1>
          <p class="muted">${methods.includes('password') ? 'Use the credentials of a Kafka client.' : 'Use the OAuth token of a Kafka client, or the token that tidelog console printed.'}</p>
        </header>
        ${hasEnded && html`<${Notice}>Your login has ended. Log in again to continue where you were.<//>`}
        ${methods.length > 1 && html`<${Segmented} label="Log in with" options=${METHODS} value=${method} onChange=${setMethod} />`}
        ${method === 'password'
          ? html`
              <${Field} key="user" label="User name">
                <input name="user" required autocomplete="username" autocapitalize="off" spellcheck=${false} />
              <//>
              <${Field} key="password" label="Password">
                <input name="password" type="password" required autocomplete="current-password" />
              <//>
            `
          : html`<${Field} key="token" label="Token"><input name="token" type="password" required autocomplete="off" /><//>`}
        <${ErrorNotice} error=${login.error} />
        <${Button} type="submit" kind="primary" busy=${login.busy}>Log in<//>
      </form>
    </main>
  `
}
