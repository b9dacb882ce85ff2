/**
 * The {@code backup}, {@code backup verify} and {@code restore} commands. Every backup is verified
 * while it is saved.
 */
@NullMarked
package io.ottla.cli.backup;

import org.jspecify.annotations.NullMarked;
