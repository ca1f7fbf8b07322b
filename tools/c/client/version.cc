#include "tools/c/client/dogfs/c.h"

const char* dogfs_version() { return DOGFS_VERSION; }
