// The keys, values and headers of the form that produces a record, and the request that they make.
import { base64, bytesOf, hex, hexOf, utf8 } from './payload.js'

/**
 * @typedef {import('./payload.js').Payload} Payload
 * @typedef {object} Draft
 * @property {string} format an encoding of the API; `null`; `own` for the schema of the stored record; or empty until the user chooses
 * @property {string} text
 * @property {Payload | null} [stored] what the record has that is sent again
 * @property {{format: string, text: string}} [start] how the form shows the stored bytes
 * @property {string} [beforeNull] the format of `text` while the format is `null`
 * @property {string} [message] the Protobuf message that the user has chosen
 * @property {string} [problem] why the format that the user chose last is not possible
 * @typedef {{name: string, value: Draft}} HeaderDraft
 */

/** @param {Payload | null} stored @returns {Draft} */
export function draftOf(stored) {
  const start = startOf(stored)
  return { ...start, stored, start }
}

/** @param {Payload | null} stored */
function startOf(stored) {
  if (!stored) return { format: 'null', text: '' }
  const { json, truncated, type, id, name } = stored.decoded ?? {}
  if (json === undefined || truncated) {
    return stored.text === undefined ? { format: 'hex', text: hexOf(stored) } : { format: 'text', text: stored.text }
  }
  if (!type) return { format: String(name), text: json }
  return { format: id === undefined ? 'schema' : 'own', text: json }
}

/** @param {Draft} draft */
export const isUnedited = ({ start, format, text, message, stored }) =>
  start?.format === format && start.text === text && (format !== 'schema' || !message || message === stored?.decoded?.name)

/** The formats that spell out bytes. Among the others, the text is the content. */
const NOTATIONS = ['hex', 'base64']

/**
 * Chooses another format. The content of a stored record is converted. What the user types for a new one stays as it is.
 * @param {Draft} draft
 * @param {string} format
 * @returns {Draft}
 */
export function inFormat(draft, format) {
  const from = { ...draft, format: draft.beforeNull ?? draft.format, beforeNull: undefined, problem: undefined }
  if (format === 'null') return { ...from, format, beforeNull: from.format }
  const { stored } = from
  const isSpelled = NOTATIONS.includes(from.format) || NOTATIONS.includes(format)
  if (!stored || !isSpelled || format === from.format || from.text === '') return { ...from, format }
  const isStored = isUnedited(from)
  if (isStored && startOf(stored).format === format) return draftOf(stored)
  if (isStored && format === 'schema' && stored.decoded?.type) return { ...from, format, text: stored.decoded.json ?? '' }
  const bytes = isStored ? bytesOf(stored) : bytesIn(from)
  const text = bytes && textIn(format, bytes)
  if (text === undefined) return { ...draft, problem: 'The content cannot be converted to that format. To replace it, clear the field first.' }
  return { ...from, format, text, start: isStored && format !== 'schema' && format !== 'own' ? { format, text } : from.start }
}

/** Undefined if the text is invalid, or only the server can encode it. @param {Draft} draft */
function bytesIn({ format, text }) {
  const digits = text.replace(/\s/g, '')
  if (format === 'text') return bytesOf({ text })
  if (format === 'base64' && !/[^A-Za-z0-9+/]/.test(digits.replace(/==?$/, '')) && digits.length % 4 === 0) return bytesOf({ base64: digits })
  if (format === 'hex' && !/[^0-9a-f]/i.test(digits) && digits.length % 2 === 0) {
    return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16))
  }
  return undefined
}

/** Undefined if the format cannot show these bytes. @param {string} format @param {Uint8Array} bytes */
function textIn(format, bytes) {
  const view = new DataView(bytes.buffer)
  switch (format) {
    case 'hex':
      return hex(bytes)
    case 'base64':
      return base64(bytes)
    case 'integer':
      return bytes.length === 4 ? String(view.getInt32(0)) : undefined
    case 'long':
    case 'double':
      return bytes.length === 8 ? String(format === 'long' ? view.getBigInt64(0) : view.getFloat64(0)) : undefined
    default:
      return utf8(bytes)
  }
}

/** The Protobuf message to encode with. @param {Draft} draft @param {string[]} [messages] those of the topic's schema */
export function messageOf({ format, message, stored }, messages = []) {
  const own = stored?.decoded?.type === 'PROTOBUF' ? stored.decoded.name : undefined
  return format === 'own' ? own : ([message, own].find((name) => name && messages.includes(name)) ?? messages[0])
}

/**
 * The fields of the request for a key or a value. Decoding and encoding can change bytes, so an unedited draft is sent as it was stored.
 * @param {'key' | 'value'} part
 * @param {Draft} draft
 * @param {string[]} [messages] the Protobuf messages of the topic's schema
 * @returns {Record<string, string | number | undefined>}
 */
export function fieldsOf(part, draft, messages) {
  const { stored, format, text } = draft
  if (stored && isUnedited(draft)) {
    return { [part]: stored.text ?? stored.base64, [`${part}Encoding`]: stored.text === undefined ? 'base64' : 'text' }
  }
  if (format === 'null' || (part === 'key' && text === '')) return {}
  if (format !== 'own' && format !== 'schema') return { [part]: text, [`${part}Encoding`]: format }
  return {
    [part]: text,
    [`${part}Encoding`]: 'schema',
    [`${part}SchemaId`]: format === 'own' ? stored?.decoded?.id : undefined,
    [`${part}Message`]: messageOf(draft, messages)
  }
}
