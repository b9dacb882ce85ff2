package io.ottla.system.limits;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/**
 * A Kafka producer that reports every error, and keeps its connection when it changes its id. It
 * writes to the first partitions of a topic in one request. Not thread-safe.
 */
final class RawProducer implements AutoCloseable {
  private static final int MAX_TRANSACTION_TIMEOUT_MS = 3_600_000;

  private final Socket socket;
  private Optional<String> transactionalId = Optional.empty();
  private long producerId;
  private short epoch;

  private RawProducer(Socket socket) {
    this.socket = socket;
  }

  static RawProducer connect(int port, String token) throws IOException, RejectedException {
    var producer = new RawProducer(new Socket(InetAddress.getLoopbackAddress(), port));
    producer.socket.setSoTimeout((int) SecuredServer.TIMEOUT.toMillis());
    producer.call(new SaslHandshakeRequestData().setMechanism("PLAIN"), 1);
    byte[] credentials = ("\0user\0" + token).getBytes(StandardCharsets.UTF_8);
    producer.call(new SaslAuthenticateRequestData().setAuthBytes(credentials), 1);
    return producer;
  }

  /** Obtains a new producer id or epoch. Without a transactional id, the producer is idempotent. */
  void init(Optional<String> id) throws IOException, RejectedException {
    var request =
        new InitProducerIdRequestData()
            .setTransactionalId(id.orElse(null))
            .setTransactionTimeoutMs(MAX_TRANSACTION_TIMEOUT_MS);
    var response = ((InitProducerIdResponse) call(request, 4)).data();
    transactionalId = id;
    producerId = response.producerId();
    epoch = response.producerEpoch();
  }

  void addPartitions(String topic, int partitionCount) throws IOException, RejectedException {
    var request =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(transactionalId.orElseThrow())
            .setV3AndBelowProducerId(producerId)
            .setV3AndBelowProducerEpoch(epoch);
    request
        .v3AndBelowTopics()
        .add(
            new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                .setName(topic)
                .setPartitions(IntStream.range(0, partitionCount).boxed().toList()));
    call(request, 3);
  }

  /** Writes the first record of this epoch to each partition. */
  void write(String topic, int partitionCount) throws IOException, RejectedException {
    var record = new SimpleRecord(System.currentTimeMillis(), new byte[] {'1'});
    MemoryRecords records =
        transactionalId.isPresent()
            ? MemoryRecords.withTransactionalRecords(Compression.NONE, producerId, epoch, 0, record)
            : MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, epoch, 0, record);
    var data = new ProduceRequestData.TopicProduceData().setName(topic);
    for (int partition = 0; partition < partitionCount; partition++) {
      data.partitionData()
          .add(
              new ProduceRequestData.PartitionProduceData()
                  .setIndex(partition)
                  .setRecords(records));
    }
    var request =
        new ProduceRequestData()
            .setTransactionalId(transactionalId.orElse(null))
            .setAcks((short) -1)
            .setTimeoutMs(30_000);
    request.topicData().add(data);
    call(request, 9);
  }

  /** Adds an offset for partition 0 to the transaction. */
  void sendOffset(String group, String topic, String metadata)
      throws IOException, RejectedException {
    String id = transactionalId.orElseThrow();
    call(
        new AddOffsetsToTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setGroupId(group),
        3);
    var offsets = new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic().setName(topic);
    offsets
        .partitions()
        .add(
            new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()
                .setCommittedMetadata(metadata));
    call(
        new TxnOffsetCommitRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setGroupId(group)
            .setTopics(List.of(offsets)),
        3);
  }

  /** Commits an offset for partition 0 outside of a transaction. */
  void commitOffset(String group, String topic, String metadata)
      throws IOException, RejectedException {
    var offsets = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(topic);
    offsets
        .partitions()
        .add(
            new OffsetCommitRequestData.OffsetCommitRequestPartition()
                .setCommittedMetadata(metadata));
    call(new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(offsets)), 8);
  }

  void abort() throws IOException, RejectedException {
    call(
        new EndTxnRequestData()
            .setTransactionalId(transactionalId.orElseThrow())
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setCommitted(false),
        3);
  }

  private AbstractResponse call(ApiMessage request, int version)
      throws IOException, RejectedException {
    var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "test", 0);
    ByteBuffer bytes =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + bytes.remaining());
    socket.getOutputStream().write(frame.putInt(bytes.remaining()).put(bytes).array());
    var in = new DataInputStream(socket.getInputStream());
    var response =
        AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
    for (Errors error : response.errorCounts().keySet()) {
      if (error != Errors.NONE) {
        throw new RejectedException(
            error.name(), error.exception() instanceof RetriableException, response.toString());
      }
    }
    return response;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
