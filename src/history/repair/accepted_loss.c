#include "history/repair/accepted_loss.h"

#include "actors/system/guarded_objects.h"
#include "base/mem.h"

#include <inttypes.h>
#include <stdio.h>

static const char *const prefixes[] = {[LOSS_OF_ENTRIES] = "lost-entries-",
                                       [LOSS_OF_END] = "lost-end-",
                                       [LOSS_OF_HISTORY] = "lost-history-"};

struct loss_id loss_id_of(enum loss_kind kind, struct log_range entries)
{
    struct loss_id id;
    snprintf(id.text, sizeof id.text, "%s%" PRIu64 "-%" PRIu64, prefixes[kind], entries.first,
             entries.last);
    return id;
}

static bool loss_id_parse(struct str word, struct loss_id *out)
{
    for (enum loss_kind kind = 0; kind < COUNT_OF(prefixes); kind++) {
        struct log_range entries;
        const size_t n = strlen(prefixes[kind]);
        if (!str_starts(word, prefixes[kind])) continue;
        struct str last = {word.p + n, word.n - n}, first;
        if (!str_split(&last, '-', &first) || !str_to_u64(first, &entries.first) ||
            !str_to_u64(last, &entries.last))
            return false;
        *out = loss_id_of(kind, entries);
        return true;
    }
    return false;
}

/* An ID stands between spaces or quotes. */
bool loss_id_next(struct str *rest, struct loss_id *out)
{
    while (rest->n) {
        size_t n = 0;
        while (n < rest->n && !strchr(" '\n", rest->p[n])) n++;
        const struct str word = {rest->p, n};
        n += n < rest->n;
        *rest = (struct str){rest->p + n, rest->n - n};
        if (loss_id_parse(word, out)) return true;
    }
    return false;
}

bool loss_is_accepted(struct world *w, struct loss_id id)
{
    mem_auto char *name = mem_printf(ACCEPTED_LOSS_PREFIX "%s", id.text);
    return guarded_secret_find(w, name) != NULL;
}
