/** The classes of Ratis that this module replaces. All others come from Ratis as they are. */
@NullMarked
package org.apache.ratis.util;

import org.jspecify.annotations.NullMarked;
