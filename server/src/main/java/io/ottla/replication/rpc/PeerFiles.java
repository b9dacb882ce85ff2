package io.ottla.replication.rpc;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;

/**
 * The files of a node's identity among its peers, all in PEM. Immutable.
 *
 * @param certificate the node's certificate, followed by those that vouch for it
 * @param key the private key of the certificate, without a password
 * @param authorities the certificates that vouch for all nodes of the deployment
 */
public record PeerFiles(Path certificate, Path key, Path authorities) {
  /** Returns the times of the last changes. */
  List<FileTime> changedAt() throws IOException {
    return List.of(
        Files.getLastModifiedTime(certificate),
        Files.getLastModifiedTime(key),
        Files.getLastModifiedTime(authorities));
  }
}
