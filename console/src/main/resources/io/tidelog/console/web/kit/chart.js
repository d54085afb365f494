import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { formatCompact, formatTime } from './format.js'
import { html } from './html.js'

/** Dispatched on `window` when the colours change. A canvas does not follow CSS by itself. */
export const THEME_CHANGED = 'tidelog-theme-changed'

/** Round in KiB and MiB. A step of 5,000,000 would be labelled 4.77 MiB/s. */
const BYTE_STEPS = Array.from({ length: 48 }, (_, i) => 2 ** (i - 2))

/** @typedef {{ label: string, values: (number | null)[], color?: string }} Series `color` is a token, such as '--c3' */

/**
 * @param {Series} line
 * @param {number} index
 */
function tokenOf(line, index) {
  return line.color ?? `--c${(index % 8) + 1}`
}

/**
 * The current colour of a token, as rgb(r, g, b).
 * @param {HTMLElement} probe
 * @param {string} token
 */
function colorOf(probe, token) {
  probe.style.color = `var(${token})`
  return getComputedStyle(probe).color
}

/**
 * The indexes of the values between two gaps, which no line would show.
 * @param {uPlot} plot
 * @param {number} line
 */
function isolatedPoints(plot, line) {
  const isSet = [...plot.data[line]].map((value) => typeof value === 'number')
  return isSet.flatMap((set, i) => (set && !isSet[i - 1] && !isSet[i + 1] ? [i] : []))
}

/**
 * @param {HTMLElement} box
 * @param {{ series: Series[], height: number, format: (value: number) => string, isBytes: boolean,
 *   onCursor: (index: number | null) => void }} chart
 * @returns {uPlot.Options}
 */
function optionsOf(box, { series, height, format, isBytes, onCursor }) {
  const axis = { stroke: colorOf(box, '--muted'), font: `11px ${getComputedStyle(box).fontFamily}`, ticks: { show: false } }
  return {
    width: box.clientWidth,
    height,
    ms: 1,
    padding: [10, 24, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: { y: { range: (_plot, min, max) => [Math.min(0, min ?? 0), max > 0 ? max * 1.15 : 1] } },
    axes: [
      {
        ...axis,
        size: 26,
        space: 90,
        incrs: [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 86_400].map((seconds) => seconds * 1000),
        grid: { show: false },
        values: (_plot, ticks, _axis, _space, stepMs) => ticks.map((ms) => formatTime(ms).slice(11, stepMs < 60_000 ? 19 : 16))
      },
      {
        ...axis,
        ...(isBytes && { incrs: BYTE_STEPS }),
        space: 36,
        size: (_plot, labels) => 14 + 7 * Math.max(3, ...(labels ?? []).map((text) => text.length)),
        grid: { stroke: colorOf(box, '--border'), width: 1 },
        values: (_plot, ticks) => ticks.map((value) => format(value))
      }
    ],
    series: [
      {},
      ...series.map((line, i) => {
        const stroke = colorOf(box, tokenOf(line, i))
        return { stroke, width: 1.75, fill: stroke.replace(')', ', 0.08)'), points: { show: false, size: 5, fill: stroke, filter: isolatedPoints } }
      })
    ],
    hooks: { setCursor: [(plot) => onCursor(plot.cursor.idx ?? null)] }
  }
}

/**
 * Lines over time. The legend shows the values under the pointer, or the latest ones.
 * @param {{ label: string, times: number[], series: Series[], format?: (value: number) => string, isBytes?: boolean,
 *   height?: number }} props
 */
export function Chart({ label, times, series, format = formatCompact, isBytes = false, height = 180 }) {
  const box = useRef(/** @type {HTMLDivElement | null} */ (null))
  const plot = useRef(/** @type {uPlot | null} */ (null))
  const [cursor, setCursor] = useState(/** @type {number | null} */ (null))
  const latest = useRef({ format, data: /** @type {uPlot.AlignedData} */ ([[]]) })
  latest.current = { format, data: [times, ...series.map((line) => line.values)] }

  useLayoutEffect(() => {
    const element = /** @type {HTMLDivElement} */ (box.current)
    const create = () => {
      plot.current?.destroy()
      const options = optionsOf(element, {
        series,
        height,
        format: (value) => latest.current.format(value),
        isBytes,
        onCursor: setCursor
      })
      plot.current = new uPlot(options, latest.current.data, element)
    }
    create()
    const observer = new ResizeObserver(() => plot.current?.setSize({ width: element.clientWidth, height }))
    observer.observe(element)
    window.addEventListener(THEME_CHANGED, create)
    return () => {
      window.removeEventListener(THEME_CHANGED, create)
      observer.disconnect()
      plot.current?.destroy()
      plot.current = null
    }
  }, [series.map(tokenOf).join(), height])
  useLayoutEffect(() => plot.current?.setData(latest.current.data), [times, series])

  const at = cursor !== null && cursor < times.length ? cursor : times.length - 1
  return html`
    <figure class="chart" aria-label=${label}>
      <figcaption>
        ${series.map((line, i) => {
          const value = line.values[at]
          return html`<span>
            <i style=${{ background: `var(${tokenOf(line, i)})` }} />${line.label}
            <strong>${typeof value === 'number' ? format(value) : '–'}</strong>
          </span>`
        })}
        ${cursor !== null && html`<span class="chart-time">${formatTime(times[at]).slice(11, 19)}</span>`}
      </figcaption>
      <div class="chart-plot" ref=${box} style=${{ height: `${height}px` }} />
      ${times.length < 2 && html`<p class="chart-waiting">Collecting data…</p>`}
    </figure>
  `
}
