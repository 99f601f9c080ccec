/* The search query finds where a value occurs now and where it occurred earlier. It covers all versions of all
 * objects, oldest first, one page at a time, and skips those in which the index (index/texts.h) rules the text out.
 *
 * A page takes at most one second, so that other queries can run. Objects that the client may not read are not searched
 * at all, not even in the index, because the number of matches or the time taken could reveal a password. */
#pragma once

#include "history/query/question.h"

/* The header that carries the search text, in base64. It is not a query parameter, because those end up in logs. */
#define SEARCH_HEADER "Search-Text"

int past_search(struct past_question *q, struct past_log *log);
