#pragma once
// DogFS for C++ programs with coroutines: the client, what it reads from and writes to, and
// run_with_client(), which runs a program's task beside it. Programs without coroutines use
// blocking_client.h.

#if defined(__GNUC__) && !defined(__clang__) && __GNUC__ < 13
#error "GCC 12 miscompiles coroutines: use clang 19, GCC 13, or <dogfs/blocking_client.h>"
#endif

#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "nodes/client/encryption/plain_moves.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/open_file.h"
#include "tools/client/client_program.h"

namespace dogfs {

using nodes::Appender;
using nodes::AppendOptions;
using nodes::ByteSink;
using nodes::ByteSource;
using nodes::check_plain_move;
using nodes::Client;
using nodes::ClientOptions;
using nodes::GetOptions;
using nodes::GetResult;
using nodes::MemorySink;
using nodes::MemorySource;
using nodes::OpenFile;
using nodes::OpenOptions;
using nodes::PutOptions;
using nodes::PutResult;

}  // namespace dogfs
