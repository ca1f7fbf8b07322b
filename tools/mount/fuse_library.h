#pragma once
// The low-level interface of libfuse, in the version that this folder is written for.
// Include it instead of the library's header.

#define FUSE_USE_VERSION 35
#include <fuse3/fuse_lowlevel.h>
