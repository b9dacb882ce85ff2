package io.ottla.client;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/**
 * Marks a type that changes incompatibly only in a major release. Its members are stable too,
 * unless they have another mark.
 */
@Documented
@Stable
@Target({ElementType.TYPE, ElementType.CONSTRUCTOR, ElementType.METHOD, ElementType.FIELD})
public @interface Stable {}
