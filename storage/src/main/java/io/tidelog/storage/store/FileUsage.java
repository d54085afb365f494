package io.tidelog.storage.store;

/**
 * The use of a store's {@link FileLimits}. Counters count from startup.
 *
 * @param openSegments {@code .log} files that are open now
 * @param maxOpenSegments their limit
 * @param segmentOpens how often a {@code .log} file was opened or created
 * @param segmentEvictions how often one was closed to stay within the limit
 * @param indexBytes heap that cached index pages take now
 * @param maxIndexBytes its limit
 * @param indexPageReads how often an index page was read from its file
 * @param indexMaps index files that are memory-mapped now
 * @param lookupsByMap searches of an index that used its map
 * @param lookupsByCache searches that found their entries on the heap
 * @param lookupsByRead searches that read the file
 */
public record FileUsage(
    int openSegments,
    int maxOpenSegments,
    long segmentOpens,
    long segmentEvictions,
    long indexBytes,
    long maxIndexBytes,
    long indexPageReads,
    int indexMaps,
    long lookupsByMap,
    long lookupsByCache,
    long lookupsByRead) {}
