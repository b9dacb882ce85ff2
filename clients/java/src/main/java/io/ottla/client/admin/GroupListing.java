package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import org.jspecify.annotations.Nullable;

/**
 * An entry in a list of consumer groups. Immutable.
 *
 * @param group the group name, unique in its cluster
 * @param cluster the cluster name
 * @param state the state, such as {@code stable} or {@code empty}
 * @param generation the generation, which increases whenever the assignment changes
 * @param activeMembers the number of active members
 * @param lag the number of uncommitted events in all its topics; null if unknown
 * @param json the JSON returned by the server
 */
@Experimental
public record GroupListing(
    String group,
    String cluster,
    String state,
    long generation,
    int activeMembers,
    @Nullable Long lag,
    String json) {

  static GroupListing of(Fields fields) {
    return new GroupListing(
        fields.text("group"),
        fields.text("cluster"),
        fields.text("state"),
        fields.number("generation"),
        fields.integer("active_members"),
        fields.optionalNumber("lag"),
        fields.json());
  }
}
