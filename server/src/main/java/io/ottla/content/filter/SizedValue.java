package io.ottla.content.filter;

import dev.cel.common.values.NullValue;

/**
 * A CEL value with its size, from which the cost of an evaluation is estimated. Immutable.
 *
 * @param elements the number of scalars, lists and maps in the value
 * @param chars the total length of its strings and field names, weighted by their depth
 */
record SizedValue(Object value, int elements, long chars) {
  static final SizedValue NULL = new SizedValue(NullValue.NULL_VALUE, 1, 0);
}
