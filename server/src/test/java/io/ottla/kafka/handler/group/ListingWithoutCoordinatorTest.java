package io.ottla.kafka.handler.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.platform.result.Consent;
import io.ottla.service.admin.Clusters.StopMode;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A client joins the listings of all brokers, so none may succeed while a part would be missing.
 */
class ListingWithoutCoordinatorTest {
  @Test
  void clientsAreToldToRetryUntilEveryCoordinatorHasALeader(@TempDir Path directory)
      throws IOException {
    try (var fixture = new GroupClusterFixture(directory, 3)) {
      await()
          .until(
              () -> fixture.cluster().endpoints().stream().allMatch(BrokerEndpoint::isReachable));
      BrokerEndpoint survivor = fixture.cluster().endpoints().getFirst();

      fixture.services.clusters().stopBroker("c1", 2, StopMode.CRASH, Consent.FORCE);
      fixture.services.clusters().stopBroker("c1", 3, StopMode.CRASH, Consent.FORCE);
      await()
          .until(() ->
              fixture.cluster().dataGroups().stream().allMatch(group -> group.leader().isEmpty()));

      assertThat(errors(survivor, ApiKeys.LIST_GROUPS))
          .containsOnly(Errors.COORDINATOR_LOAD_IN_PROGRESS);
      assertThat(errors(survivor, ApiKeys.LIST_TRANSACTIONS))
          .containsOnly(Errors.COORDINATOR_LOAD_IN_PROGRESS);

      fixture.services.clusters().startBroker("c1", 2);

      await().until(() -> errors(survivor, ApiKeys.LIST_GROUPS).equals(Set.of(Errors.NONE)));
      await().until(() -> errors(survivor, ApiKeys.LIST_TRANSACTIONS).equals(Set.of(Errors.NONE)));
    }
  }

  /** Sends one request without a filter. Kafka's admin client would hide the retriable errors. */
  private static Set<Errors> errors(BrokerEndpoint broker, ApiKeys key) throws IOException {
    var header = new RequestHeader(key, key.latestVersion(), "test", 1);
    ByteBuffer request =
        RequestUtils.serialize(
            header.data(),
            header.headerVersion(),
            key.messageType.newRequest(),
            header.apiVersion());
    try (var socket = new Socket(broker.host(), broker.port().orElseThrow())) {
      var out = new DataOutputStream(socket.getOutputStream());
      out.writeInt(request.remaining());
      out.write(Utils.toArray(request));
      var in = new DataInputStream(socket.getInputStream());
      ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
      return AbstractResponse.parseResponse(response, header).errorCounts().keySet();
    }
  }
}
