// Preloaded under QEMU's emulation of user space, which refuses seccomp, this lets that call succeed without effect.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <sys/syscall.h>

static long (*real_syscall)(long, ...);

// On arm64, variadic arguments are passed in the same registers as these.
long syscall(long number, long a, long b, long c, long d, long e, long f) {
    if (number == SYS_seccomp) return 0;
    if (!real_syscall) real_syscall = dlsym(RTLD_NEXT, "syscall");
    return real_syscall(number, a, b, c, d, e, f);
}
