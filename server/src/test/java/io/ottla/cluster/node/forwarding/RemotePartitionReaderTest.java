package io.ottla.cluster.node.forwarding;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RemotePartitionReaderTest {
  private static final UUID TOPIC_ID = new UUID(1, 1);

  @Test
  void failedCallIsNotAnEmptyResult() {
    var client =
        new LeaderClient(
            2,
            new Leadership(1, 1),
            () -> {
              throw new IOException("injected failure");
            });
    var reader = new RemotePartitionReader(client, null, null, Optional::empty);

    assertThatThrownBy(() -> reader.segments(TOPIC_ID, 0)).isInstanceOf(ServiceException.class);
    assertThatThrownBy(() -> reader.segmentsInRange(TOPIC_ID, 0, 0, 9))
        .isInstanceOf(LeaderCallException.class);
    assertThatThrownBy(() -> reader.corruptRangeAt(TOPIC_ID, 0, 0))
        .isInstanceOf(LeaderCallException.class);
  }
}
