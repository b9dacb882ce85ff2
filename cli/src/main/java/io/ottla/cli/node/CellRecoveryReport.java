package io.ottla.cli.node;

import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.Optional;

/**
 * A planned or started recovery of the cells that have lost their majority. Immutable.
 *
 * @param executed false for a dry run
 * @param lost the ids of the unreachable nodes
 * @param warnings what may be lost
 * @param json the JSON returned by the server
 */
record CellRecoveryReport(
    boolean executed, List<Integer> lost, List<Cell> cells, List<String> warnings, String json) {
  /**
   * A cell that has groups without a majority.
   *
   * @param obstacle why it is not recovered, if it is not
   */
  record Cell(
      String cluster,
      List<Integer> brokers,
      List<Integer> lostBrokers,
      List<Group> groups,
      Optional<String> obstacle) {
    private static Cell of(Fields fields) {
      return new Cell(
          fields.text("cluster"),
          fields.integers("brokers"),
          fields.integers("lost_brokers"),
          fields.objects("groups", Group::of),
          Optional.ofNullable(fields.optionalText("obstacle")));
    }
  }

  /**
   * A Raft group that continues from the replica of one broker.
   *
   * @param lastEntryAt when a leader wrote that replica's last entry, if that is known
   * @param lastContactAt when it last heard from a leader, if it has not restarted since
   */
  record Group(
      int group, int broker, Optional<String> lastEntryAt, Optional<String> lastContactAt) {
    private static Group of(Fields fields) {
      return new Group(
          fields.integer("group"),
          fields.integer("broker"),
          Optional.ofNullable(fields.optionalText("last_entry_at")),
          Optional.ofNullable(fields.optionalText("last_contact_at")));
    }
  }

  static CellRecoveryReport of(Fields fields) {
    return new CellRecoveryReport(
        fields.flag("executed"),
        fields.integers("lost"),
        fields.objects("cells", Cell::of),
        fields.texts("warnings"),
        fields.json());
  }
}
