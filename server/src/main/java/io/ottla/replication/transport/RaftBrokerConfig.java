package io.ottla.replication.transport;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.ReplicationSettings;
import java.nio.file.Path;
import java.time.InstantSource;

/**
 * The configuration of one broker: its directory, its network and its settings. Immutable.
 *
 * @param brokerId unique in its cluster
 * @param directory the broker's directory; this layer owns {@code raft/}, {@code checkpoints/} and
 *     {@code rebuild/} below it
 * @param network the network of the broker's cluster
 * @param disk the disk for checkpoints and rebuilds; Ratis writes the journal itself
 * @param clock the clock that gives entries their append time
 * @param settings limits and time-outs
 * @param known whether this broker has been a member before. Then a missing journal means a lost
 *     disk, which is rebuilt from the others, and never a fresh start
 */
public record RaftBrokerConfig(
    int brokerId,
    Path directory,
    ClusterNetwork network,
    Disk disk,
    InstantSource clock,
    ReplicationSettings settings,
    boolean known) {}
