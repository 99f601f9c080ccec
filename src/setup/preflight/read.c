/* Reads objects for `logship preflight`, in such a way that no failure can look like an empty result. */
#include "setup/preflight/preflight.h"

#include "base/mem.h"
#include "terminal/print.h"

enum { PAGE_ITEMS = 500 };

static void report_unread(struct preflight *p, const char *path, const char *why)
{
    print_line(stderr, "logship preflight: cannot read %.*s: %s", (int)strcspn(path, "?"), path,
               why);
    p->unread++;
}

/* The check continues after an error that concerns only this request. */
static int note_failure(struct preflight *p, const char *path, int rc,
                        struct session_answer *answer, const struct error *why, struct error *err)
{
    if (answer->status == 401 || (!answer->status && rc != E_INVALID))
        return error_set(err, rc, "%s", why->text);
    report_unread(p, path, why->text);
    answer->status = 0;
    return 0;
}

int preflight_get(struct preflight *p, const char *path, struct session_answer *out,
                  struct error *err)
{
    struct error why = {0};
    int rc = session_fetch(p->session, SESSION_CALL(.path = path, .quiet = true), out, &why);
    return rc && out->status != 404 ? note_failure(p, path, rc, out, &why, err) : 0;
}

static char *version_path(const struct kind_version *v)
{
    return mem_printf("/%s/%s", *v->group ? "apis" : "api", v->api_version);
}

/* Sets *is_absent if discovery confirms that the server lacks a list for which it has returned 404. */
static int confirm_absence(struct preflight *p, const struct kind_version *v, const char *list,
                           bool *is_absent, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    mem_auto char *path = version_path(v);
    int rc = preflight_get(p, path, &answer, err);
    if (rc || !answer.status) return rc;
    struct mp resources = mp_get(mp_read_buf(&answer.packed), "resources");
    /* Every server has the core group. */
    *is_absent = answer.status == 404 ? *v->group != '\0' : resources.type == MP_ARRAY;
    mp_each(it, resources)
        if (mp_is(mp_get(it.value, "name"), v->kind->resource)) *is_absent = false;
    if (!*is_absent) report_unread(p, list, "the server should have it, but returns 404");
    return 0;
}

struct listed_version {
    struct preflight *preflight;
    const struct kind_version *version;
    preflight_item_fn *fn;
    void *arg;
};

static int take_listed(void *ctx, struct mp object, struct error *err)
{
    const struct listed_version *l = ctx;
    return l->fn(l->preflight, l->version, object, l->arg, err);
}

static int list_version(struct preflight *p, const struct kind_version *v, preflight_item_fn *fn,
                        void *arg, bool *is_absent, struct error *err)
{
    mem_auto char *base = version_path(v), *path = mem_printf("%s/%s", base, v->kind->resource);
    const struct session_listing listing = {.item = take_listed,
                                            .ctx = &(struct listed_version){p, v, fn, arg},
                                            .page_size = PAGE_ITEMS};
    session_answer_auto struct session_answer answer = {0};
    struct error why = {0};
    int rc = session_list(p->session, SESSION_CALL(.path = path, .quiet = true), &listing, &answer,
                          &why);
    if (answer.status == 404) return confirm_absence(p, v, path, is_absent, err);
    return rc ? note_failure(p, path, rc, &answer, &why, err) : 0;
}

int preflight_list(struct preflight *p, const struct kind *kind, preflight_item_fn *fn, void *arg,
                   struct error *err)
{
    for (unsigned i = 0; i < kind->version_count; i++) {
        bool is_absent = false;
        int rc = list_version(p, &kind->versions[i], fn, arg, &is_absent, err);
        if (rc || !is_absent) return rc;
    }
    return 0;
}
