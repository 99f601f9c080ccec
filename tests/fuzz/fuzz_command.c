/* Input: a command or a result as sent between masters. It is refused, or it stays the same when
 * it is encoded and decoded again. */
#include "actors/objects/command/command.h"

#include "actors/objects/command/command_delta.h"
#include "base/buf.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

#include <assert.h>

static void fuzz_command(struct str bytes)
{
    struct buf first buf_auto = BUF_INIT, second buf_auto = BUF_INIT;
    struct command *c, *again;
    struct error err;
    if (command_decode(bytes, &c, &err)) return;
    command_encode(c, &first);
    int rc = command_decode((struct str){first.data, first.len}, &again, &err);
    assert(rc == 0);
    command_encode(again, &second);
    assert(str_eq((struct str){first.data, first.len}, (struct str){second.data, second.len}));
    command_free(c);
    command_free(again);
}

static void fuzz_result(struct str bytes)
{
    struct buf text buf_auto = BUF_INIT;
    struct result r = {0}, again = {0};
    struct error err;
    if (result_decode(bytes, &r, &err)) return;
    result_encode(&r, &text);
    int rc = result_decode((struct str){text.data, text.len}, &again, &err);
    assert(rc == 0 && again.http == r.http && again.revision == r.revision);
    assert(doc_equal(again.notes, r.notes));
    doc_unref(again.notes);
    doc_unref(r.notes);
}

static const struct object *find_base(void *base, const struct kind *kind, istr ns, struct str name)
{
    (void)kind;
    (void)ns;
    (void)name;
    return base;
}

/* The input is read as a delta, and is also the end of a command that must survive as one. */
static void fuzz_delta(struct str bytes)
{
    static const char padding[20000];
    buf_auto struct buf whole = BUF_INIT, delta = BUF_INIT, again = BUF_INIT;
    struct object *base =
        object_new(ident_new(kind_configmap, istr_of("n"), STR("a")),
                   RECORD_DOC(FIELD_BYTES("data", padding, sizeof padding)), NULL);
    object_seal(base);
    if (command_delta_apply(bytes, find_base, base, &again)) fuzz_command(buf_str(&again));
    buf_clear(&again);
    doc_put(base->body, &whole);
    buf_append(&whole, bytes.p, bytes.n);
    if (command_delta_make(base, buf_str(&whole), &delta)) {
        bool fits = command_delta_apply(buf_str(&delta), find_base, base, &again);
        assert(fits && str_eq(buf_str(&again), buf_str(&whole)));
        base->revision++;
        object_seal(base);
        fits = command_delta_apply(buf_str(&delta), find_base, base, &again);
        assert(!fits);
    }
    object_unref(base);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    fuzz_command((struct str){(const char *)data, n});
    fuzz_result((struct str){(const char *)data, n});
    fuzz_delta((struct str){(const char *)data, n});
    return 0;
}
