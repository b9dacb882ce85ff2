package io.ottla.replication.rpc;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The PEM files for TLS between nodes. Immutable.
 *
 * @param certificate the node's certificate chain, leaf first
 * @param key the certificate's unencrypted private key
 * @param authorities the CA certificates trusted for all nodes of the deployment
 * @param clientAuthorities the CA certificates for clients, which must not be trusted for nodes;
 *     empty if clients have no certificates
 */
public record PeerFiles(
    Path certificate, Path key, Path authorities, Optional<Path> clientAuthorities) {}
