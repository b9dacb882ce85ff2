"""The version of this package. pyproject.toml reads it from here."""

VERSION = "2.0.0"
