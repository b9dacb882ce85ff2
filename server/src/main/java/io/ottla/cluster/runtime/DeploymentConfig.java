package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.listener.KafkaAddress;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.platform.disk.Disk;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;

/**
 * The configuration of a deployment.
 *
 * @param dataDirectories absolute paths; missing directories are created
 * @param address the address that brokers advertise to clients
 * @param reserve the space to keep free on each disk
 * @param isDev whether the default cluster has one broker, and one partition per topic
 */
public record DeploymentConfig(
    List<Path> dataDirectories,
    ServerAddress address,
    Disk disk,
    InstantSource clock,
    BrokerSettings settings,
    DiskReserve reserve,
    boolean isDev) {
  /** Creates a configuration that is not for development. */
  public DeploymentConfig(
      List<Path> dataDirectories,
      ServerAddress address,
      Disk disk,
      InstantSource clock,
      BrokerSettings settings,
      DiskReserve reserve) {
    this(dataDirectories, address, disk, clock, settings, reserve, /* isDev= */ false);
  }

  /** Creates a configuration with the default disk reserve and no default Kafka port. */
  public DeploymentConfig(
      List<Path> dataDirectories,
      String host,
      int port,
      Disk disk,
      InstantSource clock,
      BrokerSettings settings) {
    this(
        dataDirectories,
        new ServerAddress(host, port, KafkaAddress.withoutDefaultPort(host)),
        disk,
        clock,
        settings,
        DiskReserve.automatic());
  }
}
