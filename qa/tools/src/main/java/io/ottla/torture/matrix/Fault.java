package io.ottla.torture.matrix;

/** A column of the matrix. */
sealed interface Fault permits NodeFault, BucketFault {
  /** Returns the name of the enum constant. */
  String name();
}
