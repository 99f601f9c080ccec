/* Which changes an undo takes back, and of which objects.
 *
 * They are the changes of the named users, or else of people and their programs, in the question's range. To them
 * belong the deletions that followed from theirs: of what was in a namespace, of the objects of a definition, and of
 * what had a deleted owner. One thread. */
#ifndef LOGSHIP_HISTORY_QUERY_UNDO_SELECTION_H
#define LOGSHIP_HISTORY_QUERY_UNDO_SELECTION_H

#include "history/query/question.h"
#include "history/replay/caller_finder.h"

struct undo_object {
    const struct kind *kind;
    struct str ns, name;
    uint64_t first; /* the revision of its first change that is taken back */
    bool direct;    /* else it only went with another object */
    bool written;   /* it was created or changed, not only deleted */
    bool contained; /* it went with its namespace or definition */
    bool hidden;    /* the client may not list it */
};

struct undo_selection {
    struct past_question *q;
    struct past_filter filter; /* without users */
    struct str users;          /* separated by commas; empty: people */
    struct str spared;         /* the same: users whose changes stay */
    struct caller_finder callers;
    struct undo_object **objects; /* by kind, namespace and name */
    size_t count;
    size_t remade; /* deleted pods that are not among them, since their controllers make new ones */
    size_t
        elsewhere; /* changes that only the filter's namespace leaves out, as far as they are found quickly */
    struct map by_name, followers;
    struct arena *memory;
};

int undo_select(struct undo_selection *s, struct past_question *q, struct past_log *log);
bool undo_takes_back(struct undo_selection *s, const struct txn *txn, uint64_t revision,
                     const struct event *e);
bool undo_is_by_person(struct undo_selection *s, const struct txn *txn, const struct event *e);
/* Of a namespace or a definition that was created at this revision: would its deletion take anything with it but
 * what is taken back? */
int undo_holds_more(struct undo_selection *s, const struct undo_object *o, uint64_t created,
                    bool *out);
void undo_selection_free(struct undo_selection *s);
int undo_refuse_size(struct past_question *q); /* E_TOOBIG */

#endif
