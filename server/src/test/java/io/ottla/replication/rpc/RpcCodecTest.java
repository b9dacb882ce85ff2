package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.service.monitoring.ProblemKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RpcCodecTest {
  private final RpcDispatcher dispatcher = new RpcDispatcher();

  @JsonTypeName("echo")
  record EchoRequest(ByteBuffer data) implements RpcRequest<Optional<ByteBuffer>> {}

  record BatchesRequest() implements RpcRequest<ByteBuffer> {}

  record StateRequest(boolean returnsPersistedState) implements RpcRequest<StateResponse> {}

  record ProblemRequest() implements RpcRequest<ProblemKind> {}

  record StateResponse(Optional<String> name) {}

  @BeforeEach
  void registerEcho() {
    dispatcher.register(EchoRequest.class, request -> Optional.of(request.data()));
  }

  @Test
  void buffersFollowTheJsonAsRawBytes() throws IOException {
    ByteBuffer request =
        ByteBuffer.wrap(RpcCodec.encodeRequest(new EchoRequest(UTF_8.encode("raw"))));

    assertThat(request).isEqualTo(message("\4echo", "{\"data\":3}", "raw"));
    assertThat(ByteBuffer.wrap(dispatcher.dispatch(request))).isEqualTo(message("", "3", "raw"));
  }

  @Test
  void malformedRequestsAreRejected() {
    List<ByteBuffer> requests =
        new ArrayList<>(
            List.of(
                message("\4nope", "{}", ""),
                message("\4echo", "{}", ""),
                message("\4echo", "null", ""),
                message("\4echo", "{\"data\":0,\"more\":1}", ""),
                message("\4echo", "{\"data\":2}", "raw")));
    ByteBuffer valid = message("\4echo", "{\"data\":3}", "raw");
    for (int length = 0; length < valid.limit(); length++) {
      requests.add(valid.slice(0, length));
    }

    for (ByteBuffer request : requests) {
      assertThatThrownBy(() -> dispatcher.dispatch(request)).isInstanceOf(IOException.class);
    }
  }

  @Test
  void emptyValuesAreWrittenAndMissingFieldsAreRejected() throws IOException {
    var request = new StateRequest(false);
    var empty = new StateResponse(Optional.empty());

    assertThat(
            RpcCodec.decodeResponse(
                request, ByteBuffer.wrap(RpcCodec.encodeResponse(request, empty))))
        .isEqualTo(empty);
    var echo = new EchoRequest(ByteBuffer.allocate(0));
    assertThat(
            RpcCodec.decodeResponse(
                echo, ByteBuffer.wrap(RpcCodec.encodeResponse(echo, Optional.empty()))))
        .isEmpty();
    assertThatThrownBy(
            () -> RpcCodec.decodeResponse(request, message("", "{\"renamed\":\"a\"}", "")))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("'name'");
  }

  @Test
  void unknownResponseFieldsAreSkippedUnlessTheResponseIsPersisted() throws IOException {
    String json = "{\"name\":\"a\",\"more\":1}";

    assertThat(RpcCodec.decodeResponse(new StateRequest(false), message("", json, "")).name())
        .contains("a");
    assertThatThrownBy(() -> RpcCodec.decodeResponse(new StateRequest(true), message("", json, "")))
        .isInstanceOf(IOException.class);
  }

  @Test
  void problemThatOnlyVersion1ReportsIsRead() throws IOException {
    assertThat(RpcCodec.decodeResponse(new ProblemRequest(), message("", "\"FILTER_FAILING\"", "")))
        .isEqualTo(ProblemKind.LOSING_EVENTS);
  }

  @Test
  void batchesAreDecodedWithoutACopy() throws IOException {
    byte[] response = RpcCodec.encodeResponse(new BatchesRequest(), ByteBuffer.allocate(2 << 20));
    ByteBuffer batches = RpcCodec.decodeResponse(new BatchesRequest(), ByteBuffer.wrap(response));
    response[response.length - 1] = 7;

    assertThat(batches.get(batches.limit() - 1)).isEqualTo((byte) 7);
  }

  @Test
  void protocolVersionOfEarlierBuildsIsRejectedInTheHandshake() {
    assertThatThrownBy(() -> new Hello(5, 5, "node").negotiateVersion())
        .hasMessageContaining("upgrade");
  }

  private static ByteBuffer message(String header, String json, String buffers) {
    return ByteBuffer.allocate(100)
        .put(header.getBytes(UTF_8))
        .putInt(json.length())
        .put((json + buffers).getBytes(UTF_8))
        .flip();
  }
}
