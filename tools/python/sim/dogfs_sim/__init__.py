"""Holds the library of the simulator, which dogfs.sim loads from this directory."""
