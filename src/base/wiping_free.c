/* The free() and realloc() of the logship binary. In a master, they overwrite the memory that is released
 * (base/wipe.h).
 *
 * They replace the C library's functions because OpenSSL, nghttp2, LMDB, simdjson and libraft all copy objects, and not
 * all of them accept a custom allocator. glibc's M_PERTURB option is not enough, because it leaves small blocks
 * unchanged. Sanitizers provide their own free(), so sanitizer builds do without these functions. */
#include "base/wipe.h"

#include <dlfcn.h>
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* The pages of a block of at least this size are discarded instead of overwritten. Most of them may never have been
 * used, and writing to them would make them resident. */
enum { LARGE_BLOCK = 4 << 20 };

static void (*next_free)(void *);
static void *(*next_realloc)(void *, size_t);

/* Looks up the underlying free() and realloc(). It runs before main(), and thus before any thread starts. It is also
 * called on demand, because libraries may free memory even earlier. `looking` prevents recursion, since dlsym itself
 * may call free(). */
__attribute__((constructor)) static void find_allocator(void)
{
    static bool looking;
    if (looking) return;
    looking = true;
    next_realloc = (void *(*)(void *, size_t))dlsym(RTLD_NEXT, "realloc");
    next_free = (void (*)(void *))dlsym(RTLD_NEXT, "free");
}

static void wipe_block(char *p, size_t n)
{
    if (n >= LARGE_BLOCK) {
        size_t page = (size_t)sysconf(_SC_PAGESIZE);
        size_t head = page - (uintptr_t)p % page, pages = (n - head) / page * page;
        if (madvise(p + head, pages, MADV_DONTNEED) == 0) {
            explicit_bzero(p, head);
            p += head + pages;
            n -= head + pages;
        }
    }
    explicit_bzero(p, n);
}

void free(void *p) // NOLINT(readability-inconsistent-declaration-parameter-name)
{
    if (!p) return;
    if (!next_free) find_allocator();
    if (wipe_when_freed && !wipe_paused) wipe_block(p, malloc_usable_size(p));
    if (next_free) next_free(p);
}

void *realloc(void *p, size_t n) // NOLINT(readability-inconsistent-declaration-parameter-name)
{
    if (!next_realloc) find_allocator();
    if (!wipe_when_freed || !p) return next_realloc(p, n);
    size_t had = malloc_usable_size(p);
    if (n <= had) {
        wipe_block((char *)p + n, had - n);
        return next_realloc(p, n);
    }
    void *moved = next_realloc(NULL, n);
    if (!moved) return NULL;
    memcpy(moved, p, had);
    free(p);
    return moved;
}
