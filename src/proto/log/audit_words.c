#include "proto/log/audit_words.h"

#include "base/mem.h"

static const struct {
    const char *word;
    unsigned policy;
} audit_words[] = {
    {.word = "none", .policy = 0},
    {.word = "tokens", .policy = AUDIT_TOKENS},
    {.word = "node-tokens", .policy = AUDIT_NODE_TOKENS},
    {.word = "refused-writes", .policy = AUDIT_REFUSED_WRITES},
    {.word = "refused-reads", .policy = AUDIT_REFUSED_READS},
    {.word = "past", .policy = AUDIT_PAST},
    {.word = "shells", .policy = AUDIT_SHELLS},
    {.word = "port-forwards", .policy = AUDIT_PORT_FORWARDS},
    {.word = "secret-reads", .policy = AUDIT_SECRET_READS},
    {.word = "all", .policy = AUDIT_ALL},
};
enum { AUDIT_WORDS = COUNT_OF(audit_words) };

bool audit_words_parse(const char *text, unsigned *out)
{
    struct str rest = str_of(text), word;
    *out = 0;
    while (str_split(&rest, ',', &word)) {
        size_t i = 0;
        while (i < AUDIT_WORDS && !str_is(word, audit_words[i].word)) i++;
        if (i == AUDIT_WORDS) return false;
        *out |= audit_words[i].policy;
    }
    return true;
}

void audit_words_put(unsigned words, struct buf *out)
{
    const char *joint = "";
    for (size_t i = 0; i < AUDIT_WORDS; i++) {
        if (audit_words[i].policy == AUDIT_ALL || !(words & audit_words[i].policy)) continue;
        buf_printf(out, "%s%s", joint, audit_words[i].word);
        joint = ",";
    }
}

unsigned audit_word_of(enum access_type type)
{
    static const unsigned words[] = {[ACCESS_SHELL] = AUDIT_SHELLS,
                                     [ACCESS_PORT_FORWARD] = AUDIT_PORT_FORWARDS,
                                     [ACCESS_SECRET_READ] = AUDIT_SECRET_READS,
                                     [ACCESS_TOKEN] = AUDIT_TOKENS};
    return words[type];
}
