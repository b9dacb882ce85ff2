package io.ottla.server;

import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/**
 * Formats startup failures for users. Some file system exceptions contain only a path and no
 * reason.
 */
final class StartFailure {
  private StartFailure() {}

  static String reason(Exception failure) {
    return switch (failure) {
      case UncheckedIOException e -> reason(e.getCause());
      case FileSystemException e when e.getReason() == null ->
          e.getFile() + ": " + defaultReason(e);
      default -> failure.getMessage();
    };
  }

  private static String defaultReason(FileSystemException failure) {
    return switch (failure) {
      case AccessDeniedException _ -> "permission denied";
      case NoSuchFileException _ -> "no such file or directory";
      case FileAlreadyExistsException _ -> "already exists and is not of the expected type";
      default -> failure.getClass().getSimpleName();
    };
  }
}
