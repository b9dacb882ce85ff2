package io.ottla.cluster.directory.identity;

import java.nio.file.Path;
import java.time.Instant;

/**
 * A directory that was set aside from a broker's place. Immutable.
 *
 * @param path the absolute path
 * @param since the time at which the directory was set aside
 * @param sizeBytes the total size of all files in the directory
 * @param reason the reason, in small letters, digits and hyphens, for example {@code older-copy}
 */
public record QuarantinedDirectory(Path path, Instant since, long sizeBytes, String reason) {}
