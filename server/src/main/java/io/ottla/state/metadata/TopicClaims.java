package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A deployment's record of which cluster a topic name means in a request that names no cluster. A
 * cluster claims a name before it gets a topic of that name. A name without an entry means the
 * default cluster. Immutable.
 *
 * <p>Invariant: an entry outlives its topics, and a claim changes what a name means only if that
 * cluster no longer exists.
 *
 * @param revision the number of claims so far
 * @param entries the claimed names
 */
public record TopicClaims(
    @JsonProperty("revision") long revision, @JsonProperty("entries") Map<String, Entry> entries) {
  public static final TopicClaims NONE = new TopicClaims(0, Map.of());

  /** How many entries are kept although no cluster has their topic. */
  public static final int MAX_UNUSED = 1000;

  public TopicClaims {
    entries = Collections.unmodifiableMap(new TreeMap<>(entries));
  }

  /**
   * The claims to one name.
   *
   * @param clusters the names of the claiming clusters, oldest claim first; not empty
   * @param successor the cluster that has taken the place of the first, after that was deleted
   * @param revision the revision of the latest claim
   */
  public record Entry(
      @JsonProperty("clusters") List<String> clusters,
      @JsonProperty("successor") Optional<String> successor,
      @JsonProperty("revision") long revision) {
    public Entry {
      clusters = List.copyOf(clusters);
    }

    /** Returns the cluster that the name means for a principal that may use all of them. */
    public String cluster() {
      return successor.orElse(clusters.getFirst());
    }
  }

  /**
   * A cluster's claim to topic names. Applying it twice changes no name's meaning.
   *
   * @param precedence that of the cluster itself
   * @param topics for each name, the clusters that come first if it has no entry yet
   * @param deletedClusters the clusters whose place this one may take. It does so only for a name
   *     that no cluster precedes in {@code topics}, and never for one that it has claimed before,
   *     if it follows the deleted cluster
   * @param evictions the entries to remove, each with the revision that it must still have
   */
  public record Claim(
      @JsonProperty("cluster") String cluster,
      @JsonProperty("precedence") Precedence precedence,
      @JsonProperty("topics") Map<String, Precedence> topics,
      @JsonProperty("deleted_clusters") List<String> deletedClusters,
      @JsonProperty("evictions") Map<String, Long> evictions) {
    public Claim {
      topics = Collections.unmodifiableMap(new TreeMap<>(topics));
      deletedClusters = List.copyOf(deletedClusters);
      evictions = Collections.unmodifiableMap(new TreeMap<>(evictions));
    }
  }

  /** Returns the cluster that a name means, or empty if no usable cluster has claimed it. */
  public Optional<String> clusterOf(String topic, Predicate<String> isUsable) {
    Entry entry = entries.get(topic);
    if (entry == null) {
      return Optional.empty();
    }
    return isUsable.test(entry.clusters.getFirst())
        ? entry.successor.filter(isUsable).or(() -> Optional.of(entry.clusters.getFirst()))
        : entry.clusters.stream().filter(isUsable).findFirst();
  }

  /** Returns the clusters that come before this one for a name; none if the name means it. */
  public Precedence precedenceOf(String topic, String cluster) {
    Entry entry = entries.get(topic);
    return entry == null || entry.cluster().equals(cluster)
        ? Precedence.FIRST
        : new Precedence(
            entry.clusters.getFirst().equals(cluster)
                ? List.of(entry.cluster())
                : entry.clusters.stream().takeWhile(other -> !other.equals(cluster)).toList());
  }

  /** Returns the {@link Claim#evictions} that leave the newest {@value #MAX_UNUSED} unused ones. */
  public Map<String, Long> evictions(Predicate<String> isUsed) {
    return entries.entrySet().stream()
        .filter(entry -> !isUsed.test(entry.getKey()))
        .sorted(Comparator.comparingLong(entry -> -entry.getValue().revision))
        .skip(MAX_UNUSED)
        .limit(MAX_UNUSED)
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().revision));
  }

  /** Returns the record after a claim. */
  public TopicClaims with(Claim claim) {
    Map<String, Entry> updated = new TreeMap<>(entries);
    claim.evictions.forEach((topic, expected) ->
        updated.computeIfPresent(topic, (_, old) -> old.revision == expected ? null : old));
    claim.topics.keySet().forEach(topic -> updated.put(topic, claimed(topic, claim)));
    return new TopicClaims(revision + 1, updated);
  }

  private Entry claimed(String topic, Claim claim) {
    List<String> preceding = claim.topics.getOrDefault(topic, Precedence.FIRST).clusters();
    Entry old = entries.getOrDefault(topic, new Entry(preceding, Optional.empty(), revision));
    List<String> clusters = new ArrayList<>(old.clusters);
    // No later claim depends on these, and they would otherwise accumulate.
    clusters
        .subList(Math.min(1, clusters.size()), clusters.size())
        .removeAll(claim.deletedClusters);
    boolean succeeds =
        preceding.isEmpty()
            && !clusters.isEmpty()
            && claim.deletedClusters.contains(old.cluster())
            && !(claim.precedence.follows(old.cluster()) && clusters.contains(claim.cluster));
    Set<String> distinct = new LinkedHashSet<>(clusters);
    distinct.add(claim.cluster);
    return new Entry(
        List.copyOf(distinct), succeeds ? Optional.of(claim.cluster) : old.successor, revision + 1);
  }
}
