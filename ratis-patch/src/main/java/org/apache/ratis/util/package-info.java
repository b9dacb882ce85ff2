/**
 * Replacements for three Ratis classes, and the new {@code ElectionPolicy} and {@code
 * JournalBuffers}. The rest of ratis-common is repackaged unchanged.
 */
@NullMarked
package org.apache.ratis.util;

import org.jspecify.annotations.NullMarked;
