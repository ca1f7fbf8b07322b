"""Real mounts of real clusters. They need root and /dev/fuse, and are skipped without.

    python3 tests/mount/mount_test.py PROGRAM [-k NAME]
"""

import unittest

import mounted  # noqa: F401

if __name__ == "__main__":
    unittest.main()
