/* Reads objects for `logship preflight`, in such a way that no failure can look like an empty result. */
#include "setup/preflight/preflight.h"

#include "base/mem.h"
#include "net/http_client/http_client.h"
#include "terminal/print.h"

enum { PAGE_ITEMS = 500 };

static void report_unread(struct preflight *p, const char *path, const char *why)
{
    print_line(stderr, "logship preflight: cannot read %.*s: %s", (int)strcspn(path, "?"), path,
               why);
    p->unread++;
}

/* The response to an expired continue token has another, which continues the list in the newest state. */
static bool offers_to_continue(const struct session_answer *answer)
{
    return answer->status == 410 &&
           mp_str(mp_path(mp_read_buf(&answer->packed), "metadata.continue")).n;
}

int preflight_get(struct preflight *p, const char *path, struct session_answer *out,
                  struct error *err)
{
    const struct session_call call = {.method = "GET", .path = path, .quiet = true};
    /* The text of an invalid response is never shown, because it may be a list of Secrets. */
    struct error why = {.text = "the response is not a JSON object"};
    int rc = session_request(p->session, &call, out, err);
    if (rc || out->status == 404 || offers_to_continue(out)) return rc;
    if (out->status == 401) return session_refusal(p->session, out, NULL, err);
    if (out->status == 200 && mp_read_buf(&out->packed).type == MP_MAP) return 0;
    if (out->status != 200) (void)session_refusal(p->session, out, NULL, &why);
    report_unread(p, path, why.text);
    out->status = 0;
    return 0;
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
    for (struct mp_iter it = mp_items(resources); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "name"), v->kind->resource)) *is_absent = false;
    if (!*is_absent) report_unread(p, list, "the server should have it, but returns 404");
    return 0;
}

static bool is_list_of_objects(struct mp items)
{
    for (struct mp_iter it = mp_items(items); mp_iter_next(&it);)
        if (!mp_str(mp_path(it.value, "metadata.name")).n) return false;
    return items.type == MP_ARRAY;
}

static int list_version(struct preflight *p, const struct kind_version *v, preflight_item_fn *fn,
                        void *arg, bool *is_absent, struct error *err)
{
    buf_auto struct buf next = BUF_INIT;
    mem_auto char *base = version_path(v);
    do {
        buf_auto struct buf path = BUF_INIT;
        session_answer_auto struct session_answer answer = {0};
        buf_printf(&path, "%s/%s?limit=%d", base, v->kind->resource, PAGE_ITEMS);
        if (next.len) {
            buf_puts(&path, "&continue=");
            http_put_escaped(buf_str(&next), "", &path);
        }
        int rc = preflight_get(p, path.data, &answer, err);
        if (rc || !answer.status) return rc;
        if (answer.status == 404) return confirm_absence(p, v, path.data, is_absent, err);
        struct mp list = mp_read_buf(&answer.packed), items = mp_get(list, "items");
        if (answer.status == 200 && !is_list_of_objects(items)) {
            report_unread(p, path.data, "the response is not a list of objects");
            return 0;
        }
        for (struct mp_iter it = mp_items(items); !rc && mp_iter_next(&it);)
            rc = fn(p, v, it.value, arg, err);
        if (rc) return rc;
        struct str more = mp_str(mp_path(list, "metadata.continue"));
        buf_clear(&next);
        if (more.n) buf_append(&next, more.p, more.n);
    } while (next.len);
    return 0;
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
