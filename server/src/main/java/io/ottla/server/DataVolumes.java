package io.ottla.server;

import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.MountTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Keeps a server from taking empty mount points for a new deployment. Immutable. */
record DataVolumes(Disk disk, MountTable mounts) {
  /**
   * Throws if no directory has a deployment, and the volume of one is not mounted. A deployment
   * that is found knows what it lacks, and must start with a failed disk. Writes nothing.
   */
  void requireMounted(List<Path> directories) throws IOException {
    for (Path directory : directories) {
      Optional<String> missing =
          mounts.describeMissingMount(directory.toAbsolutePath().normalize());
      if (missing.isPresent() && !DeploymentFiles.existsInAny(disk, directories)) {
        throw new IOException(
            "data directory %s lacks its volume: %s. Mount it, or remove that entry to start empty"
                .formatted(directory, missing.get()));
      }
    }
  }
}
