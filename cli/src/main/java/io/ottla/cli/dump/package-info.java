/** The command that prints log files without a server. Only {@code io.ottla.cli} uses it. */
@NullMarked
package io.ottla.cli.dump;

import org.jspecify.annotations.NullMarked;
