/** Replacements for three Ratis classes. The rest of ratis-common is repackaged unchanged. */
@NullMarked
package org.apache.ratis.util;

import org.jspecify.annotations.NullMarked;
