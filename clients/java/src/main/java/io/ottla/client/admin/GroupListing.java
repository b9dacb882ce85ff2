package io.ottla.client.admin;

import io.ottla.client.wire.Fields;

/**
 * An entry in a list of consumer groups. Immutable.
 *
 * @param group the group's name, unique in its cluster
 * @param cluster the cluster's name
 * @param state {@code stable}, {@code empty} and the like
 * @param generation a number that grows with every change of the assignment
 * @param members the number of members
 * @param json the server's own document
 */
public record GroupListing(
    String group, String cluster, String state, long generation, int members, String json) {

  static GroupListing of(Fields fields) {
    return new GroupListing(
        fields.text("group"),
        fields.text("cluster"),
        fields.text("state"),
        fields.number("generation"),
        fields.integer("members"),
        fields.json());
  }
}
