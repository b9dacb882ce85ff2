package io.ottla.storage.segment;

import java.nio.file.Path;

/**
 * The first {@code lengthBytes} of a file of a log. The path is relative to the log's directory.
 * Immutable.
 */
public record LogFile(Path path, long lengthBytes) {}
