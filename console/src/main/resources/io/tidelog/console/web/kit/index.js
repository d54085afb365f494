// Everything that a page needs. Pages import only this file.

export { Fragment } from 'preact'
export { useCallback, useEffect, useId, useLayoutEffect, useMemo, useReducer, useRef, useState } from 'preact/hooks'
export { html } from './html.js'
export * from './api.js'
export * from './chart.js'
export * from './controls.js'
export * from './dialog.js'
export * from './feedback.js'
export * from './format.js'
export * from './hooks.js'
export * from './icons.js'
export * from './layout.js'
export * from './router.js'
export * from './table.js'

/**
 * @typedef {object} PageRoute
 * @property {string} path `:name` matches one segment, which the component gets in `params`
 * @property {import('preact').ComponentType<any>} component
 * @property {{ label: string, icon: string, order: number }} [nav] an entry in the navigation
 * @property {boolean} [live] whether the page needs a running broker
 * @property {boolean} [cluster] whether the page needs a broker of a cluster
 */

/** @typedef {import('./html.js').Children} Children */
/** @typedef {import('./html.js').Tone} Tone */
