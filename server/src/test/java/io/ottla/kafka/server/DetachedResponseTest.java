package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.HeartbeatResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class DetachedResponseTest {
  private final List<Boolean> holdsMemory = new ArrayList<>();

  @AutoClose
  private final KafkaServerFixture fixture =
      new KafkaServerFixture(
          List.of(Api.<HeartbeatRequestData>of(ApiKeys.HEARTBEAT, 0, 4, this::detach)));

  @Test
  void aRequestHoldsNoMemoryWhileItWaits() {
    var request = new HeartbeatRequestData().setGroupId("g".repeat(30_000));

    assertThat(fixture.exchange(KafkaSocket.frame(4, request))).isNotEmpty();

    assertThat(holdsMemory).containsExactly(true, false);
    assertThat(fixture.memory.reservedBytes()).isZero();
  }

  private Response detach(Call<HeartbeatRequestData> call) {
    holdsMemory.add(fixture.memory.reservedBytes() > 0);
    return new Response.Detached(() -> {
      holdsMemory.add(fixture.memory.reservedBytes() > 0);
      call.budget().reserve(100_000);
      return new Response.Ready(new HeartbeatResponse(new HeartbeatResponseData()));
    });
  }
}
