/** A replacement for one Ratis class. The rest of ratis-server is repackaged unchanged. */
@NullMarked
package org.apache.ratis.server.impl;

import org.jspecify.annotations.NullMarked;
