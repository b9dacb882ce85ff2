import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;

/** The Java program that id-limit.test.mjs runs. */
public final class PublishLines {
  public static void main(String[] arguments) throws IOException {
    var failures = new AtomicInteger();
    try (var producer = new OttlaProducer(ProducerConfig.builder(System.getenv("OTTLA_URL")).build());
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        producer.send(
            ProducerRecord.ofJson("t", null, '"' + line + '"').withId(line.split(" ")[0]),
            (metadata, failure) -> failures.addAndGet(failure == null ? 0 : 1));
      }
    }
    if (failures.get() > 0) {
      throw new IllegalStateException(failures + " sends failed");
    }
  }
}
