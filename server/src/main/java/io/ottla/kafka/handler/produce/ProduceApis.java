package io.ottla.kafka.handler.produce;

import io.ottla.kafka.request.Api;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** The producer APIs. */
public final class ProduceApis {
  private ProduceApis() {}

  /** Returns the API definitions. */
  public static List<Api<?>> all() {
    return List.of(
        Api.of(ApiKeys.PRODUCE, 3, 13, new Produce()),
        Api.of(ApiKeys.INIT_PRODUCER_ID, 0, 5, new InitProducerId()));
  }
}
