/* Lets another thread fault in heap pages before malloc hands them out, after mem_use_huge_pages has been called. On a
 * virtual machine, faulting in memory can take longer than all the work that is done on it. */
#pragma once

#include <stdint.h>

/* Returns whether mem_use_huge_pages has taken effect. Only then does it pay to allocate a large buffer before it is
 * needed. Otherwise it is costly, because masters and sanitizers write to all of a block when it is freed. */
bool mem_has_huge_pages(void);
/* Returns approximately the address at which malloc will allocate next. The allocating thread must call it. */
uintptr_t mem_next_address(void);
/* Faults in one huge page after the address `next`. Returns false if enough pages are ready or none can be faulted in.
 * *taken tracks the end of the last such page, and must initially be 0. */
bool mem_prefault_page(uintptr_t next, uintptr_t *taken);
