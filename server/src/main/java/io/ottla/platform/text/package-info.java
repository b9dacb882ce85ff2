/** Conventions of text that other programs write or read. Any thread may call this package. */
@NullMarked
package io.ottla.platform.text;

import org.jspecify.annotations.NullMarked;
