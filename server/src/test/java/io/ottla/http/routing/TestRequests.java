package io.ottla.http.routing;

import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.service.consumer.poll.WaitingClient;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Builds requests for tests that call a handler directly. */
public final class TestRequests {
  private TestRequests() {}

  /** Returns an anonymous request without memory limits, stream limits or disconnect detection. */
  public static Request anonymous(
      List<String> pathParameters,
      Map<String, String> query,
      RequestHeaders headers,
      byte[] body,
      int bodyLengthBytes) {
    return new Request(
        pathParameters,
        query,
        headers,
        body,
        bodyLengthBytes,
        unboundedMemory(),
        Principal.ANONYMOUS,
        WaitingClient.ALWAYS_CONNECTED,
        StreamLimit.NONE,
        Optional::empty,
        QuotaTracker.UNLIMITED);
  }

  /** Returns reservations that are always granted. */
  public static Request.RequestMemory unboundedMemory() {
    return new Request.RequestMemory(MemoryReservation.unbounded(), MemoryReservation.unbounded());
  }
}
