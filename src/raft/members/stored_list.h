/* Reads the member list with which a master starts (roster.h). */
#pragma once

#include "raft/wire/member_list.h"
#include "store/store.h"

/* Reads the stored list. If its file was lost, this takes the last committed list from the log instead, provided that
 * it names master `id`, and sets *is_rebuilt. Returns E_NOTFOUND if there is no list. It writes nothing. */
MUST_CHECK int stored_list_load(struct store *s, uint64_t id, struct member_list *out,
                                bool *is_rebuilt, struct error *err);
