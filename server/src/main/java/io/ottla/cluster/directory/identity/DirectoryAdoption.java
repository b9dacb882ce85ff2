package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.BrokerDirectories.Storage;
import io.ottla.cluster.directory.identity.ClusterFile.Home;
import io.ottla.replication.api.GroupSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reports which directories the brokers of a stopped cluster have. Also gives a directory to a
 * broker, on an operator's command. An adoption has one owner, which holds the deployment's lock.
 */
public final class DirectoryAdoption {
  private final Storage storage;
  private final ClusterFiles clusterFiles;
  private final BrokerFiles brokerFiles;
  private final DirectoryInspector inspector;
  private final Quarantine setAside;
  private ClusterFile current;

  /**
   * Creates an adoption for the cluster that {@code file} describes.
   *
   * @param groups all groups of the cluster
   */
  public DirectoryAdoption(Storage storage, ClusterFile file, List<GroupSpec> groups) {
    this.storage = storage;
    this.clusterFiles = new ClusterFiles(storage.disk(), storage.dataDirectories());
    this.brokerFiles = new BrokerFiles(storage.disk());
    this.inspector = new DirectoryInspector(storage.disk(), storage.dataDirectories(), groups);
    this.setAside = new Quarantine(storage.disk(), storage.clock());
    this.current = DirectoryInspector.moved(file, storage.dataDirectories());
  }

  /**
   * Returns lines for an operator about each broker's directory and the directories that were set
   * aside.
   */
  public List<String> report() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Home home : current.brokers()) {
      int id = home.id();
      lines.add("  broker " + id + ": " + describe(id));
      for (Path dataDirectory : storage.dataDirectories()) {
        lines.addAll(asideLines(DirectoryInspector.place(dataDirectory, current, id)));
      }
    }
    return lines;
  }

  private List<String> asideLines(Path place) {
    try {
      return setAside.of(place).stream()
          .map(
              each ->
                  "    set aside: %s (%s, since %s, %d bytes)"
                      .formatted(each.path(), each.reason(), each.since(), each.sizeBytes()))
          .toList();
    } catch (IOException e) {
      return List.of("    what was set aside beside " + place + " cannot be looked at: " + e);
    }
  }

  private String describe(int id) throws IOException {
    DirectoryStatus found;
    try {
      found = inspector.find(current, id);
    } catch (BrokerDirectoryException e) {
      return e.getMessage();
    } catch (NewerFormatException e) {
      throw e;
    } catch (IOException e) {
      return "its directory cannot be looked at: " + e;
    }
    Path place = DirectoryInspector.place(found.dataDirectory(), current, id);
    return switch (found) {
      case DirectoryStatus.Own own -> "has its directory " + place;
      case DirectoryStatus.Nothing nothing -> "its directory " + place + " is missing or empty";
      case DirectoryStatus.Unknown unknown ->
          "nothing says whose the directory "
              + place
              + " is"
              + (unknown.fits() ? "; its journals are of this cluster" : "");
      case DirectoryStatus.Other other ->
          place + " is not its current directory: " + other.reason();
      case DirectoryStatus.Failed failed -> place + " cannot be looked at: " + failed.cause();
    };
  }

  /**
   * Returns the reason why a directory cannot become a broker's, or empty if it can.
   *
   * @param directory the absolute path of a directory that was set aside, or that is in the
   *     broker's place
   */
  public Optional<String> objection(int id, Path directory) throws IOException {
    if (id < 1 || id > current.brokers().size()) {
      return Optional.of("there is no broker " + id);
    }
    if (inspector.find(current, id) instanceof DirectoryStatus.Own own) {
      return Optional.of(
          "broker "
              + id
              + " has its current directory "
              + DirectoryInspector.place(own.dataDirectory(), current, id));
    }
    if (!inspector.holdsItsGroups(directory, id)) {
      return Optional.of(directory + " holds no journals of this broker's groups");
    }
    for (BrokerFile file : brokerFiles.read(directory)) {
      if (!file.clusterId().equals(current.identity().clusterId()) || file.brokerId() != id) {
        return Optional.of(directory + " is another broker's: number " + file.brokerId());
      }
    }
    if (inspector.canBeRebuilt(current, id)) {
      return Optional.of(
          "the next start makes broker "
              + id
              + " again from the others, who have all that was acked: an older directory would"
              + " only give events up");
    }
    return Optional.empty();
  }

  /**
   * Gives the directory to the broker, with a new incarnation. Sets aside any other directory in
   * the broker's place. This can be repeated after a crash; until it is complete, the broker's
   * start is refused.
   */
  public void adopt(int id, Path directory) throws IOException {
    Path dataDirectory = inspector.find(current, id).dataDirectory();
    Path place = DirectoryInspector.place(dataDirectory, current, id);
    write(current.home(id).remade(dataDirectory.toString()));
    if (!directory.equals(place)) {
      if (storage.disk().exists(place)) {
        setAside.move(place, "replaced");
      }
      storage.disk().rename(directory, place);
    }
    brokerFiles.write(dataDirectory, place, BrokerFile.of(current, id));
    write(current.home(id).started());
  }

  /**
   * Creates an empty directory for a broker that has none. The broker loses what it held before.
   */
  void makeAgain(int id) throws IOException {
    Path dataDirectory = inspector.find(current, id).dataDirectory();
    write(current.home(id).remade(dataDirectory.toString()));
    Path place = DirectoryInspector.place(dataDirectory, current, id);
    brokerFiles.write(dataDirectory, place, BrokerFile.of(current, id));
    write(current.home(id).started());
  }

  /**
   * Notes durably that the metadata is about to go back. The next start then makes it fit the data
   * groups before it serves anything.
   */
  public void beginRecovery() throws IOException {
    var pending = new ClusterFile.Recovered(true, current.lastRecovery().skippedTo());
    current = current.with(pending).next(current.state(), current.brokers());
    clusterFiles.write(current);
  }

  /** Returns the cluster's current file. */
  ClusterFile current() {
    return current;
  }

  private void write(Home home) throws IOException {
    List<Home> homes = new ArrayList<>(current.brokers());
    homes.set(home.id() - 1, home);
    current = current.next(current.state(), homes);
    clusterFiles.write(current);
  }
}
