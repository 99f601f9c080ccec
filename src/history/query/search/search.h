/* "Where does this value stand, and where did it?": reads all versions of all objects, oldest first, page by page.
 *
 * No index knows values, since it would be one more copy of them. A page takes a second at most, so that other
 * questions get their turn. What the client may not read is not searched at all: even the number of finds would tell a
 * password. */
#ifndef LOGSHIP_HISTORY_QUERY_SEARCH_SEARCH_H
#define LOGSHIP_HISTORY_QUERY_SEARCH_SEARCH_H

#include "history/query/question.h"

/* The text comes in this header, in base64, since logs keep the query of a request. */
#define SEARCH_HEADER "Search-Text"

int past_search(struct past_question *q, struct past_log *log);

#endif
