package io.ottla.kafka.handler.group;

import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.kafka.wire.BudgetExceededException;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.kafka.wire.TestRequestBudgets;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import java.util.List;

/** Fuzzes the subscriptions and assignments that consumers embed in their requests. */
public final class ConsumerProtocolFuzzTarget {
  private ConsumerProtocolFuzzTarget() {}

  public static FuzzTarget create() {
    List<byte[]> seeds =
        List.of(
            ConsumerProtocolCodec.encodeSubscription(List.of("orders", "prices")),
            ConsumerProtocolCodec.encodeAssignment(
                List.of(
                    new NamedTopicPartition("orders", 0), new NamedTopicPartition("prices", 1))));
    return new FuzzTarget(
            "consumer-protocol",
            new Bound(64, 128),
            () -> seeds,
            ConsumerProtocolFuzzTarget::decode)
        .rejectingWith(BudgetExceededException.class);
  }

  private static boolean decode(byte[] input) {
    try (RequestBudget budget = TestRequestBudgets.unbounded()) {
      int topics =
          ConsumerProtocolCodec.decodeTopics(ConsumerProtocolCodec.PROTOCOL_TYPE, input, budget)
              .size();
      return topics + ConsumerProtocolCodec.decodePartitions(input, budget).size() > 0;
    }
  }
}
