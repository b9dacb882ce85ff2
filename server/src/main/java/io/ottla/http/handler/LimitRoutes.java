package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.OPERATE;

import io.ottla.http.codec.Fields;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.monitoring.DescribeLimits;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateUsage;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** The route that reports the usage of the limits on replicated state. Thread-safe. */
public final class LimitRoutes {
  private final Services services;

  public LimitRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(Route.of("GET", "/limits", this::describe).onAnyNode().requires(OPERATE));
  }

  record LimitsJson(String cluster, List<LimitJson> limits, List<Integer> unavailableRaftGroups) {}

  record LimitJson(
      String kind,
      int raftGroup,
      UsageJson usage,
      boolean evicts,
      String remedy,
      List<HolderJson> largestHolders) {
    static LimitJson of(DescribeLimits.GroupUsage entry) {
      StateUsage usage = entry.usage();
      StateKind kind = usage.kind();
      return new LimitJson(
          kind.publicName(),
          entry.group(),
          new UsageJson(usage.used(), usage.limit(), kind.unit().name().toLowerCase(Locale.ROOT)),
          kind.evicts(),
          kind.remedy(),
          usage.largestHolders().stream()
              .map(holder -> new HolderJson(holder.name(), holder.used()))
              .toList());
    }
  }

  record UsageJson(long used, long limit, String unit) {}

  record HolderJson(String name, long used) {}

  /** {@code GET /limits}: reports each kind of state in each Raft group of a cluster. */
  private Reply describe(Request request) {
    Fields fields = request.fields(Set.of("cluster"));
    DescribeLimits.LimitsReport report = services.describeLimits().describe(fields.text("cluster"));
    return Reply.json(
        200,
        new LimitsJson(
            report.cluster(),
            report.usage().stream().map(LimitJson::of).toList(),
            report.unavailableGroups()));
  }
}
