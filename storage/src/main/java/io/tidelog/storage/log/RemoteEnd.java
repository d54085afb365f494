package io.tidelog.storage.log;

import io.tidelog.storage.checkpoint.EpochEntry;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The state of a log after a remote segment.
 *
 * @param offset the offset after that segment
 * @param epochs the leader epochs below it
 * @param producers a valid producer snapshot; null if no segment precedes the offset
 */
@NullMarked
public record RemoteEnd(long offset, List<EpochEntry> epochs, @Nullable ByteBuffer producers) {}
