package io.ottla.security.tls;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The files of a server's TLS identity, all in PEM. Immutable.
 *
 * @param certificate the server's certificate, followed by those that vouch for it
 * @param key the private key of the certificate, without a password
 * @param clientAuthorities the certificates that vouch for clients; empty if clients need none
 */
public record TlsFiles(Path certificate, Path key, Optional<Path> clientAuthorities) {}
