/* Reads from a pod's spec which huge pages it may use. All sizes are in bytes. This code does no I/O. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"

/* Returns the limit of the whole pod for pages of this size, including its overhead. It is 0 if none is given. */
int64_t pod_huge_pages(struct mp spec, int64_t page);
/* Finds the page size of an emptyDir with the medium HugePages or HugePages-SIZE. */
MUST_CHECK int pod_huge_page_size(struct mp spec, struct str medium, int64_t *page,
                                  struct error *err);
