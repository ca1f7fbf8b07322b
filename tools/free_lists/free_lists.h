#pragma once
// Free lists in front of mimalloc, as the program's operator new and delete. A request frees dozens
// of small blocks, coroutine frames among them, and the next request needs the same sizes. The
// block that was freed last is handed out first, while it is still in the processor's cache;
// mimalloc would hand out another block of its page.
//
// A thread keeps lists once it has run a coroutine, and gives them back when it ends. Under a
// sanitizer there are no lists, and nothing is counted in `thread_work`.

namespace dogfs::tool {

// Gives the blocks that this thread keeps back to the allocator.
void empty_free_lists();

}  // namespace dogfs::tool
