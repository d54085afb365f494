import { Acls } from './acls.js'
import { Quotas } from './quotas.js'
import { Users } from './users.js'

/** @type {import('../kit/index.js').PageRoute[]} */
export const routes = [
  { path: '/users', component: Users, live: true, nav: { label: 'Users', icon: 'user', order: 42 } },
  { path: '/acls', component: Acls, live: true, nav: { label: 'ACLs', icon: 'lock', order: 44 } },
  { path: '/quotas', component: Quotas, live: true, nav: { label: 'Quotas', icon: 'gauge', order: 46 } }
]
