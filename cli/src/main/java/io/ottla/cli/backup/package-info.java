/**
 * The {@code backup} and {@code restore} commands. {@code backup verify} and {@code backup copy}
 * access the bucket directly; the others call a server.
 */
@NullMarked
package io.ottla.cli.backup;

import org.jspecify.annotations.NullMarked;
