package io.ottla.system.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.client.OttlaException;
import io.ottla.client.admin.JobSelector;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.Settings;
import io.ottla.client.consumer.OttlaWorker;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.driver.Api;
import io.ottla.system.SharedServer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@link OttlaWorker} against a running server. */
@Tag("merge")
class WorkerIT {
  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  @Test
  void workerRejectsOrReleasesFailedEventsAndRenewsLease() throws Exception {
    String url = SERVER.url().toString();
    List<String> deliveredValues = new CopyOnWriteArrayList<>();
    try (var admin = new OttlaAdmin(url);
        var api = new Api(SERVER.url());
        var producer = new OttlaProducer(ProducerConfig.builder(url).build())) {
      admin.createTopic(null, "worked", Settings.NONE);
      admin.createQueue(
          null,
          "workers",
          List.of("worked"),
          Settings.NONE.with("lease_ms", 15_000).with("order", "partition"));
      for (int n = 0; n < 3; n++) {
        producer
            .send(ProducerRecord.ofJson("worked", "k", "" + n).withDelay(Duration.ofHours(n / 2)))
            .get();
      }
      OttlaWorker worker = OttlaWorker.of(url, "workers").concurrency(2);

      worker.run(job -> {
        deliveredValues.add(job.event().valueText());
        if (deliveredValues.size() <= 2) {
          throw job.event().offset() == 0 ? new OttlaWorker.Rejected("never") : new IOException();
        }
        worker.close();
        awaitRenewal(admin, JobSelector.at("worked", job.event().partition(), 1));
        deliveredValues.addAll(
            api.post("/queue/workers/take", Api.object()).expect(200).findValuesAsString("value"));
      });

      assertThat(deliveredValues).containsExactly("0", "1", "1");
      assertThat(admin.describeQueue(null, "workers").json())
          .contains("\"scheduled\":1,", "\"dead\":1,", "\"accepted\":1,");
      admin.deleteQueue(null, "workers", true);
      assertThatThrownBy(() -> OttlaWorker.of(url, "workers").run(_ -> {}))
          .isInstanceOf(OttlaException.class)
          .hasMessageContaining("queue workers does not exist");
    }
  }

  private static void awaitRenewal(OttlaAdmin admin, JobSelector job) {
    Supplier<Instant> leaseEnd =
        () -> admin.jobs(null).describe("workers", job).getFirst().leaseExpiresAt();
    Instant firstEnd = leaseEnd.get();
    await().until(leaseEnd::get, end -> end.isAfter(firstEnd));
  }
}
