// Preloaded into a node, this makes its disk slow and its wall clock wrong. hardware.mjs sets both while it runs.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// The content of the file that HARDWARE_FAULTS names.
struct faults {
  int32_t sync_ms_min;
  int32_t sync_ms_max;
  int32_t clock_ahead_s;
};

static const struct faults NONE;
static const volatile struct faults *faults = &NONE;
static int (*true_clock)(clockid_t, struct timespec *);

__attribute__((constructor)) static void map_faults(void) {
  true_clock = dlsym(RTLD_NEXT, "clock_gettime");

  const char *path = getenv("HARDWARE_FAULTS");
  int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  // A confined child of the node may not read the file, and needs no faults.
  if (file < 0) return;

  void *mapped = mmap(NULL, sizeof NONE, PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) abort();
  faults = mapped;
  close(file);
}

static int sync_slowly(long call, int file) {
  int32_t ms = faults->sync_ms_min;
  int32_t spread = faults->sync_ms_max - ms;
  if (spread > 0) ms += random() % spread;
  if (ms > 0) usleep(ms * 1000);
  return syscall(call, file);
}

int fsync(int file) { return sync_slowly(SYS_fsync, file); }

int fdatasync(int file) { return sync_slowly(SYS_fdatasync, file); }

int clock_gettime(clockid_t clock, struct timespec *now) {
  // The allocator asks for the time before the constructor has run.
  int result = true_clock ? true_clock(clock, now) : syscall(SYS_clock_gettime, clock, now);
  int is_wall_clock = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  if (result == 0 && is_wall_clock) now->tv_sec += faults->clock_ahead_s;
  return result;
}
