#include <iostream>

#include <dogfs/blocking_client.h>

int main(int count, char** arguments) {
  if (count != 2) return 2;
  try {
    dogfs::BlockingClient files(arguments[1]);  // HOST:PORT of any metadata server
    files.make_directory("/notes");
    files.put("/notes/today", "it rains\n");
    files.append("/notes/log", "a note was written\n");
    const auto file = files.open("/notes/today");  // for many reads, at any offsets
    std::cout << file.read(0, 3) << file.read(3, file.size());
    for (const auto& entry : files.list("/notes")) std::cout << entry.name << '\n';
  } catch (const dogfs::Failure& failure) {
    std::cerr << failure.what() << '\n';
    return 1;
  }
}
