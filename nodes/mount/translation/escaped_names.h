#pragma once
// Turns the names of a kernel, which are any bytes, into the names of the cluster, which are UTF-8,
// and back. The mapping is one to one. Pure.
//
//   caf\xe9.txt   %dogfs%caf%E9.txt   each byte outside UTF-8, and each "%", as in a URL
//                 %dogfs64%Y2Fm...    base64 with "_" for "/", if the first form is too long
//
// A name in UTF-8 stays as it is, unless it is exactly the escaped form of another name.

#include <string>
#include <string_view>

namespace dogfs::mount {

// Escapes a kernel's file name into UTF-8. The result may exceed the limit on a name's length.
std::string stored_name(std::string_view local);
std::string local_name(std::string_view stored);

}  // namespace dogfs::mount
