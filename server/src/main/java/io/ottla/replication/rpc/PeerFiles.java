package io.ottla.replication.rpc;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;

/**
 * The PEM files for TLS between nodes. Immutable.
 *
 * @param certificate the node's certificate chain, leaf first
 * @param key the certificate's unencrypted private key
 * @param authorities the CA certificates trusted for all nodes of the deployment
 */
public record PeerFiles(Path certificate, Path key, Path authorities) {
  /** Returns the modification times of the three files. */
  List<FileTime> lastModifiedTimes() throws IOException {
    return List.of(
        Files.getLastModifiedTime(certificate),
        Files.getLastModifiedTime(key),
        Files.getLastModifiedTime(authorities));
  }
}
