/* The index, term and hash chain value of one entry. Each segment stores this at key 0 for the entry before its first
 * record (log/record.h). */
#pragma once

#include "base/digest.h"

#include <stdint.h>

struct record_base {
    uint32_t crc;
    uint32_t format;
    uint64_t index, term;
    struct digest chain;
};
