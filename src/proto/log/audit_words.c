#include "proto/log/audit_words.h"

#include "base/mem.h"

static const struct {
    const char *word;
    unsigned policy;
} audit_words[] = {
    {"none", 0},
    {"tokens", AUDIT_TOKENS},
    {"node-tokens", AUDIT_NODE_TOKENS},
    {"refused-writes", AUDIT_REFUSED_WRITES},
    {"refused-reads", AUDIT_REFUSED_READS},
    {"past", AUDIT_PAST},
    {"shells", AUDIT_SHELLS},
    {"port-forwards", AUDIT_PORT_FORWARDS},
    {"secret-reads", AUDIT_SECRET_READS},
    {"all", AUDIT_ALL},
};
enum { AUDIT_WORDS = COUNT_OF(audit_words) };

bool audit_words_parse(const char *text, unsigned *out)
{
    struct str rest = str_of(text), word;
    *out = text ? 0 : AUDIT_DEFAULT;
    while (text && str_split(&rest, ',', &word)) {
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
