"""Builds a software environment into a SquashFS image."""
