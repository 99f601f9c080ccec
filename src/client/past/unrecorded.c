#include "client/past/unrecorded.h"

#include "base/mem.h"
#include "base/printable.h"
#include "proto/log/audit_words.h"

#include <inttypes.h>
#include <stdio.h>

/* The --audit words are parsed one by one, because a newer master may have some that this program does not know. */
static unsigned words_of(struct mp master)
{
    unsigned all = 0, one;
    for (struct str rest = mp_str(mp_get(master, "audit")), word; str_split(&rest, ',', &word);) {
        mem_auto char *text = mem_strndup(word.p, word.n);
        if (audit_words_parse(text, &one)) all |= one;
    }
    return all;
}

void past_cli_warn_unrecorded(struct past_cli *p, unsigned words)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf names = BUF_INIT, lacking = BUF_INIT;
    unsigned lacked = 0;
    /* The --audit of a recorder says nothing about the recorded cluster. */
    if (session_lacks_history(p->session)) return;
    bool known = !session_fetch(p->session, SESSION_CALL(.path = "/logship/status"), &answer, NULL);
    struct mp masters = known ? mp_get(mp_read_buf(&answer.packed), "masters") : (struct mp){0};
    mp_each(it, masters) {
        unsigned lacks = words & ~words_of(it.value);
        /* A master without a version has never reported its status. */
        if (!lacks || !mp_str(mp_get(it.value, "build")).n) continue;
        lacked |= lacks;
        if (names.len) buf_puts(&names, ", ");
        printable_put(mp_str(mp_get(it.value, "name")), &names);
    }
    audit_words_put(known ? lacked : words, &lacking);
    if (!known)
        fprintf(stderr, "Only masters with --audit %s record this.\n", lacking.data);
    else if (lacked)
        fprintf(stderr,
                "The result may be incomplete: --audit of %s lacks %s. Each master records only "
                "the requests that it serves, and older versions cannot record this activity.\n",
                names.data, lacking.data);
}

void past_cli_warn_hidden(struct mp answer, const char *count, const char *things)
{
    int64_t hidden = mp_i64(mp_get(answer, count), 0);
    if (hidden) fprintf(stderr, "%s that you may not read: %" PRId64 ".\n", things, hidden);
}
