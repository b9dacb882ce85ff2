/**
 * Transactions at the leaders: deciding them for both protocols, keeping their promises, and ending
 * those that are overdue.
 */
@NullMarked
package io.ottla.broker.transact;

import org.jspecify.annotations.NullMarked;
