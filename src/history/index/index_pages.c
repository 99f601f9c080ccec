#include "history/index/index_pages.h"

#include "base/files.h"
#include "base/mem.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

static uint64_t page_sum(const struct index_page *p, uint64_t seed, uint64_t number)
{
    return XXH3_64bits_withSeed(p->words, sizeof p->words, seed + number);
}

int index_pages_write(const char *path, uint64_t seed, const uint64_t *words, size_t count,
                      struct error *err)
{
    size_t pages = count / PAGE_WORDS + 1;
    struct index_page *all = mem_alloc(pages * sizeof *all);
    for (size_t i = 0; i < pages; i++) {
        size_t first = i * PAGE_WORDS;
        for (size_t j = 0; j < PAGE_WORDS; j++)
            all[i].words[j] = first + j < count ? words[first + j] : UINT64_MAX;
        all[i].sum = page_sum(&all[i], seed, i);
    }
    int rc = files_replace(path, all, pages * sizeof *all, 0600, false, err);
    mem_free(all);
    return rc;
}

int index_pages_open(struct index_pages *f, const char *path, uint64_t seed, struct error *err)
{
    struct stat st;
    *f = (struct index_pages){open(path, O_RDONLY | O_CLOEXEC), seed, 0, path};
    if (f->fd < 0) return files_errno(err, "open", path);
    if (fstat(f->fd, &st) || st.st_size <= 0 || st.st_size % (off_t)sizeof(struct index_page)) {
        index_pages_close(f);
        return error_set(err, E_CORRUPT, "%s has a wrong length", path);
    }
    f->count = (uint64_t)st.st_size / sizeof(struct index_page);
    return 0;
}

int index_pages_read(const struct index_pages *f, uint64_t number, struct index_page *out,
                     struct error *err)
{
    ssize_t n = pread(f->fd, out, sizeof *out, (off_t)(number * sizeof *out));
    if (n == (ssize_t)sizeof *out && out->sum == page_sum(out, f->seed, number)) return 0;
    return error_set(err, E_CORRUPT, "page %llu of %s is damaged", (unsigned long long)number,
                     f->path);
}

void index_pages_close(struct index_pages *f)
{
    close(f->fd);
}
