#pragma once
// Precompiled for every library that can see the seam, never included: Asio's coroutines and the
// seam's most used headers, beside what base has.

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include "core/base/precompiled.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/network.h"
#include "core/env/nursery.h"
