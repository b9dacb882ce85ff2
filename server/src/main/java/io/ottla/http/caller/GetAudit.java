package io.ottla.http.caller;

import io.ottla.http.caller.AuditEntry.Outcome;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * {@code GET /audit}: the newest entries of this node's audit log, as far as they are in memory.
 */
public final class GetAudit implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("max_entries", "outcome");
  private static final int DEFAULT_ENTRIES = 100;

  private final AuditEntries entries;
  private final IntSupplier node;

  /**
   * The answer.
   *
   * @param node the number of the node that has these entries
   * @param since the time at which this node began to keep entries
   */
  private record Audit(int node, Instant since, List<AuditEntry> entries) {}

  /**
   * Creates a handler.
   *
   * @param node tells the number of this node
   */
  public GetAudit(AuditEntries entries, IntSupplier node) {
    this.entries = entries;
    this.node = node;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    Fields fields = request.fields(KNOWN);
    int most =
        fields.integer("max_entries", 1, AuditEntries.MOST_OF_A_KIND).orElse(DEFAULT_ENTRIES);
    List<AuditEntry> newest = entries.newest(outcomes(fields), most);
    return Reply.json(200, new Audit(node.getAsInt(), entries.since(), newest));
  }

  private static Set<Outcome> outcomes(Fields fields) throws InvalidJsonException {
    Optional<String> wanted = fields.text("outcome");
    if (wanted.isEmpty()) {
      return EnumSet.allOf(Outcome.class);
    }
    return Arrays.stream(Outcome.values())
        .filter(outcome -> outcome.text().equals(wanted.get()))
        .findAny()
        .map(Set::of)
        .orElseThrow(() -> fields.invalid("outcome", "must be one of changed, denied"));
  }
}
