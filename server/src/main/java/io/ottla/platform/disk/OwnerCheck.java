package io.ottla.platform.disk;

import io.ottla.platform.text.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Refuses a command that would write the files of another user. Ottla's files are private and are
 * replaced by renaming, so the server could no longer read what root has written. Any other user
 * may use whatever the permissions allow, such as a volume that is shared through a group.
 * Immutable.
 */
public final class OwnerCheck {
  private static final String ROOT = "root";

  private final List<String> arguments;

  /** Creates a check for the command that {@code ottla} runs with these arguments. */
  public OwnerCheck(List<String> arguments) {
    this.arguments = List.copyOf(arguments);
  }

  /**
   * Checks a path or, if it does not exist, the directory in which it would be created.
   *
   * @throws IOException with the owner and the cure, if the command must not continue
   */
  public void check(Path path) throws IOException {
    Path target = path.toAbsolutePath();
    Path existing = target;
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    check(
        existing,
        Files.isDirectory(existing) ? Files.isExecutable(existing) : Files.isReadable(existing),
        target);
  }

  /** Like {@link #check(Path)}, for a file that is replaced, and its directory. */
  public void checkWithDirectory(Path file) throws IOException {
    if (currentUser().equals(ROOT)) {
      check(file.toAbsolutePath().resolveSibling(".").normalize());
    }
    check(file);
  }

  /**
   * Checks an existing path.
   *
   * @param isAccessible whether this process has the permissions that it needs
   * @param tree the file or directory whose owner the cure changes, if it contains the path
   */
  public void check(Path path, boolean isAccessible, Path tree) throws IOException {
    String user = currentUser();
    if (isAccessible && !user.equals(ROOT)) {
      return;
    }
    String owner = Files.getOwner(path).getName();
    if (owner.equals(user)) {
      return;
    }
    String message = path + " belongs to user " + owner + ".";
    if (!owner.equals(ROOT)) {
      // A user without a name is known by its number, which sudo takes after a #.
      message +=
          " Run the command as that user: sudo -u "
              + Shell.quote(owner.replaceFirst("^\\d+$", "#$0"))
              + " ottla "
              + arguments.stream().map(Shell::quote).collect(Collectors.joining(" "));
    }
    if (!user.equals(ROOT) && path.startsWith(tree)) {
      message +=
          "\nIf the server runs as the present user, change the owner: sudo chown -R %s %s"
              .formatted(user, Shell.quote(tree.toString()));
    } else if (user.equals(ROOT) && !path.startsWith(tree)) {
      // That user's server may not have started yet, and could not use a directory of root.
      message +=
          "\nIf only root will use the new directory, create it first: mkdir -p "
              + Shell.quote(tree.toString());
    }
    throw new IOException(message);
  }

  /** A container's user often has no name. On Linux, its number is then returned. */
  private static String currentUser() throws IOException {
    String name = System.getProperty("user.name");
    Path process = Path.of("/proc/self");
    return name.equals("?") && Files.exists(process) ? Files.getOwner(process).getName() : name;
  }
}
