// The parts of the console that have pages. Features.java lists their routes on the server.

import * as bytes from './bytes/index.js'
import * as pages from './pages/index.js'
import * as security from './security/index.js'
import * as apiIndex from './shell/api-index.js'

/** @type {{ routes: import('./kit/index.js').PageRoute[], stylesheet?: URL }[]} */
export const features = [pages, security, bytes, apiIndex]
