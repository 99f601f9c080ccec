#include "history/sites/site_file.h"

#include "base/files.h"
#include "proto/codec/json.h"

#include <inttypes.h>

// clang-format off
const struct record_layout site_loss_layout = LAYOUT_MAP(site_loss,
    MEMBER(site_loss, branch, "branch"),
    MEMBER(site_loss, generation, "generation"),
    MEMBER(site_loss, after_revision, "afterRevision"),
    MEMBER(site_loss, last_revision, "lastRevision"),
    MEMBER(site_loss, last_term, "lastTerm"),
    MEMBER(site_loss, last_index, "lastIndex"));

/* The view is not listed, because site_view_read must validate it. */
static const struct record_layout file_layout = LAYOUT_MAP(site_file,
    MEMBER(site_file, follows, "follows"),
    MEMBER(site_file, key, "key"),
    MEMBER(site_file, id, "id"),
    MEMBER(site_file, has_copy, "hasCopy"),
    MEMBER(site_file, rewind_step, "rewindStep"),
    MEMBER(site_file, rewind_to.index, "rewindIndex"),
    MEMBER(site_file, rewind_to.term, "rewindTerm"),
    MEMBER(site_file, rewind_to.revision, "rewindRevision"),
    MEMBER_STRUCT(site_file, loss, &site_loss_layout, "loss"));
// clang-format on

void site_file_put(const struct site_file *f, struct buf *text)
{
    size_t begin = text->len;
    record_write_json(text, RECORD(FIELD_MEMBERS(&file_layout, f),
                                   FIELD_STRUCT("view", &site_view_layout, &f->view)));
    buf_printf(text, "\n%" PRIu32 "\n", crc32c(0, text->data + begin, text->len - begin));
}

int site_file_parse(struct str text, struct site_file *out, struct error *err)
{
    mem_auto struct site_file *f = mem_new(struct site_file);
    buf_auto struct buf packed = BUF_INIT;
    struct str json = {0}, check = {0};
    uint64_t crc = 0;
    if (!str_split(&text, '\n', &json) || !str_split(&text, '\n', &check) ||
        !str_to_u64(check, &crc) || crc != crc32c(0, json.p, json.n))
        return error_set(err, E_CORRUPT, "checksum mismatch");
    if (json_parse(json.p, json.n, &packed, err) ||
        record_read(&file_layout, mp_read_buf(&packed), f, err) ||
        site_view_read(mp_get(mp_read_buf(&packed), "view"), &f->view, err))
        return E_CORRUPT;
    if (f->rewind_step > SITE_REWIND_CUT || site_view_lacks_fork(&f->view))
        return error_set(err, E_CORRUPT, "its content is inconsistent");
    *out = *f;
    return 0;
}

int site_file_load(const char *dir, struct site_file *out, struct error *err)
{
    mem_auto char *path = mem_printf("%s/" SITE_FILE, dir);
    buf_auto struct buf text = BUF_INIT;
    int rc = files_read_all(path, &text, err);
    if (rc) return rc;
    rc = site_file_parse(buf_str(&text), out, err);
    return rc ? error_wrap(
                    err, rc,
                    "%s is damaged, so this master cannot know whether it may vote. Move its "
                    "directory away, and run 'logship join' or 'logship site follow' again",
                    path)
              : 0;
}

int site_file_save(const char *dir, const struct site_file *f, struct error *err)
{
    mem_auto char *path = mem_printf("%s/" SITE_FILE, dir);
    buf_auto struct buf text = BUF_INIT;
    site_file_put(f, &text);
    return files_replace(path, text.data, text.len, 0600, true, err);
}

char *site_loss_path(const char *dir, const struct site_loss *loss)
{
    return mem_printf("%s/lost-%" PRIu64, dir, loss->branch);
}
