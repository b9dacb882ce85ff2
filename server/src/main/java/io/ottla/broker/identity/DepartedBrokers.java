package io.ottla.broker.identity;

import io.ottla.broker.identity.BrokerHomes.Storage;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets aside the directories of brokers that live on other nodes now. Such directories stay behind
 * when a server with clusters becomes one of several nodes. Stateless.
 *
 * <p>A node never opens another node's broker, so safety does not depend on this. It only makes
 * sure that nobody takes the directories for current ones. They are never removed.
 */
public final class DepartedBrokers {
  private static final Logger LOG = LoggerFactory.getLogger(DepartedBrokers.class);

  private DepartedBrokers() {}

  /** Sets them aside. What cannot be moved now is tried again at the next start. */
  public static void setAside(Storage storage, ClusterFile cluster) {
    if (storage.onlyBroker().isEmpty()) {
      return;
    }
    SetAside setAside = new SetAside(storage.disk(), storage.clock());
    for (ClusterFile.Home home : cluster.brokers()) {
      for (Path dataDirectory : storage.dataDirectories()) {
        Path place = HomeInspector.place(dataDirectory, cluster, home.id());
        try {
          if (home.id() != storage.onlyBroker().getAsInt() && storage.disk().exists(place)) {
            setAside.move(place, "moved-to-node-" + home.id());
          }
        } catch (IOException e) {
          LOG.warn("directory of another node's broker cannot be set aside: path={}", place, e);
        }
      }
    }
  }
}
