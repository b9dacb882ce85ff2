package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Response;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class PendingResponsesTest {
  @Test
  void closeActionRunsAfterTheRequestInProgress() {
    var pending = new PendingResponses();
    var request = new BlockedRequest(new CountDownLatch(1));
    var sessionEnded = new CompletableFuture<Boolean>();
    pending.add(request);

    pending.close(() -> sessionEnded.complete(true));

    assertThat(sessionEnded).isNotDone();
    request.mayComplete().countDown();
    assertThat(sessionEnded.join()).isTrue();
  }

  private record BlockedRequest(CountDownLatch mayComplete)
      implements PendingResponses.InFlightRequest {
    @Override
    public int sizeBytes() {
      return 0;
    }

    @Override
    public Response await() throws InterruptedException {
      mayComplete.await();
      return new Response.Close("the client has disconnected");
    }

    @Override
    public void endWait() {}

    @Override
    public void write(Response response) {}

    @Override
    public void fail(Throwable cause) {}

    @Override
    public void close() {}
  }
}
