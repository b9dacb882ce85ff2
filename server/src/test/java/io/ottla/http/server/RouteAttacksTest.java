package io.ottla.http.server;

import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.server.RouteSamples.Sample;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RouteAttacksTest {
  /** Permissions, of which each is weaker than the ones in the following lists. */
  private static final List<List<String>> RANKS =
      List.of(
          List.of("read:mine"),
          List.of("describe:mine@mine-*", "describe:*", "describe:*@*", "register:mine-*"),
          List.of("produce:mine@mine-*", "consume:mine@mine-*", "webhook:mine@mine-*"),
          List.of("consume:mine@mine-* produce:mine"),
          List.of("operator"),
          List.of("admin"));

  /** Its route requires describe, but its service requires consume. */
  private static final String ATTEMPTS = "GET /webhook/{name}/attempts";

  @Test
  void everyRouteAndBodyTypeIsAttackedByTheWeakestPrincipal(@TempDir Path directory)
      throws IOException {
    try (var deployment = new EmptyDeployment(directory);
        var softly = new AutoCloseableSoftAssertions()) {
      for (Route route : deployment.routes()) {
        String name = route.method() + " /" + String.join("/", route.segments());
        List<Sample> samples =
            RouteSamples.all().stream()
                .filter(sample -> sample.method().equals(route.method()))
                .filter(sample -> route.matches(sample.path()))
                .toList();

        softly
            .assertThat(samples.stream().map(Sample::type))
            .as("add %s to RouteSamples", name)
            .containsAll(route.handlers().keySet());
        softly
            .assertThat(samples.stream().map(sample -> rankOf(sample.permissions())))
            .as("the principals that attack %s", name)
            .contains(
                weakestRank(
                    name.equals(ATTEMPTS)
                        ? new Permission.AnyResource(Action.CONSUME)
                        : route.permission().orElseThrow()));
      }
    }
  }

  private static int rankOf(Optional<String> permissions) {
    return permissions.isEmpty()
        ? -1
        : RANKS.indexOf(
            RANKS.stream()
                .filter(rank -> rank.contains(permissions.get()))
                .findAny()
                .orElseThrow());
  }

  private static int weakestRank(Permission required) {
    return required.allowsAnonymous()
        ? -1
        : rankOf(
            RANKS.stream()
                .flatMap(List::stream)
                .filter(text -> required.isGrantedBy(Permissions.parse(text)))
                .findFirst());
  }
}
