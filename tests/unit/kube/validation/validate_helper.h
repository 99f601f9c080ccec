/* Validates documents and compares their causes. */
#pragma once

#include "kube/defaults/defaults.h"
#include "kube/validation/validate.h"
#include "proto/document_helper.h"
#include "proto/schema/schema_prune.h"

/* Prunes, applies defaults and validates, as for a request to the object or to its subresource
 * `sub`. */
static inline struct causes validated_part(const char *kind, const char *sub, const char *in,
                                           const char *old_in)
{
    const struct kind *k = kind_by_key(str_of(kind));
    assert_non_null(k);
    struct buf docs[2] = {0};
    const char *texts[2] = {in, old_in};
    for (int i = 0; i < 2 && texts[i]; i++) {
        struct buf doc buf_auto = doc_of(texts[i]), pruned buf_auto = BUF_INIT;
        struct error err;
        if (schema_prune(k->versions[0].type, doc_mp(&doc), &pruned, NULL, &err))
            fail_msg("%s", err.text);
        defaults_apply(k, doc_mp(&pruned), &docs[i]);
    }
    struct causes causes = {0};
    validate_document(k, doc_mp(&docs[0]), doc_mp(&docs[1]), sub, &causes);
    buf_free(&docs[0]);
    buf_free(&docs[1]);
    return causes;
}

static inline struct causes validated(const char *kind, const char *in, const char *old_in)
{
    return validated_part(kind, NULL, in, old_in);
}

static inline void assert_causes(const char *kind, const char *in, const char *old,
                                 const char *want)
{
    struct causes causes = validated(kind, in, old);
    struct buf text buf_auto = BUF_INIT;
    causes_print(&causes, &text);
    causes_free(&causes);
    if (strcmp(text.data, want) != 0) fail_msg("\n%s\ngot:\n%s\nwant:\n%s", in, text.data, want);
}

/* One of the causes begins with `want`: "field|reason|message..."; "": there are no causes. */
static inline void assert_cause(const char *kind, const char *in, const char *old, const char *want)
{
    struct causes causes = validated(kind, in, old);
    struct buf text buf_auto = BUF_INIT;
    causes_print(&causes, &text);
    causes_free(&causes);
    if (*want ? !strstr(text.data, want) : text.len)
        fail_msg("\n%s\ngot:\n%s\nwant:\n%s", in, text.data, want);
}

#define META "{'metadata':{'name':'x'}," /* needs a closing brace */
#define GOOD "'containers':[{'name':'c','image':'i'}]"
