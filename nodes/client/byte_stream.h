#pragma once
// ByteSource and ByteSink, under the path that programs include.

#include "nodes/client/api/byte_stream.h"
