#include "base/mem.h"

#include "base/mem_ahead.h"
#include "base/work.h"

#include <malloc.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static void *mem_require(void *memory)
{
    work_add(WORK_LOOKUP);
    if (!memory) {
        fputs("logship: out of memory\n", stderr);
        abort();
    }
    return memory;
}

void *mem_alloc(size_t size)
{
    return mem_require(malloc(size ? size : 1));
}

void *mem_zalloc(size_t size)
{
    return mem_require(calloc(1, size ? size : 1));
}

void *mem_resize(void *old, size_t size)
{
    return mem_require(realloc(old, size ? size : 1));
}

void *mem_copy(const void *from, size_t size)
{
    void *copy = mem_alloc(size);
    if (size) memcpy(copy, from, size);
    return copy;
}

char *mem_strdup(const char *text)
{
    return mem_require(strdup(text));
}

char *mem_strndup(const char *text, size_t n)
{
    char *copy = mem_alloc(n + 1);
    if (n) memcpy(copy, text, n);
    copy[n] = '\0';
    return copy;
}

char *mem_printf(const char *format, ...)
{
    char *text = NULL;
    va_list args;
    va_start(args, format);
    int n = vasprintf(&text, format, args);
    va_end(args);
    return mem_require(n < 0 ? NULL : text);
}

enum { LARGE_PAGE = 2 << 20 };

/* The address range of the part of the heap that uses huge pages. */
static uintptr_t much, much_end;

/* Grows malloc's heap in one step, by allocating a large block and freeing it again. The mallopt settings keep the
 * freed block in the heap. */
void mem_use_huge_pages(void)
{
    enum { LARGEST = 1 << 30 };
    size_t half = (size_t)sysconf(_SC_PHYS_PAGES) * (size_t)sysconf(_SC_PAGESIZE) / 2;
    size_t size = half < LARGEST ? half : LARGEST;
    mallopt(M_MMAP_THRESHOLD, INT32_MAX);
    mallopt(M_TRIM_THRESHOLD, INT32_MAX);
    char *heap = malloc(size);
    if (!heap) return;
    uintptr_t first = ((uintptr_t)heap + LARGE_PAGE - 1) / LARGE_PAGE * LARGE_PAGE;
    madvise(heap + (first - (uintptr_t)heap), size - LARGE_PAGE, MADV_HUGEPAGE);
    much = first;
    much_end = first + size - LARGE_PAGE;
    free(heap);
}

bool mem_has_huge_pages(void)
{
    return much != 0;
}

uintptr_t mem_next_address(void)
{
    /* A smaller request might be served from a free list instead of the top of the heap. */
    enum { SEVERAL = 2000 };
    void *volatile piece = malloc(SEVERAL);
    uintptr_t at = (uintptr_t)piece;
    free(piece);
    return at; // NOLINT(clang-analyzer-unix.Malloc): only the address is used
}

bool mem_prefault_page(uintptr_t next, uintptr_t *taken)
{
#ifdef MADV_POPULATE_WRITE
    enum { AHEAD = 4 * LARGE_PAGE };
    if (next < much || next >= much_end) return false;
    if (*taken <= next) *taken = next / LARGE_PAGE * LARGE_PAGE + LARGE_PAGE;
    if (*taken - next > AHEAD || *taken + LARGE_PAGE > much_end) return false;
    void *page = (void *)*taken; // NOLINT(*-int-to-ptr)
    *taken += LARGE_PAGE;
    return madvise(page, LARGE_PAGE, MADV_POPULATE_WRITE) == 0;
#else
    (void)next, (void)taken;
    return false;
#endif
}
