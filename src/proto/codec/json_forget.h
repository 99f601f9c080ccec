#pragma once

/* Frees this thread's JSON parser. Its buffers still hold parts of the texts that it has parsed, which must leave
 * memory after an erasure (base/wipe.h). */
void json_forget(void);
