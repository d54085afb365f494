// The pages that show storage: the playground, the log of a partition, and a stored batch.
import { BatchPage } from './batch-page.js'
import { LogPage } from './log-page.js'
import { Playground } from './playground.js'

export const stylesheet = new URL('./bytes.css', import.meta.url)

/** @type {import('../kit/index.js').PageRoute[]} */
export const routes = [
  { path: '/playground', component: Playground, nav: { label: 'Playground', icon: 'playground', order: 50 } },
  { path: '/topics/:topic/partitions/:partition', component: LogPage },
  { path: '/topics/:topic/partitions/:partition/batch', component: BatchPage },
]
