// The shapes of the API's responses. Offsets are decimal text, so that they stay exact above 2^53.

/**
 * @typedef {object} ByteField
 * @property {string} name
 * @property {number | null} record
 * @property {number} at
 * @property {number} size
 * @property {string | null} value
 * @property {string | null} note
 * @property {string | null} hex
 */

/** @typedef {{ size: number, from: number, hex: string, fields: ByteField[] }} ByteWindow */
/** @typedef {{ header: number, framing: number, keys: number, values: number, headers: number, records: number }} Cost */
/** @typedef {{ name: string, result: 'PASSED' | 'FAILED' | 'SKIPPED', text: string }} Check */

/**
 * @typedef {object} View
 * @property {ByteWindow} stored
 * @property {ByteWindow | null} decompressed
 * @property {string | null} codec
 * @property {number} crcEnd
 * @property {Cost | null} cost
 * @property {Check[]} checks
 * @property {number | null} focus
 */

/** @typedef {'stored' | 'decompressed'} Space */
/** @typedef {{ space: Space, at: number }} Selection */

/**
 * @typedef {object} BatchRow
 * @property {'BATCH' | 'LEGACY' | 'CORRUPT'} kind
 * @property {number} position
 * @property {number} sizeBytes
 * @property {string | null} baseOffset
 * @property {string | null} lastOffset
 * @property {number | null} records
 * @property {number | string | null} maxTimestamp
 * @property {string | null} codec
 * @property {string | null} producerId
 * @property {boolean} transactional
 * @property {boolean} control
 * @property {boolean} deleted
 * @property {string | null} problem
 */

/** @typedef {{ topic: string, partition: string }} Partition */
/** @typedef {'ACTIVE' | 'CLOSED' | 'DELETABLE' | 'CLEAN' | 'DIRTY' | 'UPLOADED' | 'REMOTE'} SegmentState */
/** @typedef {{ baseOffset: string, endOffset: string, segments: number, sizeBytes: number, state: SegmentState }} Block */

/**
 * @typedef {object} Segment
 * @property {string} baseOffset
 * @property {string} endOffset
 * @property {number} sizeBytes
 * @property {SegmentState} state
 * @property {number | string} maxTimestamp
 * @property {number | string | null} deletedAtMs
 * @property {string | null} why
 * @property {{ name: string, sizeBytes: number }[]} files
 */

/**
 * @typedef {object} Compaction
 * @property {string} verdict
 * @property {'NONE' | 'REQUESTED' | 'RUNNING'} progress
 * @property {string} firstDirtyOffset
 * @property {string} firstUncleanableOffset
 * @property {number} cleanBytes
 * @property {number} dirtyBytes
 * @property {number} dirtyRatio
 * @property {string | null} why
 * @property {string | null} problem
 */

/** @typedef {{ producerId: string, epoch: number, firstOffset: string, lastTimestamp: number | string }} Transaction */

/**
 * @typedef {object} Overview
 * @property {boolean} live
 * @property {boolean} readable
 * @property {number} nowMs
 * @property {number} sizeBytes
 * @property {{ logStart: string, lastStable: string | null, highWatermark: string, logEnd: string }} offsets
 * @property {Block[]} timeline
 * @property {{ count: number, first: number, selected: string, previous: string | null, next: string | null, rows: Segment[] }} segments
 * @property {Compaction | null} compaction
 * @property {number | null} openTransactions
 * @property {Transaction[]} transactions
 * @property {{ segments: number, sizeBytes: number, endOffset: string, localStartOffset: string } | null} remote
 */

/** @typedef {{ entry: number, key: string, value: string, atMost: boolean }} Probe */
/** @typedef {{ target: string, entries: number, probes: Probe[], entry: number, problem: string | null }} Search */

/**
 * @typedef {object} Trace
 * @property {'FOUND' | 'OUT_OF_RANGE' | 'NONE' | 'CORRUPT' | 'STOPPED'} outcome
 * @property {string} message
 * @property {{ baseOffset: string, endOffset: string, number: number, count: number, sizeBytes: number } | null} segment
 * @property {Search | null} timeIndex
 * @property {Search | null} offsetIndex
 * @property {{ from: number, count: number, batches: BatchRow[] } | null} scan
 * @property {BatchRow | null} batch
 * @property {string | null} offset
 */

/**
 * @typedef {object} Finding
 * @property {string} code
 * @property {'NOTE' | 'WARNING' | 'DAMAGE'} severity
 * @property {string} file
 * @property {string | null} segment
 * @property {number} position
 * @property {string | null} firstOffset
 * @property {string | null} lastOffset
 * @property {string} found
 * @property {string} expected
 * @property {string} meaning
 * @property {string} advice
 */

/**
 * @typedef {object} VerifyStatus
 * @property {'IDLE' | 'RUNNING' | 'CANCELLED' | 'DONE' | 'FAILED'} state
 * @property {number} pass
 * @property {number} doneBytes
 * @property {number} totalBytes
 * @property {number} segments
 * @property {number} batches
 * @property {number} findingCount
 * @property {Finding[]} findings
 * @property {string | null} error
 */

export {}
