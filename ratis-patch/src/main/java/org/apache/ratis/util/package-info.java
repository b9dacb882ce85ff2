/**
 * Replacements for three Ratis classes, and the new {@code ElectionPolicy}. The rest of
 * ratis-common is repackaged unchanged.
 */
@NullMarked
package org.apache.ratis.util;

import org.jspecify.annotations.NullMarked;
