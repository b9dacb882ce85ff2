package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.Api.Reply;
import io.ottla.driver.RawConnection;
import io.ottla.driver.RawConnection.RawResponse;
import io.ottla.http.routing.Route;
import io.ottla.http.server.RouteSamples.Rejection;
import io.ottla.http.server.RouteSamples.Sample;
import io.ottla.kafka.server.SecuredServerFixture;
import io.ottla.server.RejectionChecks;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import tools.jackson.databind.JsonNode;

/** Tests that every route reports the rejections that {@link RouteSamples} lists, and cleans up. */
@Isolated
class RouteRejectionsTest {
  /** The grants of {@code other} let it call the routes, but cover no resource of the samples. */
  private static final Map<String, String> PERMISSIONS =
      Map.of(
          "admin",
          "admin",
          "other",
          "produce:other@other-* consume:other@other-* webhook:other@other-* register:other-*");

  /** More than the memory that a request may use without reserving it. */
  private static final int PADDING_BYTES = 20_000;

  @TempDir private Path directory;

  @Test
  void everyRouteHasARejection() throws IOException {
    List<Sample> requests = RouteSamples.rejections().stream().map(Rejection::request).toList();

    try (var deployment = new EmptyDeployment(directory)) {
      assertThat(deployment.routes())
          .filteredOn(route -> requests.stream().noneMatch(request -> matches(route, request)))
          .map(route -> route.method() + " /" + String.join("/", route.segments()))
          .as("routes without a rejection in RouteSamples")
          .isEmpty();
    }
  }

  private static boolean matches(Route route, Sample request) {
    return route.method().equals(request.method()) && route.matches(request.path());
  }

  @Test
  void rejectionHasItsErrorAndLeavesNoStackTraceOrReservation() throws Exception {
    try (var server = new SecuredServerFixture(directory, PERMISSIONS);
        var softly = new AutoCloseableSoftAssertions()) {
      Map<String, String> placeholders = createResources(server);
      try (var checks = new RejectionChecks(server)) {
        for (Rejection rejection : RouteSamples.rejections()) {
          Sample request = resolve(rejection.request(), placeholders);
          String name =
              String.join(
                  " ", rejection.caller(), request.method(), request.target(), request.body());

          Reply response = send(server, rejection.caller(), request);

          softly
              .assertThat(errorOf(response))
              .as("%s: %s", name, response.body())
              .isEqualTo(rejection.error());
          checks.assertNothingRemains(name);
        }
      }
    }
  }

  /** Creates what the samples name, and returns the replacements for their placeholders. */
  private static Map<String, String> createResources(SecuredServerFixture server) throws Exception {
    for (String request :
        List.of(
            "POST /topic {'name':'mine','partitions':2}",
            "POST /topic {'name':'other','partitions':1}",
            "POST /topic"
                + " {'name':'compacted','partitions':1,'configs':{'cleanup.policy':'compact'}}",
            "POST /events {'topic':'mine','events':[{'partition':0,'value':1},{'value':2}]}",
            "POST /queue {'name':'mine-queue','topics':['mine'],'lease_ms':3600000}",
            "POST /webhook {'name':'mine-hook','topics':['orders'],'url':'http://127.0.0.1:9/'}",
            "POST /incoming-webhook {'name':'mine-in','topic':'mine','verification':'github',"
                + "'secret':'the-secret-of-the-provider'}",
            "POST /schedule {'name':'mine','topic':'mine','cron':'0 0 29 2 *','value':1}",
            "POST /token {'name':'mine','grants':['read:mine']}")) {
      server.ok("admin", request);
    }
    String lease =
        server
            .ok("admin", "POST /queue/mine-queue/take {'max_events':1,'wait_ms':50000}")
            .get("lease")
            .asString();
    server.ok("admin", "POST /queue/mine-queue/ack {'accept':'%s'}".formatted(lease));
    JsonNode consumer =
        server.ok(
            "admin",
            "POST /consumer {'topics':['mine'],'group':'mine-group','session_timeout_ms':3600000}");
    JsonNode schema =
        server.ok("admin", "POST /registry/c1/subjects/mine-value/versions {'schema':'\\'int\\''}");
    return Map.of(
        RouteSamples.CONSUMER,
        consumer.get("consumer_id").asString(),
        RouteSamples.LEASE,
        lease,
        RouteSamples.SCHEMA,
        schema.get("id").asString());
  }

  private static Sample resolve(Sample sample, Map<String, String> placeholders) {
    String text = (sample.target() + " " + sample.body()).replace("main", "c1");
    for (Map.Entry<String, String> placeholder : placeholders.entrySet()) {
      text = text.replace(placeholder.getKey(), placeholder.getValue());
    }
    String[] parts = text.split(" ", 2);
    return new Sample(sample.permissions(), sample.method(), parts[0], sample.type(), parts[1]);
  }

  /** Returns the response, or the outcome of the restore that the request has started. */
  private static Reply send(SecuredServerFixture server, String caller, Sample request)
      throws IOException, InterruptedException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), server.httpPort());
    RawResponse response;
    try (var connection = RawConnection.open(address, HangTimeout.DURATION)) {
      connection.send(new HostileRequests(request, Optional.of(caller)).padded(PADDING_BYTES));
      response = connection.read().orElseThrow();
    }
    var reply =
        new Reply(
            response.status(),
            response.mediaType().endsWith("json") ? Api.parse(response.text()) : Api.object());
    if (reply.status() != 202) {
      return reply;
    }
    try (var api = new Api(URI.create("http://token:admin@127.0.0.1:" + server.httpPort()))) {
      return api.awaitRestore(reply);
    }
  }

  /** Returns the error as {@link Rejection} has it. The schema registry has numeric codes. */
  private static String errorOf(Reply response) {
    JsonNode body = response.body();
    String code = body.path(body.has("error_code") ? "error_code" : "code").asString("-");
    String field = body.has("field") && body.has("code") ? ":" + body.get("field").asString() : "";
    return response.status() + " " + code + field;
  }
}
