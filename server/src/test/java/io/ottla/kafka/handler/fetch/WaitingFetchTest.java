package io.ottla.kafka.handler.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.service.fetch.FetchBatches;
import io.ottla.testkit.HangTimeout;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which events on a connection complete a fetch that is waiting on an empty partition. */
class WaitingFetchTest {
  /** The last Fetch version with the non-flexible request header that {@link #send} writes. */
  private static final short VERSION = 11;

  @TempDir private static Path directory;
  private static SingleBrokerFixture broker;
  private static URI address;

  @BeforeAll
  static void open() throws IOException {
    broker = new SingleBrokerFixture(directory);
    broker.awaitLeader(broker.createTopic("empty", 1), 0);
    address = URI.create("tcp://" + broker.listen());
  }

  @AfterAll
  static void close() throws IOException {
    broker.close();
  }

  /** librdkafka pipelines ListOffsets requests for further partitions after its first fetch. */
  @Test
  void pipelinedRequestOfAnotherApiEndsWait() throws IOException {
    try (Socket client = connect()) {
      send(client, 1, VERSION, fetchRequest(FetchBatches.MAX_WAIT));
      send(client, 2, (short) 0, new ApiVersionsRequestData());

      assertFetchResponse(client, 1);
      assertThat(readResponse(client).getInt()).isEqualTo(2);
    }
  }

  @Test
  void clientHalfCloseEndsWait() throws IOException {
    try (Socket client = connect()) {
      send(client, 1, VERSION, fetchRequest(FetchBatches.MAX_WAIT));
      client.shutdownOutput();

      assertFetchResponse(client, 1);
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void pipelinedFetchDoesNotEndWait() throws IOException {
    try (Socket client = connect()) {
      Duration maxWait = Duration.ofMillis(500);
      long startNanos = System.nanoTime();
      send(client, 1, VERSION, fetchRequest(maxWait));
      send(client, 2, VERSION, fetchRequest(Duration.ZERO));

      assertFetchResponse(client, 1);
      assertThat(System.nanoTime() - startNanos).isGreaterThanOrEqualTo(maxWait.toNanos());
      assertFetchResponse(client, 2);
    }
  }

  /** In tests, the maximum fetch wait exceeds the read timeout of this connection. */
  private static Socket connect() throws IOException {
    Socket client = new Socket(address.getHost(), address.getPort());
    client.setSoTimeout(HangTimeout.MILLIS);
    return client;
  }

  private static FetchRequestData fetchRequest(Duration maxWait) {
    var partition = new FetchPartition().setPartitionMaxBytes(1 << 20);
    return new FetchRequestData()
        .setMaxWaitMs((int) maxWait.toMillis())
        .setMinBytes(1)
        .setTopics(List.of(new FetchTopic().setTopic("empty").setPartitions(List.of(partition))));
  }

  private static void send(Socket client, int correlationId, short version, ApiMessage body)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(200);
    bytes.putInt(0).putShort(body.apiKey()).putShort(version).putInt(correlationId);
    bytes.putShort((short) -1); // no client id
    var cache = new ObjectSerializationCache();
    var _ = body.size(cache, version); // fills the cache
    body.write(new ByteBufferAccessor(bytes), cache, version);
    bytes.putInt(0, bytes.position() - Integer.BYTES);
    client.getOutputStream().write(bytes.array(), 0, bytes.position());
  }

  private static ByteBuffer readResponse(Socket client) throws IOException {
    var in = new DataInputStream(client.getInputStream());
    return ByteBuffer.wrap(in.readNBytes(in.readInt()));
  }

  private static void assertFetchResponse(Socket client, int correlationId) throws IOException {
    ByteBuffer response = readResponse(client);
    assertThat(response.getInt()).isEqualTo(correlationId);
    var body = new FetchResponseData(new ByteBufferAccessor(response), VERSION);
    assertThat(body.responses().getFirst().partitions().getFirst().errorCode()).isZero();
  }
}
