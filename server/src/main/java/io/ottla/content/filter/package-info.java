/** Compiles filters, evaluates them, and indexes them by the equalities that they require. */
@NullMarked
package io.ottla.content.filter;

import org.jspecify.annotations.NullMarked;
