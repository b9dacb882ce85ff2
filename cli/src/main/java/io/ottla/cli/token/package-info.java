/**
 * The commands that issue certificates and manage access tokens, either on a running server or
 * directly in a token file.
 */
@NullMarked
package io.ottla.cli.token;

import org.jspecify.annotations.NullMarked;
