/* Counts the machine's huge pages, and limits their use by cgroups. All sizes are in bytes. */
#pragma once

#include "node/host/cgroup.h"
#include "proto/codec/mp.h"

#define HUGE_PAGES_DIR "/sys/kernel/mm/hugepages"

/* Appends a map with a quantity for each page size, such as {"hugepages-2Mi": "1Gi"}. `dir` is HUGE_PAGES_DIR. */
void huge_pages_put(const char *dir, struct buf *out);
/* Returns the memory that all pages in such a map take. */
int64_t huge_pages_total(struct mp sizes);
/* Returns the page size of a resource such as hugepages-2Mi, or 0 for other resources. */
int64_t huge_page_size(struct str resource);
/* Returns a new string with a page size in the notation of cgroups, such as "2MB". */
char *huge_page_label(int64_t page);

/* Returns whether the machine has the hugetlb cgroup controller. */
bool huge_pages_can_limit(const struct cgroups *c);
/* Limits the pages of one size for the cgroup at `path`. It does nothing without the controller. */
int huge_pages_limit(const struct cgroups *c, const char *path, int64_t page, int64_t limit,
                     struct error *err);
