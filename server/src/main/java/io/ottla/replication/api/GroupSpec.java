package io.ottla.replication.api;

import java.util.List;
import java.util.UUID;

/**
 * The definition of a replication group, fixed for the lifetime of the cluster. Immutable.
 *
 * @param number 0 for the metadata group, 1 or higher for data groups
 * @param id unique across all groups of all clusters
 * @param memberBrokerIds the brokers that host a replica, without duplicates
 * @param preferredBrokerId the member that should be the leader when all members are healthy
 * @param isControllerQuorum whether the members are voters instead of brokers; affects only logging
 */
public record GroupSpec(
    int number,
    UUID id,
    List<Integer> memberBrokerIds,
    int preferredBrokerId,
    boolean isControllerQuorum) {
  /** The number of the metadata group. Data groups are numbered from 1. */
  public static final int METADATA_GROUP = 0;

  public GroupSpec {
    memberBrokerIds = List.copyOf(memberBrokerIds);
    if (number < 0 || !memberBrokerIds.contains(preferredBrokerId)) {
      throw new IllegalArgumentException(
          "group "
              + number
              + " must have a non-negative number and a preferred leader that is a member");
    }
  }

  /** Defines a group of a cluster's brokers. */
  public GroupSpec(int number, UUID id, List<Integer> memberBrokerIds, int preferredBrokerId) {
    this(number, id, memberBrokerIds, preferredBrokerId, false);
  }

  /** Returns the name of this group in log lines: its number, or {@code controller}. */
  public String logName() {
    return isControllerQuorum ? "controller" : Integer.toString(number);
  }

  /** Returns the term for a member in messages: {@code broker} or {@code voter}. */
  public String memberKind() {
    return isControllerQuorum ? "voter" : "broker";
  }
}
