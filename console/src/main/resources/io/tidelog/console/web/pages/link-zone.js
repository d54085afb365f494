// A page sends a typed time as text, with its zone, and the server reads it by the rule of the command line.
import { html, Notice, ZONE } from '../kit/index.js'

/** A URL keeps the zone of its times, so that it shows the same records to a user in another zone. @param {{zone?: string}} props */
export function LinkZone({ zone = ZONE }) {
  if (zone === ZONE) return null
  return html`<${Notice}>This link's times were read in ${zone}. The page shows times in ${ZONE}, and reads them so once you submit the form.<//>`
}
