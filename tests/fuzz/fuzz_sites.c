/* Everything that masters and nodes read about sites: the message of another site, a view as msgpack or JSON, the site
 * file and a branch path. Whatever is accepted must survive being written and read again. */
#include "master/sites/site_message.h"

#include "base/mem.h"
#include "proto/codec/json.h"

#include <assert.h>
#include <inttypes.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n);

static void try_path(struct str text)
{
    struct branch_path first, second;
    buf_auto struct buf written = BUF_INIT;
    if (!branch_path_parse(text, &first) || !first.origin) return;
    branch_path_put(&first, &written);
    assert(branch_path_parse(buf_str(&written), &second));
    assert(branch_path_compare(&first, &second) == BRANCH_SAME);
}

/* A master saves the view that it hears in its site file, and could not start again if it did not accept it there. It
 * also compares the view with its own, for which the same view without its last branch stands in. */
static void try_view(struct mp value)
{
    mem_auto struct site_file *f = mem_new(struct site_file), *read = mem_new(struct site_file);
    buf_auto struct buf text = BUF_INIT;
    if (site_view_read(value, &f->view, NULL) || site_view_lacks_fork(&f->view)) return;
    site_file_put(f, &text);
    assert(!site_file_parse(buf_str(&text), read, NULL));
    assert(site_view_compare(&f->view, &read->view) == BRANCH_SAME);
    if (read->view.branch_count == 1) return;
    read->view.branch_count--;
    read->view.generation--;
    assert(site_view_compare(&read->view, &f->view) == BRANCH_DESCENDANT);
    assert(site_view_find_fork(&read->view, &f->view).index ==
           site_view_branch(&f->view)->fork.index);
}

static void try_message(struct str bytes)
{
    struct site_message first, second;
    buf_auto struct buf written = BUF_INIT;
    if (site_message_read(bytes, &first, NULL)) return;
    site_message_write(&first, &written);
    assert(!site_message_read(buf_str(&written), &second, NULL));
    assert(first.cargo == second.cargo && str_eq(first.bytes, second.bytes));
    if (first.view.type != MP_END) try_view(first.view);
}

/* The input is also tried with a checksum, which the fuzzer would never guess. */
static void try_file(struct str json)
{
    mem_auto struct site_file *f = mem_new(struct site_file);
    buf_auto struct buf text = BUF_INIT, packed = BUF_INIT;
    site_file_parse(json, f, NULL);
    buf_append(&text, json.p, json.n);
    buf_printf(&text, "\n%" PRIu32 "\n", crc32c(0, json.p, json.n));
    site_file_parse(buf_str(&text), f, NULL);
    if (!json_parse(json.p, json.n, &packed, NULL)) try_view(mp_get(mp_read_buf(&packed), "view"));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    const struct str input = {(const char *)bytes, n};
    try_path(input);
    try_message(input);
    try_file(input);
    return 0;
}
