package io.ottla.cluster.runtime.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.space.Shortage;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.RemoteLogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a broker reports why it is not running, whatever its startup throws. */
class BrokerStartTest {
  private static final Path DIRECTORY = Path.of("/data/c1/broker-1");

  /** Throws the given failure when the broker directory is prepared. */
  private static final class FailingContext implements Broker.BrokerContext {
    private final Throwable failure;

    FailingContext(Throwable failure) {
      this.failure = failure;
    }

    @Override
    public RemoteLogStore remoteLogStore() {
      return RemoteLogStore.NONE;
    }

    @Override
    public Disk disk() {
      return new SimulatedDisk();
    }

    @Override
    public boolean prepareDirectory(int brokerId) throws IOException {
      switch (failure) {
        case IOException e -> throw e;
        case RuntimeException e -> throw e;
        case Error e -> throw e;
        default -> throw new AssertionError(failure);
      }
    }

    @Override
    public void quarantine(int brokerId, List<Path> parts) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public RaftBrokerConfig raftConfig(int brokerId, Path directory, boolean known) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public MetadataStateMachine newMetadataStateMachine() {
      throw new AssertionError("unexpected call");
    }

    @Override
    public DataGroupStateMachine newDataStateMachine(
        int group, PartitionDirectories directories, OpenFileCache files) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public Optional<Shortage> currentShortage(Path directory) {
      return Optional.empty();
    }

    @Override
    public void onBrokerFailure(int brokerId) {
      throw new AssertionError("the broker was never started");
    }
  }

  private static Broker broker(Throwable failure) {
    return new Broker(
        new BrokerIdentity(1, "127.0.0.1", 8080, 0), DIRECTORY, new FailingContext(failure), 10);
  }

  private static Throwable failureOfKind(String kind) {
    return switch (kind) {
      case "disk" -> new IOException("Input/output error");
      case "bug" -> new IllegalStateException("thrown by the test");
      default -> new LinkageError("thrown by the test");
    };
  }

  @ParameterizedTest
  @ValueSource(strings = {"disk", "bug", "error"})
  void reportsFailureToPrepareDirectory(String kind) {
    Throwable cause = failureOfKind(kind);
    Broker broker = broker(cause);

    assertThatThrownBy(broker::start).isSameAs(cause);

    assertThat(broker.state()).isEqualTo(BrokerState.FAILED);
    assertThat(broker.failure().orElseThrow().wireReason())
        .isEqualTo("its directory could not be prepared");
  }

  @Test
  void waitsWhenOutOfFileDescriptors() {
    IOException cause = new IOException("Too many open files");
    Broker broker = broker(cause);

    assertThatThrownBy(broker::start).isSameAs(cause);

    assertThat(broker.state()).isEqualTo(BrokerState.WAITING);
    assertThat(broker.failure().orElseThrow().wireReason()).isEqualTo("waiting_for_descriptors");
  }
}
