package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * The usage of a cluster's limits on replicated state. Immutable.
 *
 * @param limits one entry for each kind of state in each Raft group
 * @param unavailableRaftGroups the data groups that are not listed, because they have no leader
 * @param json the JSON returned by the server
 */
@Experimental
public record LimitsReport(List<Limit> limits, List<Integer> unavailableRaftGroups, String json) {
  /**
   * The usage of one kind of state in one Raft group.
   *
   * @param kind the kind of state, such as {@code consumer_groups}
   * @param raftGroup 0 for the metadata group, otherwise the data group
   * @param used the current usage
   * @param limit the limit for all holders together
   * @param unit {@code count} or {@code bytes}
   * @param largestHolders up to five holders, the largest first
   */
  public record Limit(
      String kind, int raftGroup, long used, long limit, String unit, List<Holder> largestHolders) {
    static Limit of(Fields fields) {
      Fields usage = fields.object("usage");
      return new Limit(
          fields.text("kind"),
          fields.integer("raft_group"),
          usage.number("used"),
          usage.number("limit"),
          usage.text("unit"),
          fields.objects(
              "largest_holders", holder -> new Holder(holder.text("name"), holder.number("used"))));
    }
  }

  /**
   * An owner, topic or queue that holds state.
   *
   * @param name its name
   * @param used its usage, in the unit of the limit
   */
  public record Holder(String name, long used) {}

  static LimitsReport of(Fields fields) {
    return new LimitsReport(
        fields.require("limits").objects("limits", Limit::of),
        fields.integers("unavailable_raft_groups"),
        fields.json());
  }
}
