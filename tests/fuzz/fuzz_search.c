/* Input: a search text, a newline, and a JSON object. The object is also parsed as an audit event, and the whole input
 * as the query parameter `except` and as a section and a file of the index's texts. */
#include "base/files.h"
#include "history/index/texts.h"
#include "history/query/exceptions.h"
#include "history/query/search/value_match.h"
#include "history/query/trail/recorded_access.h"
#include "proto/codec/json.h"

#include <assert.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_place(void *ctx, const struct value_place *place)
{
    (void)ctx;
    assert(place->form != VALUE_ABSENT && str_is_utf8(place->path));
}

static void check_exceptions(struct str list)
{
    buf_auto struct buf longer = BUF_INIT;
    bool has = exceptions_have(list, "pods", STR("a"), STR("b/c"));
    assert(!has || memmem(list.p, list.n, "pods/a/b/c", strlen("pods/a/b/c")));
    buf_append(&longer, list.p, list.n);
    buf_printf(&longer, ",pods/a/b/c");
    assert(exceptions_have(buf_str(&longer), "pods", STR("a"), STR("b/c")));
    assert(exceptions_check(buf_str(&longer), NULL) || !exceptions_check(list, NULL));
}

static void check_texts(struct str section)
{
    struct text_group g;
    struct mp text;
    uint64_t blocks;
    for (struct mp_cursor c = {section.p, section.p + section.n}; text_group_next(&c, &g);)
        for (struct mp_cursor t = {g.texts.p, g.texts.p + g.texts.n};
             text_next(&t, &text, &blocks);)
            assert(t.p <= c.p && c.p <= c.end);
}

/* The checksums are corrected, because hardly any input would get past them. */
static void check_chunk_file(struct str file, struct chunk_sections s)
{
    chunk_file_auto struct chunk_file f = {0};
    buf_auto struct buf plain = BUF_INIT;
    if (file.n < sizeof f.head) return;
    memcpy(&f.head, file.p, sizeof f.head);
    const uint32_t *at = f.head.packed;
    for (unsigned i = s.first; i < s.end; i++)
        if (at[i] <= at[i + 1] && at[i + 1] <= file.n - sizeof f.head)
            f.head.crc[i] = crc32c(0, file.p + sizeof f.head + at[i], at[i + 1] - at[i]);
    int fd = memfd_create("chunk", MFD_CLOEXEC);
    if (fd < 0) return;
    if (!files_write_at(fd, file.p, file.n, 0) && chunk_read_sections(fd, s, &f) &&
        chunk_file_unpack(&f, s, &plain)) {
        assert(plain.len == f.head.plain[s.end] - f.head.plain[s.first]);
        if (plain.len) check_texts(buf_str(&plain));
    }
    close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str rest = {(const char *)data, size}, sought;
    buf_auto struct buf packed = BUF_INIT, words = BUF_INIT;
    if (size) check_texts(rest);
    check_chunk_file(rest, (struct chunk_sections){0, CHUNK_SECTIONS});
    check_chunk_file(rest, (struct chunk_sections){CHUNK_BUCKETS, CHUNK_BUCKETS + 1});
    if (size) check_exceptions(rest);
    if (!size || !str_split(&rest, '\n', &sought) || sought.n < SOUGHT_MIN || !rest.n) return 0;
    struct value_matcher m = value_matcher_new(sought);
    enum value_form form = value_in_text(&m, rest);
    assert(form == VALUE_PLAIN || !memmem(rest.p, rest.n, sought.p, sought.n));
    if (!json_parse(rest.p, rest.n, &packed, NULL)) {
        value_places(&m, mp_read_buf(&packed), "", check_place, NULL);
        for (struct recorded_accesses it = {.body = mp_read_buf(&packed)};
             recorded_accesses_next(&it);)
            access_put_description(&it.access, &words);
    }
    value_matcher_free(&m);
    return 0;
}
