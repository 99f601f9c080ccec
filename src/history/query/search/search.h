/* The search query finds where a value occurs now and where it occurred earlier. It reads all versions of all objects,
 * oldest first, one page at a time.
 *
 * Values are not indexed, because an index would be one more copy of them. A page takes at most one second, so that
 * other queries can run. Objects that the client may not read are not searched at all, because even the number of
 * matches could reveal a password. */
#pragma once

#include "history/query/question.h"

/* The header that carries the search text, in base64. It is not a query parameter, because those end up in logs. */
#define SEARCH_HEADER "Search-Text"

int past_search(struct past_question *q, struct past_log *log);
