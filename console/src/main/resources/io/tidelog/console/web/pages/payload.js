// Shows keys and values. Everything becomes text nodes, never markup.
import { Badge, html } from '../kit/index.js'

/**
 * @typedef {{id?: number, type?: 'AVRO' | 'PROTOBUF' | 'JSON', name?: string, json?: string, truncated: boolean,
 *   error?: string, schema?: string}} AsJson
 * @typedef {import('./types.js').Payload & {decoded?: AsJson}} Payload
 */

export const SCHEMA_TYPES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' }
/** The binary numbers of Kafka's serializers, as the options of a select. */
export const numberOptions = () =>
  html`<option value="integer">Integer</option><option value="long">Long</option><option value="double">Double</option>`

const PREVIEW_CHARS = 240
const MAX_INDENT = 24
/** Longer JSON is indented, but not coloured. */
const MAX_COLOURED_TOKENS = 10_000
/** A string may lack its end, if the JSON is truncated. */
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"?|[{}[\],:]|[^\s{}[\],:"]+/g

/** @param {{text?: string, base64?: string}} payload */
export function bytesOf(payload) {
  return payload.text === undefined
    ? Uint8Array.from(atob(payload.base64 ?? ''), (c) => c.charCodeAt(0))
    : new TextEncoder().encode(payload.text)
}

/** @param {Payload} payload */
export const textOf = (payload) => payload.text ?? new TextDecoder().decode(bytesOf(payload))

/** @param {Uint8Array} bytes */
export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')

/** @param {Uint8Array} bytes */
export const base64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))

/** Undefined unless the text gives exactly these bytes again. @param {Uint8Array} bytes */
export function utf8(bytes) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return undefined
  }
}

/** @param {Payload} payload */
export const hexOf = (payload) => hex(bytesOf(payload))

/** @param {string} text */
function isJson(text) {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** Resolves the format `auto`, and falls back to text for what is not JSON. @param {Payload} payload @param {string} format */
export function formatFor(payload, format) {
  if (format === 'hex' || format === 'text') return format
  if (payload.decoded?.json !== undefined) return 'decoded'
  if (payload.text === undefined) return format === 'auto' ? 'hex' : 'text'
  return !payload.truncated && /^\s*[{[]/.test(payload.text) && isJson(payload.text) ? 'json' : 'text'
}

/** How the bytes are stored, such as Avro, long or text. @param {Payload} payload */
export function storedFormat({ text, decoded }) {
  if (decoded?.json !== undefined) return decoded.type ? SCHEMA_TYPES[decoded.type] : decoded.name
  return text === undefined ? 'binary' : 'text'
}

/** One line. @param {{payload: Payload, format: string, highlight?: string}} props */
export function Preview({ payload, format, highlight }) {
  const { json, error } = (format === 'auto' && payload.decoded) || {}
  if (json !== undefined) return html`<${Highlighted} text=${json} part=${highlight} />`
  if (error) {
    return html`<span title=${error}><${Badge} tone="warn">not decoded<//></span>
      <${Preview} payload=${{ ...payload, decoded: undefined }} format=${format} highlight=${highlight} />`
  }
  if (payload.size === 0) return html`<span class="muted">empty</span>`
  if (format === 'hex' || (format !== 'text' && payload.text === undefined)) {
    return html`<span class="payload-hex">${hex(bytesOf(payload).subarray(0, PREVIEW_CHARS / 3))}</span>`
  }
  return html`<${Highlighted} text=${textOf(payload)} part=${highlight} />`
}

/** Matches each character as it is, or as an escape of JSON. @param {string} part */
function patternOf(part) {
  /** @param {string} char */
  const code = (char) => `u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
  /** @param {string} char */
  const forms = (char) => `(?:\\${code(char)}|\\\\(?:${code(char.toLowerCase())}|${code(char.toUpperCase())}))`
  return new RegExp(part.split('').map(forms).join(''), 'i')
}

/** The start of a text, or the surroundings of the part that a search found. @param {{text: string, part?: string}} props */
export function Highlighted({ text, part }) {
  const found = part ? patternOf(part).exec(text) : null
  if (!found) return text.slice(0, PREVIEW_CHARS)
  const from = found.index > 40 ? found.index - 24 : 0
  const end = found.index + found[0].length
  return html`${from > 0 && '…'}${text.slice(from, found.index)}<mark>${found[0]}</mark>${text.slice(end, end + PREVIEW_CHARS)}`
}

/** @param {{payload: Payload, format: string}} props */
export function Contents({ payload, format }) {
  if (format === 'decoded') return html`<${JsonText} text=${payload.decoded?.json ?? ''} />`
  if (format === 'json') return html`<${JsonText} text=${textOf(payload)} />`
  if (format === 'hex') return html`<pre class="code payload" tabindex="0">${hexDump(bytesOf(payload))}</pre>`
  return html`<pre class="code payload payload-wrapped" tabindex="0">${textOf(payload)}</pre>`
}

/** @param {{text: string}} props */
export function SchemaText({ text }) {
  return isJson(text) ? html`<${JsonText} text=${text} />` : html`<pre class="code payload payload-wrapped" tabindex="0">${text}</pre>`
}

/** @param {Uint8Array} bytes */
function hexDump(bytes) {
  const lines = []
  for (let at = 0; at < bytes.length; at += 16) {
    const row = bytes.subarray(at, at + 16)
    const ascii = Array.from(row, (byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.')).join('')
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hex(row).padEnd(47)}  ${ascii}`)
  }
  return lines.join('\n')
}

/**
 * Indents valid JSON token by token. Parsing it would round numbers above 2^53 and drop repeated keys.
 * @param {{text: string}} props
 */
export function JsonText({ text }) {
  const tokens = text.match(JSON_TOKEN) ?? []
  let depth = 0
  const newline = () => `\n${'  '.repeat(Math.min(depth, MAX_INDENT))}`
  const parts = tokens.map((token, i) => {
    if (token === '{' || token === '[') {
      depth++
      return tokens[i + 1] === '}' || tokens[i + 1] === ']' ? token : token + newline()
    }
    if (token === '}' || token === ']') {
      depth--
      return tokens[i - 1] === '{' || tokens[i - 1] === '[' ? token : newline() + token
    }
    if (token === ',') return `,${newline()}`
    if (token === ':') return ': '
    const kind = tokens[i + 1] === ':' ? 'key' : token.startsWith('"') ? 'string' : 'literal'
    return tokens.length > MAX_COLOURED_TOKENS ? token : html`<span class=${`json-${kind}`}>${token}</span>`
  })
  return html`<pre class="code payload payload-wrapped" tabindex="0">${tokens.length > MAX_COLOURED_TOKENS ? parts.join('') : parts}</pre>`
}
