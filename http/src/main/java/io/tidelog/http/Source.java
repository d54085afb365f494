package io.tidelog.http;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.disk.Disk;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * What a console shows: a running broker, or data directories without one.
 *
 * @param disk rejects writes
 * @param live empty without a broker
 */
public record Source(
    Disk disk, InstantSource clock, List<Path> directories, Optional<BrokerInternals> live) {}
