import {
  Badge,
  Button,
  Card,
  Checkbox,
  ErrorNotice,
  Loading,
  Notice,
  Page,
  api,
  html,
  plural,
  toast,
  useEffect,
  useState,
} from '../kit/index.js'
import { ByteView, Checks } from './byte-view.js'
import { EXAMPLES, OPENING, formatDraft, parseDraft } from './draft.js'
import { Editor } from './editor.js'
import { EXPERIMENTS } from './experiments.js'
import { selecting, selectionOf, useUrlState, windowsOf } from './url-state.js'

/** @typedef {{ error: string, code: number, message: string | null, retriable: boolean, dependsOnProducer: boolean }} Verdict */
/** @typedef {{ view: import('./types.js').View, verdict: Verdict, flips: number[] }} Result */
/** @typedef {import('./types.js').Selection} Selection */

const TYPING_DELAY_MS = 30
const MAX_FLIPS = 64

/** The keyLength of the opening example: a varint is the least obvious field. */
const OPENING_SELECTION = /** @type {Selection} */ ({ space: 'stored', at: 65 })

/**
 * Has the server build and judge a batch. Keeps the last result while the input is invalid.
 * @param {object} request
 */
function useResult(request) {
  const json = JSON.stringify(request)
  const [state, setState] = useState(
    /** @type {{ result: Result | null, error: Error | null, json: string }} */ ({ result: null, error: null, json: '' }),
  )
  useEffect(() => {
    const abort = new AbortController()
    const timer = setTimeout(async () => {
      try {
        const result = await api.query('/api/playground', request, abort.signal)
        setState({ result, error: null, json })
      } catch (error) {
        if (!abort.signal.aborted) {
          setState((last) => ({ ...last, error: /** @type {Error} */ (error), json }))
        }
      }
    }, TYPING_DELAY_MS)
    return () => {
      clearTimeout(timer)
      abort.abort()
    }
  }, [json])
  return { ...state, isCurrent: state.json === json }
}

/**
 * A broker's response to the batch.
 * @param {{ verdict: Verdict }} props
 */
function VerdictBanner({ verdict }) {
  const isAccepted = verdict.code === 0
  const retry = verdict.retriable ? 'A producer retries.' : 'A producer does not retry.'
  return html`<div class=${`verdict tone-${isAccepted ? 'good' : 'bad'}`} role="status">
    <div class="row">
      <strong class="mono">${isAccepted ? 'Accepted' : verdict.error}</strong>
      <${Badge} tone=${isAccepted ? 'good' : 'bad'}>error code ${verdict.code}<//>
    </div>
    <p>
      ${isAccepted
        ? 'The broker writes baseOffset and the leader epoch, and appends the batch.'
        : html`<q>${verdict.message}</q><br />${retry}`}
      ${verdict.dependsOnProducer &&
      " This assumes that the producer's epoch, sequence and transaction are the ones that the broker expects."}
    </p>
  </div>`
}

/** The page on which a batch is typed, drawn and corrupted. */
export function Playground() {
  const [state, update] = useUrlState()
  const parsed = parseDraft(state.batch)
  const draft = parsed ?? OPENING
  const flips = (state.flip?.match(/\d{1,9}/g) ?? []).map(Number).slice(0, MAX_FLIPS)
  const fixCrc = state.crc === 'recompute'
  const { result, error, isCurrent } = useResult({ ...draft, flips, fixCrc, ...windowsOf(state) })

  /** @param {number} bit */
  const onFlip = (bit) => {
    const next = flips.includes(bit) ? flips.filter((other) => other !== bit) : [...flips, bit]
    if (next.length > MAX_FLIPS) {
      toast(`At most ${MAX_FLIPS} bits can be flipped at a time.`, 'warn')
    } else {
      update({ flip: next.join('.') || null })
    }
  }
  const restored = { flip: null, crc: null }
  const examples = html`<div class="row chips" role="group" aria-label="Examples">
    <span class="muted small">Examples</span>
    ${EXAMPLES.map(
      (example) =>
        html`<button
          type="button"
          aria-pressed=${formatDraft(example.draft) === formatDraft(draft)}
          onClick=${() =>
            update({ ...restored, batch: formatDraft(example.draft), in: null, byte: null, decompressedByte: null })}
        >
          ${example.name}
        </button>`,
    )}
  </div>`

  /** @param {Result} shown */
  const verdictCard = ({ view, verdict, flips: applied }) => {
    const running = EXPERIMENTS.find(
      (it) => applied.length === 1 && applied[0] === it.bit(view.stored.size) && fixCrc === (it.fixCrc ?? false),
    )
    /** @param {import('./experiments.js').Experiment} experiment */
    const run = (experiment) => {
      const bit = experiment.bit(view.stored.size)
      const crc = experiment.fixCrc ? 'recompute' : null
      update(
        experiment === running
          ? restored
          : { flip: String(bit), crc, ...selecting({ space: 'stored', at: bit >> 3 }) },
      )
    }
    return html`<${Card}
      title="What a broker says"
      subtitle="The broker's own validator checks these bytes, for a topic with default settings."
      actions=${flips.length > 0 &&
      html`<${Button} small icon="refresh" onClick=${() => update(restored)}>Restore ${plural(flips.length, 'bit')}<//>`}
    >
      <div class="stack">
        <div class="row chips" role="group" aria-label="Experiments">
          <span class="muted small">Flip a bit in</span>
          ${EXPERIMENTS.map(
            (it) => html`<button type="button" aria-pressed=${it === running} onClick=${() => run(it)}>${it.name}</button>`,
          )}
        </div>
        <${VerdictBanner} verdict=${verdict} />
        ${running && html`<p class="lesson">${running.lesson}</p>`}
        <${Checks} checks=${view.checks} />
        ${flips.length > 0 &&
        html`<${Checkbox}
          label="Recompute the CRC after flipping"
          checked=${fixCrc}
          onChange=${(/** @type {boolean} */ on) => update({ crc: on ? 'recompute' : null })}
        />`}
      </div>
    <//>`
  }

  return html`<${Page}
    title="Playground"
    subtitle="Type records and see the batch that a producer would send. Nothing is written to a topic."
  >
    <div class="stack playground" aria-busy=${!isCurrent}>
      ${examples}
      ${parsed === null &&
      html`<${Notice} tone="warn">The batch in this URL is malformed, so the first example is shown.<//>`}
      <${Editor}
        draft=${draft}
        onChange=${(/** @type {import('./draft.js').Draft} */ to) => update({ batch: formatDraft(to) })}
      />
      ${error && html`<${ErrorNotice} error=${error} />`}
      ${result
        ? html`<${ByteView}
            view=${result.view}
            selection=${selectionOf(state) ?? OPENING_SELECTION}
            onSelect=${(/** @type {Selection} */ to) => update(selecting(to))}
            flips=${result.flips}
            onFlip=${onFlip}
            status=${html`<${Badge} tone=${result.verdict.code === 0 ? 'good' : 'bad'} title="What a broker says"
              >${result.verdict.code === 0 ? 'Accepted' : result.verdict.error}<//
            >`}
            >${verdictCard(result)}<//
          >`
        : !error && html`<${Loading} />`}
    </div>
  <//>`
}
