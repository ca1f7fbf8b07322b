// For LD_PRELOAD: the monotonic clock is ahead by a minute for each byte of the file MINUTES.
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec* now) {
  const int result = (int)syscall(SYS_clock_gettime, clock, now);
  struct stat file;
  if (clock == CLOCK_MONOTONIC && stat(MINUTES, &file) == 0) now->tv_sec += 60 * file.st_size;
  return result;
}
