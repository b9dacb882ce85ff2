package io.ottla.cluster.directory.identity;

import java.nio.file.Path;
import java.time.Instant;

/**
 * A quarantined broker directory. Immutable.
 *
 * @param path the absolute path
 * @param since when the directory was quarantined
 * @param sizeBytes the total size of its files
 * @param reason a code of lowercase letters, digits and hyphens, such as {@code older-copy}
 */
public record QuarantinedDirectory(Path path, Instant since, long sizeBytes, String reason) {}
