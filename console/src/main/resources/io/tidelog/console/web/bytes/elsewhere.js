import { Notice, html, url, useApi, useSession } from '../kit/index.js'

/** @typedef {{ node: number, url: string | null }} OtherConsole */

/**
 * The replicas of a partition in a cluster, and whether its files are on this node.
 * @param {import('./types.js').Partition} params
 * @param {{ everyMs?: number }} [options]
 */
export function useReplicas(params, options) {
  const { inCluster } = useSession()
  const partition = useApi(inCluster ? url('/api/topics/:topic/partitions/:partition', params) : null, options)
  return { partition, isLocal: !inCluster || Boolean(partition.last?.local) }
}

/**
 * The URL at which the browser opens another console. Only the browser knows whether a proxy adds TLS.
 * @param {string} served the URL that the other console serves
 * @param {string} protocol that of this page
 */
export function linkTo(served, protocol) {
  const isLoopback = /^http:\/\/(localhost|127\.[0-9.]+|\[::1]):/.test(served)
  return protocol === 'https:' && !isLoopback ? served.replace(/^http:/, protocol) : served
}

/**
 * Links to this page on the nodes that have a replica.
 * @param {{ consoles: OtherConsole[] }} props
 */
export function Elsewhere({ consoles }) {
  /** @param {OtherConsole} other */
  const link = (other) =>
    other.url
      ? html`<a href=${linkTo(other.url, location.protocol) + location.pathname + location.search}>node ${other.node}</a>`
      : `node ${other.node}`
  return html`<${Notice} tone="info" title="This node has no replica">
    This page shows the files of one replica. Open it in the console of${' '}
    ${consoles.map((other, i) => html`${i > 0 && ' or '}${link(other)}`)}.
  <//>`
}
