/**
 * @typedef {object} Experiment
 * @property {string} name
 * @property {(sizeBytes: number) => number} bit the bit to flip in a batch of this size
 * @property {boolean} [fixCrc]
 * @property {string} lesson
 */

/** @param {number} sizeBytes */
const inLastRecord = (sizeBytes) => 8 * (sizeBytes - 2) + 5

/** @type {Experiment[]} */
export const EXPERIMENTS = [
  {
    name: 'A record byte',
    bit: inLastRecord,
    lesson:
      'The bit lies inside the range of the CRC, so the checksum no longer matches. A CRC detects every single flipped bit in its range.',
  },
  {
    name: 'magic',
    bit: () => 8 * 16,
    lesson:
      'The CRC still matches, because magic lies outside its range. But a broker reads magic first, and it does not know where version 3 keeps its CRC.',
  },
  {
    name: 'batchLength',
    bit: () => 8 * 11 + 3,
    lesson:
      'The length lies outside the CRC, but it decides where the batch ends. With a wrong boundary, the CRC is computed over the wrong bytes, or bytes are missing. In a segment, a reader would also miss the start of the next batch.',
  },
  {
    name: 'baseOffset',
    bit: () => 8 * 7 + 3,
    lesson:
      'The CRC does not notice, and every check of the batch passes. A broker rejects it only because a producer must send 0 here. On disk, the same flip renumbers the records, and only the neighbouring batches and the indexes can reveal it.',
  },
  {
    name: 'Leader epoch',
    bit: () => 8 * 15,
    lesson:
      'Nobody notices. The field lies outside the CRC, and the broker overwrites it with its own epoch when it appends the batch.',
  },
  {
    name: 'A record byte, then fix the CRC',
    bit: inLastRecord,
    fixCrc: true,
    lesson:
      'A CRC detects accidents, not tampering: anybody can recompute it. The broker can now object only if the records are malformed.',
  },
]
