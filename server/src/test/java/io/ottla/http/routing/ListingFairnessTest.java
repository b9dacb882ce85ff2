package io.ottla.http.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests who gets the two permits of a listing route, such as that of searches. */
class ListingFairnessTest {
  private final CountDownLatch end = new CountDownLatch(1);
  private final List<String> running = new CopyOnWriteArrayList<>();
  private final List<FutureTask<?>> requests = new ArrayList<>();
  private final Route route =
      Route.listing(
              "/search",
              request -> {
                running.add(request.principal().name());
                end.await();
                return null;
              })
          .requires(Action.READ);

  @AfterEach
  void endRequests() throws Exception {
    end.countDown();
    for (FutureTask<?> request : requests) {
      request.get();
    }
  }

  @Test
  void oneOwnerCannotTakeBothPermits() {
    start(token("busy"));
    start(token("busy"));
    start(token("other"));

    assertThat(running).containsExactly("busy", "other");
  }

  @Test
  void serverWithoutAuthenticationUsesBothPermits() {
    start(Principal.ANONYMOUS);
    start(Principal.ANONYMOUS);

    assertThat(running).hasSize(2);
  }

  private static Principal token(String name) {
    return new Principal(
        name, Permissions.parse("consume:*"), RateLimits.NONE, name, Authentication.TOKEN);
  }

  /** Starts a request, and returns once it is in its handler or waits for a permit. */
  private void start(Principal principal) {
    var defaults =
        TestRequests.anonymous(List.of(), Map.of(), TestHeaders.of(Map.of()), new byte[0], 0);
    var request =
        new Request(
            List.of(),
            Map.of(),
            defaults.headers(),
            defaults.body(),
            0,
            defaults.memory(),
            principal,
            defaults.client(),
            defaults.streamLimit(),
            defaults.address(),
            defaults.quota());
    var handler = (BodyHandler.Buffered) route.handlers().get(MediaType.JSON);
    var task = new FutureTask<>(() -> handler.handler().handle(request));
    requests.add(task);
    int runningBefore = running.size();
    Thread thread = Thread.startVirtualThread(task);
    Awaitility.await()
        .until(() ->
            running.size() > runningBefore || thread.getState() == Thread.State.TIMED_WAITING);
  }
}
