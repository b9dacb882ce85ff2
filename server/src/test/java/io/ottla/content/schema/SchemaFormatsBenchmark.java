package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.isValid;
import static io.ottla.content.schema.TestSchemas.json;
import static java.util.Objects.requireNonNull;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Prints the CPU time and allocation of validating and converting {@link SampleOrder}: the median
 * of the rounds after a warm-up. The operations alternate, so that shared code is compiled for all
 * formats.
 */
final class SchemaFormatsBenchmark {
  private static final int WARM_UP_ROUNDS = 30;
  private static final int MEASURED_ROUNDS = 15;
  private static final int EVENTS_PER_ROUND = 10_000;

  private record Cost(long nanos, long allocatedBytes) {}

  private SchemaFormatsBenchmark() {}

  public static void main(String[] args) throws Exception {
    Map<String, Callable<Object>> operations = new LinkedHashMap<>();
    ByteBuffer value = json(SampleOrder.VALUE);
    for (SchemaFormat format : SchemaFormat.values()) {
      ParsedSchema schema = SampleOrder.schema(format);
      ByteBuffer payload = ByteBuffer.wrap(schema.fromJson(value));
      operations.put(format + " validate", () -> isValid(schema, payload));
      operations.put(format + " to JSON", () -> schema.toJson(payload));
      operations.put(format + " from JSON", () -> schema.fromJson(value));
    }
    Map<String, List<Cost>> costs = new LinkedHashMap<>();
    for (int round = 0; round < WARM_UP_ROUNDS + MEASURED_ROUNDS; round++) {
      for (var operation : operations.entrySet()) {
        costs
            .computeIfAbsent(operation.getKey(), _ -> new ArrayList<>())
            .add(costPerEvent(operation.getValue()));
      }
    }
    costs.forEach((name, rounds) -> {
      Cost median =
          rounds.stream()
              .skip(WARM_UP_ROUNDS)
              .sorted(Comparator.comparingLong(Cost::nanos))
              .toList()
              .get(MEASURED_ROUNDS / 2);
      System.out.printf("%-20s %6s ns %6s bytes%n", name, median.nanos(), median.allocatedBytes());
    });
  }

  private static Cost costPerEvent(Callable<Object> operation) throws Exception {
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    long startBytes = threads.getCurrentThreadAllocatedBytes();
    long startNanos = threads.getCurrentThreadCpuTime();
    for (int i = 0; i < EVENTS_PER_ROUND; i++) {
      requireNonNull(operation.call());
    }
    return new Cost(
        (threads.getCurrentThreadCpuTime() - startNanos) / EVENTS_PER_ROUND,
        (threads.getCurrentThreadAllocatedBytes() - startBytes) / EVENTS_PER_ROUND);
  }
}
