/* Parses the TYPE and NAME arguments with which users select objects. It does no I/O. */
#include "base/mem.h"
#include "client/past/past_cli.h"

int past_target_parse(char *const *words, int count, struct past_target *out, struct error *err)
{
    const char *slash = count ? strchr(words[0], '/') : NULL;
    if (count > 2 || (slash && count > 1))
        return error_set(err, E_INVALID, "specify one object, as TYPE/NAME or TYPE NAME");
    if (slash && (slash == words[0] || !slash[1] || strchr(slash + 1, '/')))
        return error_set(err, E_INVALID, "'%s' does not have the form TYPE/NAME", words[0]);
    for (int i = 0; i < count; i++) /* An empty argument may be an unset shell variable. */
        if (!*words[i]) return error_set(err, E_INVALID, "a TYPE or NAME is empty");
    *out = (struct past_target){0};
    if (slash) {
        out->type = mem_strndup(words[0], (size_t)(slash - words[0]));
        out->name = mem_strdup(slash + 1);
        return 0;
    }
    if (count) out->type = mem_strdup(words[0]);
    if (count > 1) out->name = mem_strdup(words[1]);
    return 0;
}

void past_target_free(struct past_target *t)
{
    mem_free(t->type);
    mem_free(t->name);
    mem_free(t->key);
}
