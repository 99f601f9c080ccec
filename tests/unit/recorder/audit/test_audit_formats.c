/* Audit logs as API servers write them, as clouds export them and as people save them. */
#include "store/scratch.h"

#include "base/files.h"
#include "base/mem.h"
#include "proto/codec/json.h"
#include "recorder/audit/audit_input.h"

#include <zlib.h>

#define RECORD_BY(user)                                                                            \
    "{\"auditID\":\"1\",\"verb\":\"patch\",\"user\":{\"username\":\"" user "\"},"                  \
    "\"userAgent\":\"}{\\\"\\\\\",\"requestReceivedTimestamp\":\"2026-01-01T00:00:00Z\"}"
#define ANN RECORD_BY("ann")

static void note_user(void *ctx, const struct audit_record *r)
{
    buf_printf(ctx, "%.*s ", STR_ARGS(r->user));
}

static void assert_stream(struct str bytes, audit_record_fn *note, const char *expected)
{
    for (size_t piece = 1; piece < 3 * bytes.n; piece *= 3) {
        buf_auto struct buf found = BUF_INIT;
        struct audit_stream s = {.found = note, .ctx = &found};
        for (size_t i = 0; i < bytes.n; i += piece)
            audit_stream_feed(&s,
                              (struct str){bytes.p + i, bytes.n - i < piece ? bytes.n - i : piece});
        audit_stream_end(&s);
        assert_string_equal(str_not_null(found.data), expected);
    }
}

static void put_gzip(struct str text, struct buf *out)
{
    z_stream z = {.next_in = (Bytef *)text.p,
                  .avail_in = (uInt)text.n,
                  .next_out = (Bytef *)buf_reserve(out, 4096),
                  .avail_out = 4096};
    assert_int_equal(deflateInit2(&z, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
    assert_int_equal(deflate(&z, Z_FINISH), Z_STREAM_END);
    out->len += z.total_out;
    deflateEnd(&z);
}

static void every_form_has_the_same_records(void **state)
{
    /* # stands for a record, $ for a record as a JSON string, and ' for a double quote. */
    static const char *const forms[] = {
        "#\n#",
        "#\r\n\r\n#\r\n",
        "#\r#\r",
        "[\n  #,\n  #\n]",
        "{'kind':'EventList','metadata':{},'items':[#,#]}",
        "2026-01-01T00:00:00Z kube-apiserver-audit-1 #\ntime='x' level=info\n00:00:00 #",
        "{\n 'events': [\n  {\n 'message': $},\n {'message': $}\n ],\n 'nextToken': '{'\n}",
        "{'subscriptionFilters':['a'],'logEvents':[{'message':$}]}{'logEvents':[{'message':$}]}",
        "{'results':[[{'field':'@message','value':$}],[{'field':'@message','value':$}]]}",
        "[{'@message':#},{'@message':$}]",
        "{'records':[{'properties':{'log':$}},{'log_s':'I0101'}]}\n{'properties':{'log':$}}",
        "[{'log_s':$},{'log_s':$}]",
        "{'auditID':'cut\n#\n{'cut':{\n#",
        "ject':{'spec':#}}\n#\n#",
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(forms); i++) {
        buf_auto struct buf text = BUF_INIT, wide = BUF_INIT, packed = BUF_INIT;
        for (const char *c = forms[i]; *c; c++) {
            if (*c == '#')
                buf_puts(&text, ANN);
            else if (*c == '$')
                json_write_str(STR(ANN), &text);
            else
                buf_putc(&text, (char)(*c == '\'' ? '"' : *c));
        }
        assert_stream(buf_str(&text), note_user, "ann ann ");
        buf_puts(&wide, "\xff\xfe");
        for (size_t k = 0; k < text.len; k++) buf_append(&wide, (char[]){text.data[k], 0}, 2);
        assert_stream(buf_str(&wide), note_user, "ann ann ");
        put_gzip(STR("\xef\xbb\xbf"), &packed);
        put_gzip(buf_str(&text), &packed);
        assert_stream(buf_str(&packed), note_user, "ann ann ");
    }
}

static void note_request(void *ctx, const struct audit_record *r)
{
    buf_printf(ctx, "%.*s %.*s|%.*s|%.*s|%.*s|%.*s %d", STR_ARGS(r->verb), STR_ARGS(r->group),
               STR_ARGS(r->resource), STR_ARGS(r->ns), STR_ARGS(r->name), STR_ARGS(r->subresource),
               (int)r->outcome);
}

static void gke_has_a_format_of_its_own(void **state)
{
    static const struct {
        const char *path, *label;
        int code;
        const char *expected;
    } cases[] = {
        {"apps/v1/namespaces/a/deployments/b/scale", "", 0, "patch apps|deployments|a|b|scale 1"},
        {"core/v1/namespaces/a", "", 7, "patch |namespaces||a| 3"},
        {"core/v1/namespaces/a/namespaces/a", "", 10, "patch |namespaces||a| 0"},
        {"core/v1/namespaces/a/finalize", "", 4, "patch |namespaces||a|finalize 2"},
        {"core/v1/nodes/n", "command.gke.io/dryRun", 0, "patch |nodes||n| 0"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        mem_auto char *text = mem_printf(
            "[{\"timestamp\":\"2026-01-01T00:00:00.123456789Z\",\"labels\":{\"%s\":\"All\"},"
            "\"protoPayload\":{\"serviceName\":\"k8s.io\",\"methodName\":\"io.k8s.x.v1.y.patch\","
            "\"authenticationInfo\":{\"principalEmail\":\"ann\"},\"resourceName\":\"%s\","
            "\"status\":{\"code\":%d}}}]",
            cases[i].label, cases[i].path, cases[i].code);
        assert_stream(str_of(text), note_request, cases[i].expected);
    }
}

static void note_request_and_origin(void *ctx, const struct audit_record *r)
{
    note_user(ctx, r);
    note_request(ctx, r);
    buf_printf(ctx, " %.*s %.*s %d", STR_ARGS(mp_str(r->cluster)), STR_ARGS(r->agent),
               (int)(r->end_ms - r->start_ms));
}

static void aks_has_a_table_with_columns(void **state)
{
    static const struct {
        const char *body, *expected;
    } cases[] = {
        {"\"skipped-too-big-size-object\"", "ann delete |pods|a|b| 1 /c {x 250"},
        {"\"{\\\"dryRun\\\":[\\\"All\\\"]}\"", "ann delete |pods|a|b| 0 /c {x 250"},
        {"\"{\\\"dryRun\"", ""},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        mem_auto char *text = mem_printf(
            "[{\"AuditId\":\"1\",\"Verb\":\"delete\",\"User\":\"{\\\"username\\\":\\\"ann\\\"}\","
            "\"ObjectRef\":{\"resource\":\"pods\",\"namespace\":\"a\",\"name\":\"b\"},"
            "\"ResponseStatus\":{\"code\":200},\"_ResourceId\":\"/c\",\"UserAgent\":\"{x\","
            "\"RequestReceivedTime\":\"2026-01-01T00:00:00Z\",\"RequestObject\":%s,"
            "\"StageReceivedTime\":\"2026-01-01T00:00:00.2500000Z\"}]",
            cases[i].body);
        assert_stream(str_of(text), note_request_and_origin, cases[i].expected);
    }
}

static void put_line(const char *path, const char *mode, const char *line)
{
    FILE *f = fopen(path, mode);
    assert_non_null(f);
    fprintf(f, "%s\n", line);
    fclose(f);
}

static void assert_reads(struct audit_input *in, struct buf *found, const char *expected)
{
    while (audit_input_read(in)) continue;
    assert_string_equal(str_not_null(found->data), expected);
    buf_free(found);
}

static void a_file_is_followed_through_rotations_and_restarts(void **state)
{
    struct scratch *t = *state;
    struct audit_input *in;
    buf_auto struct buf found = BUF_INIT;
    mem_auto char *log = mem_printf("%s/audit.log", t->dir),
                  *first = mem_printf("%s/audit-2026-01-01T00-00-00.000.log", t->dir),
                  *second = mem_printf("%s.1", log);
    assert_ok(t, files_make_dir(t->dir, &t->err));
    put_line(log, "w", "insertId: x");
    assert_int_equal(audit_input_open(&in, log, t->dir, note_user, &found, &t->err), E_INVALID);
    put_line(log, "w", RECORD_BY("a"));
    assert_ok(t, audit_input_open(&in, log, t->dir, note_user, &found, &t->err));
    assert_reads(in, &found, "a ");
    put_line(log, "w", RECORD_BY("b"));
    assert_reads(in, &found, "b ");

    put_line(log, "a", RECORD_BY("c"));
    assert_int_equal(rename(log, first), 0);
    put_line(log, "w", RECORD_BY("d"));
    assert_reads(in, &found, "c d ");
    assert_int_equal(remove(first), 0);
    audit_input_checkpoint(in);
    put_line(log, "a", RECORD_BY("e"));
    assert_reads(in, &found, "e ");
    audit_input_checkpoint(in);
    audit_input_close(in);

    assert_int_equal(rename(log, second), 0);
    put_line(log, "w", RECORD_BY("f"));
    assert_ok(t, audit_input_open(&in, log, t->dir, note_user, &found, &t->err));
    assert_reads(in, &found, "e f ");
    audit_input_close(in);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_form_has_the_same_records),
        cmocka_unit_test(gke_has_a_format_of_its_own),
        cmocka_unit_test(aks_has_a_table_with_columns),
        story(a_file_is_followed_through_rotations_and_restarts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
