package io.ottla.cluster.runtime;

import io.ottla.cluster.api.SafeMode;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.platform.disk.Disk;
import io.ottla.security.authentication.AuthenticationMode;
import io.ottla.security.authorization.NameReservations;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * The configuration of a deployment.
 *
 * @param dataDirectories absolute paths; missing directories are created
 * @param address the address that brokers advertise to clients
 * @param reserve the space to keep free on each disk
 * @param isDev whether the default cluster has one broker, and one partition per topic
 * @param isSafeMode see {@link SafeMode}
 * @param authentication recorded in restore points, and compared with that of a restored backup
 */
public record DeploymentConfig(
    List<Path> dataDirectories,
    ServerAddress address,
    Disk disk,
    InstantSource clock,
    BrokerSettings settings,
    DiskReserve reserve,
    NameReservations nameReservations,
    boolean isDev,
    boolean isSafeMode,
    AuthenticationMode authentication) {
  /** Returns which servers are in safe mode, given the other nodes if there are any. */
  SafeMode safeMode(Optional<Nodes> nodes) {
    return new SafeMode(
        isSafeMode, () -> nodes.map(all -> all.members().nodesInSafeMode()).orElse(List.of()));
  }
}
