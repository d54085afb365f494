import { Cluster } from './cluster.js'
import { BrokerConfigs } from './configs.js'
import { Group } from './group.js'
import { Groups } from './groups.js'
import { Overview } from './overview.js'
import { Schemas, Subject } from './schemas.js'
import { Topic } from './topic.js'
import { Topics } from './topics.js'
import { Transactions } from './transactions.js'

export const stylesheet = new URL('./pages.css', import.meta.url)

/** @type {import('../kit/index.js').PageRoute[]} */
export const routes = [
  { path: '/', component: Overview, nav: { label: 'Overview', icon: 'overview', order: 10 } },
  { path: '/broker', component: BrokerConfigs },
  { path: '/cluster', component: Cluster, cluster: true, nav: { label: 'Cluster', icon: 'broker', order: 15 } },
  { path: '/topics', component: Topics, nav: { label: 'Topics', icon: 'topics', order: 20 } },
  { path: '/topics/:topic', component: Topic },
  { path: '/groups', component: Groups, nav: { label: 'Groups', icon: 'groups', order: 30 } },
  { path: '/groups/view', component: Group },
  { path: '/schemas', component: Schemas, live: true, nav: { label: 'Schemas', icon: 'code', order: 35 } },
  { path: '/schemas/view', component: Subject, live: true },
  { path: '/transactions', component: Transactions, nav: { label: 'Transactions', icon: 'transactions', order: 40 } }
]
