package io.ottla.state.datagroup;

import io.ottla.platform.disk.IoFailure;
import io.ottla.state.datagroup.CommandResult.IdsChecked;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow.IdEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The leader's lookup of the event ids in one proposal. A group has one proposal in flight, so the
 * lookup sees all earlier ones. Single use; not thread-safe.
 *
 * <p>Invariant: an append keeps its place only if neither the partition nor an earlier append of
 * the proposal has one of its ids. Any other is replaced with a command that does nothing. Its
 * result counts only once the proposal is applied, which proves that this replica was the leader.
 */
final class IdCheck {
  private static final DataCommand NOTHING = new DataCommand.Padding(0);

  private final JobIds ids;
  private final List<DataCommand> commands;
  private final long nowMs;
  private final Map<Integer, CommandResult> results = new HashMap<>();

  /** An append with ids, at an index of the proposal. */
  private record Candidate(int index, Append append, IdDedupToken token) {}

  IdCheck(JobIds ids, List<DataCommand> commands, long nowMs) {
    this.ids = ids;
    this.commands = commands;
    this.nowMs = nowMs;
  }

  /** See {@link LeaderReplica#checkIds}. */
  Map<Integer, CommandResult> run() {
    Map<PartitionId, List<Candidate>> byPartition = new HashMap<>();
    for (int i = 0; i < commands.size(); i++) {
      if (commands.get(i) instanceof Append append
          && append.dedupToken().orElse(null) instanceof IdDedupToken token) {
        var partition = new PartitionId(append.topicId(), append.partition());
        if (ids.ids().isForLog(partition, token)) {
          byPartition
              .computeIfAbsent(partition, _ -> new ArrayList<>())
              .add(new Candidate(i, append, token));
        }
      }
    }
    byPartition.forEach(this::check);
    return results;
  }

  private void check(PartitionId partition, List<Candidate> candidates) {
    List<Fingerprint> events = new ArrayList<>();
    candidates.forEach(candidate -> events.addAll(candidate.token().events()));
    StoredIds.Lookup found;
    try {
      found = ids.findDuplicates(partition, events, nowMs);
    } catch (IOException e) {
      var failure =
          new NotAppended(
              CommandResult.Reason.IDS_NOT_CHECKED,
              "the ids cannot be looked up: " + IoFailure.reasonWithoutPaths(e));
      candidates.forEach(candidate -> replace(candidate, failure));
      return;
    }

    Set<Long> proposed = new HashSet<>();
    int first = 0;
    for (Candidate candidate : candidates) {
      List<Fingerprint> own = candidate.token().events();
      Map<Integer, IdEntry> duplicates = slice(found.originals(), first, own.size());
      first += own.size();
      if (!duplicates.isEmpty()) {
        replace(candidate, new IdsChecked(null, duplicates, ids.ids().windowMs(partition, nowMs)));
      } else if (!proposed.isEmpty()
          && own.stream().anyMatch(id -> proposed.contains(id.idHash()))) {
        replace(candidate, CommandResult.IDS_CHANGED);
      } else {
        accept(candidate, found.recordCount());
        if (first < events.size()) {
          own.forEach(event -> proposed.add(event.idHash()));
          proposed.remove(Fingerprint.NO_ID);
        }
      }
    }
  }

  private static Map<Integer, IdEntry> slice(Map<Integer, IdEntry> entries, int first, int count) {
    Map<Integer, IdEntry> selected = new HashMap<>();
    for (int i = 0; i < count && !entries.isEmpty(); i++) {
      IdEntry entry = entries.get(first + i);
      if (entry != null) {
        selected.put(i, entry);
      }
    }
    return selected;
  }

  private void replace(Candidate candidate, CommandResult result) {
    commands.set(candidate.index(), NOTHING);
    results.put(candidate.index(), result);
  }

  private void accept(Candidate candidate, long recordCount) {
    Append append = candidate.append();
    IdDedupToken token = candidate.token();
    commands.set(
        candidate.index(),
        new Append(
            append.topicId(),
            append.partition(),
            append.batch(),
            Optional.of(new IdDedupToken(token.events(), token.partitionCount(), recordCount)),
            append.delays()));
  }
}
