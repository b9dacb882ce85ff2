/** Replacements for two Ratis classes. The rest of ratis-server is repackaged unchanged. */
@NullMarked
package org.apache.ratis.server.impl;

import org.jspecify.annotations.NullMarked;
