package io.ottla.security.tls;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The PEM files of a server's TLS configuration. Immutable.
 *
 * @param certificate the server's certificate chain, leaf first
 * @param key the unencrypted private key
 * @param clientAuthorities the CA certificates for verifying clients; empty if client certificates
 *     are not used
 * @param nodeAuthorities the CA certificates for nodes, which must not cover clients; empty without
 *     TLS between nodes
 */
public record TlsFiles(
    Path certificate, Path key, Optional<Path> clientAuthorities, Optional<Path> nodeAuthorities) {}
