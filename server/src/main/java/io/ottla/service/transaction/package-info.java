/**
 * Transactions at the leaders: deciding them for both protocols, keeping their promises, and ending
 * those that are overdue.
 */
@NullMarked
package io.ottla.service.transaction;

import org.jspecify.annotations.NullMarked;
