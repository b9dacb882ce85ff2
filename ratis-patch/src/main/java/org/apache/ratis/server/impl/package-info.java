/**
 * The replacement for one Ratis class, and the new {@code ElectionGate}. Except for the call of
 * that gate, the rest of ratis-server is repackaged unchanged.
 */
@NullMarked
package org.apache.ratis.server.impl;

import org.jspecify.annotations.NullMarked;
