/**
 * Infrastructure common to all commands: standard streams, tables, exit codes and connection
 * options. Commands run on the main thread.
 */
@NullMarked
package io.ottla.cli.terminal;

import org.jspecify.annotations.NullMarked;
