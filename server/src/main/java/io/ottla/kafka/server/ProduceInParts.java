package io.ottla.kafka.server;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.ErrorResponses;
import io.ottla.kafka.wire.ProduceReader;
import io.ottla.platform.result.ServiceException;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse;

/**
 * Handles each part of a large Produce request as a request of its own, and combines the responses.
 * A part is completed before the next is read, so the request holds the memory of one part, and its
 * batches are appended in order. Single-use and not thread-safe.
 */
final class ProduceInParts {
  private final Handler<ProduceRequestData> handler;
  private final short version;
  private final ListenerBroker broker;
  private final Client client;
  private final ProduceResponseData combined = new ProduceResponseData();

  ProduceInParts(
      Handler<ProduceRequestData> handler, short version, ListenerBroker broker, Client client) {
    this.handler = handler;
    this.version = version;
    this.broker = broker;
    this.client = client;
  }

  /**
   * Blocks until all parts have been read and appended. If it throws, earlier parts remain
   * appended. No earlier request of the connection may be in progress.
   */
  Response handle(ProduceReader reader) throws IOException, InterruptedException {
    Response result = new Response.NoResponse();
    while (reader.hasNextPart()) {
      switch (handleNextPart(reader)) {
        case Response.Ready ready -> {
          add((ProduceResponseData) ready.body().data());
          result = new Response.Ready(new ProduceResponse(combined));
        }
        // Only without acks. The client does not retry, so the other parts are still appended.
        case Response.Close close -> result = close;
        case Response.NoResponse _ -> {}
        case Response.Pending _, Response.Detached _ ->
            throw new IllegalStateException("a response is still pending");
      }
    }
    return result;
  }

  private Response handleNextPart(ProduceReader reader) throws IOException, InterruptedException {
    try (ProduceReader.Part part = reader.nextPart()) {
      try {
        Response response =
            handler.handle(new Call<>(version, part.body(), broker, client, part.budget()));
        return response instanceof Response.Pending pending ? pending.response().await() : response;
      } catch (ServiceException e) {
        Errors error = ErrorCodes.of(e.code());
        return ErrorResponses.forPart(part.body(), version, error)
            .<Response>map(Response.Ready::new)
            .orElseGet(() -> new Response.Close(e.error().detail(), error));
      }
    }
  }

  private void add(ProduceResponseData part) {
    for (TopicProduceResponse topic : part.responses()) {
      TopicProduceResponse target = combined.responses().find(topic.name(), topic.topicId());
      if (target == null) {
        target = new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
        combined.responses().add(target);
      }
      for (PartitionProduceResponse partition : topic.partitionResponses()) {
        if (partition.recordErrors().size() > 1) { // memory is reserved only for one
          partition.setRecordErrors(List.of(partition.recordErrors().getFirst()));
        }
        target.partitionResponses().add(partition);
      }
    }
    for (NodeEndpoint endpoint : part.nodeEndpoints()) {
      if (combined.nodeEndpoints().find(endpoint.nodeId()) == null) {
        combined.nodeEndpoints().add(endpoint.duplicate());
      }
    }
  }
}
