/* Reads how many huge pages the machine has set aside. The function blocks. */
#pragma once

#include "base/buf.h"

#define HUGE_PAGES_DIR "/sys/kernel/mm/hugepages"

/* Appends a map with a quantity for each page size, such as {"hugepages-2Mi": "1Gi"}. `dir` is HUGE_PAGES_DIR. */
void huge_pages_put(const char *dir, struct buf *out);
