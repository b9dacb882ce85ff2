/**
 * The replacement for one class of Kafka's client library, which only that library's generated
 * message classes use. The server's jar must therefore precede the library on the class path.
 */
@NullMarked
package org.apache.kafka.common.utils.internals;

import org.jspecify.annotations.NullMarked;
