// QEMU's emulation of user space refuses seccomp and Landlock. Preloaded, this lets their calls succeed without effect.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <sys/syscall.h>

enum { LANDLOCK_VERSION = 6 };

static long (*real_syscall)(long, ...);

// On arm64, variadic arguments are passed in the same registers as these.
long syscall(long number, long a, long b, long c, long d, long e, long f) {
    switch (number) {
    case SYS_landlock_create_ruleset:
        return (int)c == LANDLOCK_CREATE_RULESET_VERSION ? LANDLOCK_VERSION : open("/dev/null", O_RDONLY | O_CLOEXEC);
    case SYS_landlock_add_rule:
    case SYS_landlock_restrict_self:
    case SYS_seccomp:
        return 0;
    }

    if (!real_syscall) real_syscall = dlsym(RTLD_NEXT, "syscall");
    return real_syscall(number, a, b, c, d, e, f);
}
