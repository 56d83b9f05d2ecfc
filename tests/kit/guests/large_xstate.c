/*
 * Lets user-mode Linux 6.1 run on processors with AMX. It saves and restores the vector registers of its processes in a
 * buffer of a fixed size, and the host refuses to restore from one that is smaller than its own (EFAULT). This library
 * pads the buffer. No guest uses the registers that are cut off, because a process must first ask the host for them.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <stdint.h>
#include <string.h>
#include <sys/types.h>
#include <sys/uio.h>

enum { GETREGSET = 0x4204, SETREGSET = 0x4205 };
/* The offset of the bitmap of the parts that the buffer contains, and the two parts of AMX. */
enum { XSTATE_BV = 512, TILES = 3 << 17 };

static long (*real)(int, pid_t, void *, void *);
/* The guest kernel has small stacks, and calls this from one thread. */
static char padded[32768];
static size_t host_size;

[[gnu::constructor]] static void find() { real = dlsym(RTLD_NEXT, "ptrace"); }

long ptrace(int request, pid_t pid, void *address, void *data) {
  if (request != SETREGSET || (uintptr_t)address != NT_X86_XSTATE) return real(request, pid, address, data);
  struct iovec *given = data, whole = {padded, sizeof padded};
  if (host_size == 0 && real(GETREGSET, pid, address, &whole) == 0) host_size = whole.iov_len;
  if (given->iov_len >= host_size) return real(request, pid, address, data);
  memcpy(padded, given->iov_base, given->iov_len);
  *(uint64_t *)(padded + XSTATE_BV) &= ~(uint64_t)TILES;
  whole.iov_len = host_size;
  return real(request, pid, address, &whole);
}
