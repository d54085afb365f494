// The lines of a schema, and the differences between two schemas.

/** Of the table that compares two texts. Above it, the lines between the first and the last change all count as changed. */
const MAX_CELLS = 4_000_000

/** Indents JSON without parsing it, which would round large numbers. @param {{type: string, schema: string}} shown */
export function linesOf({ type, schema }) {
  if (type === 'PROTOBUF') return schema.trimEnd().split('\n')
  let depth = 0
  const newLine = (/** @type {number} */ change) => `\n${'  '.repeat(Math.max(0, (depth += change)))}`
  return schema
    .replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
      if (token === '{' || token === '[') return token + newLine(1)
      if (token === '}' || token === ']') return newLine(-1) + token
      return token === ',' ? `,${newLine(0)}` : token === ':' ? ': ' : token.trim()
    })
    .split('\n')
}

/**
 * The lines of both texts, each marked as removed, added or kept.
 * @param {string[]} old
 * @param {string[]} now
 */
export function differences(old, now) {
  let start = 0
  while (start < old.length && old[start] === now[start]) start++
  let end = 0
  while (end < Math.min(old.length, now.length) - start && old[old.length - 1 - end] === now[now.length - 1 - end]) end++
  const [a, b] = [old.slice(start, old.length - end), now.slice(start, now.length - end)]
  const isCompared = a.length * b.length <= MAX_CELLS
  // The most lines that the rest of a and the rest of b have in common.
  const common = isCompared ? Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1)) : []
  for (let i = a.length - 1; i >= 0 && isCompared; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      common[i][j] = a[i] === b[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1])
    }
  }
  const kept = (/** @type {string} */ text) => ({ mark: ' ', text })
  const lines = now.slice(0, start).map(kept)
  for (let i = 0, j = 0; i < a.length || j < b.length; ) {
    if (isCompared && a[i] === b[j]) {
      lines.push(kept(a[i++]))
      j++
    } else if (j === b.length || (i < a.length && (!isCompared || common[i + 1][j] >= common[i][j + 1]))) {
      lines.push({ mark: '-', text: a[i++] })
    } else {
      lines.push({ mark: '+', text: b[j++] })
    }
  }
  return lines.concat(now.slice(now.length - end).map(kept))
}
