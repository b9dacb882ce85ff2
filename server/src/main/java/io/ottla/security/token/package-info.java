/**
 * API tokens, the secrets with which clients authenticate: the token file, and its in-memory view
 * in a running server.
 */
@NullMarked
package io.ottla.security.token;

import org.jspecify.annotations.NullMarked;
