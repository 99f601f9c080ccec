/* The hash function for in-memory tables. It is seeded randomly when the process starts, so that clients cannot
 * deliberately choose names that collide. */
#pragma once

#include <stddef.h>
#include <stdint.h>

uint64_t hash_bytes(const void *bytes, size_t n);
