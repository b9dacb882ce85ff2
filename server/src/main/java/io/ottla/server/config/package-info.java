/**
 * Server configuration: the definitions of all settings, and their parsing from the configuration
 * file, environment variables and command-line flags.
 */
@NullMarked
package io.ottla.server.config;

import org.jspecify.annotations.NullMarked;
