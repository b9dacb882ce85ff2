/**
 * Damages to a server's files, and the checks of the server that runs on them. This package uses
 * files and plain HTTP. The attacker's thread calls it.
 */
@NullMarked
package io.ottla.torture.damage;

import org.jspecify.annotations.NullMarked;
