package io.ottla.platform.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;

/** Formats I/O failures for users. Stateless. */
public final class IoFailure {
  private IoFailure() {}

  /** Returns the message, and adds the reason to one that consists only of a path. */
  public static String reason(Exception failure) {
    return switch (failure) {
      case UncheckedIOException e -> reason(e.getCause());
      case FileSystemException e when e.getReason() == null ->
          e.getFile() + ": " + defaultReason(e);
      default -> failure.getMessage();
    };
  }

  /** Returns the reason without the names of files, for clients that do not operate the server. */
  public static String reasonWithoutPaths(IOException failure) {
    return failure instanceof FileSystemException e
        ? Objects.requireNonNullElseGet(e.getReason(), () -> defaultReason(e))
        : Objects.requireNonNullElse(failure.getMessage(), failure.getClass().getSimpleName());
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
