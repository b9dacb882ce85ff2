package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;

/** The connection translates a rejection that a handler throws into the API's error response. */
class ThrownRejectionsTest {
  private static final Errors ERROR = Errors.REQUEST_TIMED_OUT;

  @Test
  void groupApisWithTopLevelErrorSetNoOtherField() {
    List<ApiMessage> responses =
        List.of(
            new HeartbeatResponseData().setErrorCode(ERROR.code()),
            new SyncGroupResponseData().setErrorCode(ERROR.code()),
            new LeaveGroupResponseData().setErrorCode(ERROR.code()),
            new ListGroupsResponseData().setErrorCode(ERROR.code()),
            new OffsetDeleteResponseData().setErrorCode(ERROR.code()));
    for (ApiMessage expected : responses) {
      ApiKeys key = ApiKeys.forId(expected.apiKey());
      for (short version : key.allVersions()) {
        AbstractResponse response = exchange(key.messageType.newRequest(), version, _ -> reject());

        assertThat(response.data()).as("%s version %d", key, version).isEqualTo(expected);
      }
    }
  }

  @Test
  void topLevelErrorIsSentForRequestWithManyElements() {
    var request =
        new ListGroupsRequestData()
            .setStatesFilter(IntStream.range(0, 3_000).mapToObj(Integer::toString).toList());

    assertThat(exchange(request, (short) 5, _ -> reject()).errorCounts()).containsOnlyKeys(ERROR);
  }

  @Test
  void pendingResponseFailsEachItem() {
    AbstractResponse response =
        exchange(
            produce(2, 10), (short) 9, _ -> new Response.Pending(ThrownRejectionsTest::reject));

    assertThat(response.errorCounts()).containsOnlyKeys(ERROR).containsEntry(ERROR, 2);
  }

  @Test
  void largeProduceRequestFailsEachItemOfEachPart() {
    AbstractResponse response = exchange(produce(20, 500_000), (short) 9, _ -> reject());

    assertThat(response.errorCounts()).containsOnlyKeys(ERROR).containsEntry(ERROR, 20);
  }

  @Test
  void detachedResponseNeedsNoRequest() {
    AbstractResponse response =
        exchange(
            new JoinGroupRequestData(),
            (short) 9,
            _ -> new Response.Detached(ThrownRejectionsTest::reject));

    assertThat(response.errorCounts()).containsOnlyKeys(ERROR);
  }

  private static Response reject() {
    throw new ServiceException(ErrorCode.NOT_READY, "injected rejection");
  }

  private static ProduceRequestData produce(int partitions, int valueBytes) {
    var records =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[valueBytes]));
    var topic = new ProduceRequestData.TopicProduceData().setName("t");
    for (int i = 0; i < partitions; i++) {
      topic
          .partitionData()
          .add(new ProduceRequestData.PartitionProduceData().setIndex(i).setRecords(records));
    }
    var request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(Integer.MAX_VALUE);
    request.topicData().add(topic);
    return request;
  }

  /** Sends a request twice, verifies that the connection answers both, and returns the response. */
  private static AbstractResponse exchange(
      ApiMessage body, short version, Handler<ApiMessage> handler) {
    ApiKeys key = ApiKeys.forId(body.apiKey());
    var header = new RequestHeader(key, version, "test", 1);
    ByteBuffer request =
        RequestUtils.serialize(header.data(), header.headerVersion(), body, version);
    byte[] frame =
        ByteBuffer.allocate(Integer.BYTES + request.remaining())
            .putInt(request.remaining())
            .put(request)
            .array();
    try (var fixture = new KafkaServerFixture(List.of(Api.of(key, version, version, handler)))) {
      ByteBuffer responses = ByteBuffer.wrap(fixture.exchange(frame, frame));

      int sizeBytes = responses.getInt();
      assertThat(responses.limit()).isEqualTo(2 * (Integer.BYTES + sizeBytes));
      assertThat(fixture.memory.reservedBytes()).isZero();
      return AbstractResponse.parseResponse(responses.slice(Integer.BYTES, sizeBytes), header);
    }
  }
}
