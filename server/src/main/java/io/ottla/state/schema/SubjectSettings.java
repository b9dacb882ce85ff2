package io.ottla.state.schema;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Optional;

/**
 * The settings of a subject, or the defaults of a registry. An empty one is inherited. Immutable.
 *
 * @param normalize stored for clients that read it back; schemas are always normalized
 */
public record SubjectSettings(
    @JsonProperty("compatibility") Optional<Compatibility> compatibility,
    @JsonProperty("normalize") Optional<Boolean> normalize,
    @JsonProperty("mode") Optional<RegistryMode> mode) {
  /** Inherits every setting. */
  public static final SubjectSettings INHERITED =
      new SubjectSettings(Optional.empty(), Optional.empty(), Optional.empty());

  static final SubjectSettings BUILT_IN =
      INHERITED.with(Compatibility.BACKWARD).withMode(Optional.of(RegistryMode.READWRITE));

  /** Returns a copy with the given compatibility level. */
  public SubjectSettings with(Compatibility level) {
    return new SubjectSettings(Optional.of(level), normalize, mode);
  }

  /** Returns a copy with the given mode. */
  public SubjectSettings withMode(Optional<RegistryMode> newMode) {
    return new SubjectSettings(compatibility, normalize, newMode);
  }

  /** Returns a copy that takes each empty setting from {@code fallback}. */
  public SubjectSettings orElse(SubjectSettings fallback) {
    return new SubjectSettings(
        compatibility.or(fallback::compatibility),
        normalize.or(fallback::normalize),
        mode.or(fallback::mode));
  }
}
