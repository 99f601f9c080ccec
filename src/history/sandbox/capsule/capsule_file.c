/* Encodes and decodes capsule files. These files come from other people, so reading validates everything that a master
 * takes for granted in its own log. */
#include "history/sandbox/capsule/capsule.h"

#include "proto/record/layout.h"

#define MAGIC "logship capsule\n"
enum { CAPSULE_FORMAT = 1 };
static const int64_t TIME_MS_MAX = INT64_C(253402300799999); /* The end of the year 9999. */

struct capsule_form {
    uint64_t format, revision;
    struct str cluster;
    struct capsule_head head;
    struct mp state, log;
};
static const struct record_layout capsule_layout = LAYOUT_MAP(
    capsule_form, MEMBER(capsule_form, format, "format"), MEMBER(capsule_form, cluster, "cluster"),
    MEMBER(capsule_form, revision, "revision"), MEMBER(capsule_form, head.ns, "namespace"),
    MEMBER_TIME_MS(capsule_form, head.from_ms, "from"),
    MEMBER_TIME_MS(capsule_form, head.until_ms, "until"), MEMBER(capsule_form, head.cut, "cut"),
    MEMBER(capsule_form, head.masked, "masked"),
    MEMBER(capsule_form, head.hidden_objects, "hiddenObjects"),
    MEMBER(capsule_form, head.hidden_changes, "hiddenChanges"),
    MEMBER(capsule_form, head.made_up_nodes, "madeUpNodes"),
    MEMBER(capsule_form, head.has_config_maps, "hasConfigMaps", .optional = true),
    MEMBER(capsule_form, head.has_secrets, "hasSecrets", .optional = true),
    MEMBER(capsule_form, state, "state"), MEMBER(capsule_form, log, "log"));

static int add_state_record(void *ctx, struct str record, struct error *err)
{
    (void)err;
    record_list_add(ctx, FIELD_BYTES(NULL, record.p, record.n));
    return 0;
}

void capsule_write(const struct capsule *c, struct buf *out)
{
    record_list_auto struct record_list state = {0};
    buf_auto struct buf log = BUF_INIT;
    struct world_image *image = world_image_take(c->state);
    world_image_write(image, add_state_record, &state, NULL);
    world_image_free(image);
    record_write(&log, FIELD_LIST(NULL, &c->log));
    const struct capsule_form form = {.format = CAPSULE_FORMAT,
                                      .revision = c->state->revision,
                                      .cluster = str_of(c->state->cluster),
                                      .head = c->head,
                                      .state = record_list_end(&state),
                                      .log = mp_whole(log.data, log.len)};
    size_t begin = out->len;
    buf_puts(out, MAGIC);
    record_write(out, FIELD_STRUCT(NULL, &capsule_layout, &form));
    struct digest digest = digest_of(out->data + begin, out->len - begin);
    buf_append(out, &digest, sizeof digest);
}

/* --- reading --- */

static int next_state_record(void *ctx, struct str *record, struct error *err)
{
    struct mp_iter *it = ctx;
    if (!mp_iter_next(it)) return E_NOTFOUND;
    if (it->value.type != MP_BIN)
        return error_set(err, E_CORRUPT, "its state is not a list of records");
    *record = it->value.s;
    return 0;
}

struct capsule_check {
    const struct capsule *c;
    bool wrong;
};

static bool belongs(const struct capsule *c, const struct kind *kind, struct str ns,
                    struct str name)
{
    bool placed = kind->namespaced ? str_is(ns, c->head.ns) : !ns.p;
    return placed && name.n && name.n <= ACTOR_NAME_MAX && !memchr(name.p, 0, name.n);
}

static bool is_map_or_none(const struct doc *d)
{
    return !d || doc_root(d).type == MP_MAP;
}

static void check_object(void *ctx, const struct object *o)
{
    struct capsule_check *check = ctx;
    check->wrong |= !belongs(check->c, o->id->kind, istr_str(o->id->ns), object_name(o)) ||
                    o->revision > check->c->revision || !is_map_or_none(o->body) ||
                    !is_map_or_none(o->status.form);
}

static int read_state(struct capsule *c, const struct capsule_form *form, struct error *err)
{
    struct mp_iter records = mp_items(form->state);
    struct capsule_check check = {c, false};
    struct world *w = c->state;
    int rc =
        world_restore(w, w->revision, w->index, w->time_ms, next_state_record, &records, NULL, err);
    if (rc) return rc;
    if (w->format > LEVEL_NEWEST) return E_UNSUPPORTED;
    capsule_each_object(w, check_object, &check);
    if (check.wrong || !str_is(form->cluster, w->cluster) || w->erasures.len || w->drop.body)
        return error_set(err, E_CORRUPT, "its state is not that of one namespace");
    return 0;
}

static bool is_time_ms(int64_t ms)
{
    return ms > 0 && ms <= TIME_MS_MAX;
}

static int check_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                       uint64_t revision, const struct event *e)
{
    struct capsule *c = ctx;
    (void)txn;
    bool good = revision == ++c->revision && is_time_ms(head->time_ms) &&
                event_changes_object(e->type) && belongs(c, e->kind, e->ns, e->name) &&
                is_map_or_none(e->body) && is_map_or_none(e->status);
    return good ? 0 : E_CORRUPT;
}

static int read_log(struct capsule *c, struct mp log, struct error *err)
{
    mp_each(it, log) {
        uint64_t before = c->revision;
        int rc = it.value.type == MP_BIN ? entry_read(it.value.s, check_event, c, NULL) : E_CORRUPT;
        if (rc == E_UNSUPPORTED) return rc;
        if (rc || c->revision == before)
            return error_set(err, E_CORRUPT, "entry %u of its log is invalid", c->log.count + 1);
        record_list_add(&c->log, FIELD_VALUE(NULL, it.value));
    }
    return 0;
}

static int read_form(struct str packed, struct capsule **out, struct error *err)
{
    struct capsule_form form = {0};
    struct uid id;
    char cluster[UID_TEXT];
    if (!mp_valid(packed.p, packed.n))
        return error_set(err, E_CORRUPT, "it is not valid MessagePack");
    int rc = record_read(&capsule_layout, mp_whole(packed.p, packed.n), &form, err);
    if (form.format > CAPSULE_FORMAT) return E_UNSUPPORTED;
    if (rc) return rc;
    if (!uid_parse(form.cluster, &id) || !form.revision || form.revision > INT64_MAX / 2 ||
        !*form.head.ns || !is_time_ms(form.head.from_ms) || !is_time_ms(form.head.until_ms) ||
        form.state.type != MP_ARRAY || form.log.type != MP_ARRAY)
        return error_set(err, E_CORRUPT, "its description is invalid");
    /* The namespace is printed, so it must be printable. */
    for (const char *p = form.head.ns; *p; p++)
        if (*p <= ' ' || *p > '~') return error_set(err, E_CORRUPT, "its namespace is invalid");
    uid_text(&id, cluster);
    struct capsule *c = capsule_new(&form.head, cluster, form.revision);
    rc = read_state(c, &form, err);
    if (!rc) rc = read_log(c, form.log, err);
    if (rc)
        capsule_free(c);
    else
        *out = c;
    return rc;
}

int capsule_read(struct str file, struct capsule **out, struct error *err)
{
    const size_t magic = sizeof MAGIC - 1;
    struct digest digest = {0};
    if (!str_starts(file, MAGIC))
        return error_set(err, E_INVALID, "this is not a capsule; 'logship capsule' makes one");
    bool whole = file.n > magic + sizeof digest;
    size_t n = whole ? file.n - sizeof digest : 0;
    if (whole) digest = digest_of(file.p, n);
    if (!whole || memcmp(&digest, file.p + n, sizeof digest) != 0)
        return error_set(
            err, E_CORRUPT,
            "this capsule is damaged or cut short: its checksum is wrong. Get it again");
    int rc = read_form((struct str){file.p + magic, n - magic}, out, err);
    if (rc == E_UNSUPPORTED)
        return error_set(
            err, rc, "a newer version of Logship wrote this capsule; open it with that version");
    return rc ? error_wrap(err, E_CORRUPT, "this capsule is damaged") : 0;
}
