package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The difference between a manifest and a cluster. Immutable.
 *
 * @param changes the resources that differ, in the order in which they are applied
 * @param unchanged the number of declared resources that do not differ
 * @param plan the consequences; null except in a dry run
 * @param json the JSON returned by the server
 */
@Experimental
public record ManifestChanges(
    List<Change> changes, int unchanged, @Nullable Plan plan, String json) {
  /**
   * The creation or update of a resource.
   *
   * @param action {@code create} or {@code update}
   * @param kind such as {@code topic}, {@code queue}, {@code webhook} or {@code schedule}
   * @param name the name of the resource
   * @param fields the fields that differ
   */
  public record Change(String action, String kind, String name, List<FieldChange> fields) {
    static Change of(Fields fields) {
      return new Change(
          fields.text("action"),
          fields.text("kind"),
          fields.text("name"),
          fields.objects("fields", FieldChange::of));
    }
  }

  /**
   * The change of one field.
   *
   * @param name the name of the field
   * @param before the previous value for display; null if there was none
   * @param after the new value for display; null if it is removed
   * @param dataLoss whether the change can delete events or pending jobs
   */
  public record FieldChange(
      String name, @Nullable String before, @Nullable String after, boolean dataLoss) {
    static FieldChange of(Fields fields) {
      return new FieldChange(
          fields.text("name"),
          fields.optionalText("before"),
          fields.optionalText("after"),
          fields.flag("data_loss"));
    }
  }

  /** {@return whether any change can delete events or pending jobs} */
  public boolean canLoseData() {
    return (plan != null && plan.needsForce())
        || changes.stream()
            .flatMap(change -> change.fields().stream())
            .anyMatch(FieldChange::dataLoss);
  }

  static ManifestChanges of(Fields fields) {
    return new ManifestChanges(
        fields.objects("changes", Change::of),
        fields.integer("unchanged"),
        fields.has("plan") ? Plan.in(fields.members()) : null,
        fields.json());
  }
}
