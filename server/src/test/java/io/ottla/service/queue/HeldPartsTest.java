package io.ottla.service.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Rejections;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.TestServices;
import io.ottla.service.fetch.reader.HeldParts;
import io.ottla.service.fetch.reader.ReadLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that job listings and resends need one of their owner's permits of {@link HeldParts}. */
class HeldPartsTest {
  /** Each test has an owner of its own, because the permits belong to the process. */
  private final Claimant ownerWithOnePermit = new Claimant(toString(), 1);

  @Test
  void listingsAndResendsWaitForTheirOwnersPermit(@TempDir Path dataDir) throws Exception {
    try (var deployment = TestDeployment.open(dataDir);
        var services = TestServices.start(deployment.deployment())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      ServedQueue queue = TakeEventsTest.createQueue(services, false);
      var limits = new ReadLimits(10, 1 << 20, Duration.ZERO);
      var start = QueuePosition.START;

      assertWaitsForPermit(
          () -> services.jobs().matching().list(queue, JobSelector.Matching.ALL, start, limits));
      assertWaitsForPermit(
          () -> ResendEvents.range(queue, ResendEvents.Range.ALL, start, 1000, false));
    }
  }

  @Test
  void requestThatGetsNoPermitIsOverloaded() throws Exception {
    Supplier<ServiceError> read = () -> Rejections.errorOf(() -> HeldParts.call(() -> true));
    var task = new FutureTask<>(() -> ownerWithOnePermit.call(read::get));

    whileHoldingPermit(() -> {
      Thread thread = startAndAwaitWaiting(task);
      thread.interrupt();
      Awaitility.await().until(task::isDone);
    });

    assertThat(task.get().code()).isEqualTo(ErrorCode.OVERLOADED);
  }

  private void assertWaitsForPermit(Supplier<Object> request) throws Exception {
    var task = new FutureTask<>(() -> ownerWithOnePermit.call(request::get));

    whileHoldingPermit(() -> {
      startAndAwaitWaiting(task);
      assertThat(Claimant.UNRESTRICTED.call(request::get))
          .as("another owner's request")
          .isNotNull();
      assertThat(task.isDone()).isFalse();
    });

    assertThat(task.get()).isNotNull();
  }

  private void whileHoldingPermit(Runnable action) {
    Supplier<Boolean> read =
        () -> {
          action.run();
          return true;
        };
    assertThat(ownerWithOnePermit.call(() -> HeldParts.call(read))).isTrue();
  }

  private static Thread startAndAwaitWaiting(Runnable task) {
    Thread thread = Thread.startVirtualThread(task);
    Awaitility.await()
        .until(() ->
            Arrays.stream(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(HeldParts.class.getName())));
    return thread;
  }
}
