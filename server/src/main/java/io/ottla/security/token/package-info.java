/**
 * Tokens: secrets that programs send to show who they are. The file of tokens, and its live view in
 * a server.
 */
@NullMarked
package io.ottla.security.token;

import org.jspecify.annotations.NullMarked;
