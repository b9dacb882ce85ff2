package io.ottla.storage.segment;

import java.nio.file.Path;

/**
 * The first {@code lengthBytes} bytes of a log file. The path is relative to the log directory.
 * Immutable.
 */
public record LogFile(Path path, long lengthBytes) {}
