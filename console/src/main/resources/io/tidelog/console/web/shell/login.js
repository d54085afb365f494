import { api, Button, ErrorNotice, Field, html, Segmented, useAction, useLayoutEffect, useRef, useState } from '../kit/index.js'

const METHODS = [
  { value: 'password', label: 'Password' },
  { value: 'token', label: 'OAuth token' }
]

/**
 * Takes the place of every page until the user has logged in. The URL stays.
 * @param {{ methods: string[], onLogin: () => void }} props
 */
export function Login({ methods, onLogin }) {
  const [method, setMethod] = useState(methods[0])
  const form = useRef(/** @type {HTMLFormElement | null} */ (null))
  const login = useAction(async (/** @type {FormData} */ fields) => {
    await api.query('/api/session', Object.fromEntries(fields))
    onLogin()
  })
  useLayoutEffect(() => {
    document.title = 'Log in · Tidelog'
    form.current?.querySelector('input')?.focus()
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
