/**
 * Answers of use cases: a value or a {@link io.ottla.broker.answer.Refusal} with a code. Every
 * other package may use this one; it depends on none of them.
 */
@NullMarked
package io.ottla.broker.answer;

import org.jspecify.annotations.NullMarked;
