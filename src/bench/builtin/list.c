/* Measures how fast a list of all pods is streamed, and how much memory that takes on the master. */
#include "bench/builtin/builtin.h"
#include "bench/servers/children.h"

enum { LIST_TIMEOUT_MS = 60000, LIST_SETTLE_S = 5, LIST_FORMS = 2, LIST_RUNS = 5 };

static const struct {
    const char *name, *accept;
} list_forms[LIST_FORMS] = {
    {.name = "JSON", .accept = "Accept: application/json\r\n"},
    {.name = "Table",
     .accept = "Accept: application/json;as=Table;v=v1;g=meta.k8s.io, application/json\r\n"},
};

struct list_results {
    struct {
        double mb, first_ms, mb_per_s[LIST_RUNS];
    } forms[LIST_FORMS];
    double rss_mb, peak_mb;
};

struct reading {
    uint64_t start_ns, bytes;
    double first_s;
    struct buf *keep; /* The buffer that receives the body, or NULL to only count its bytes. */
};

static int reading_consume(void *ctx, struct str bytes, struct error *err)
{
    struct reading *g = ctx;
    if (!g->bytes) g->first_s = bench_seconds_since(g->start_ns);
    g->bytes += bytes.n;
    if (g->keep) buf_append(g->keep, bytes.p, bytes.n);
    return bench_interrupts ? error_set(err, E_CLOSED, "interrupted") : 0;
}

static int list_read(struct builtin_run *r, unsigned form, struct reading *g)
{
    const struct session_call call = {.path = "/api/v1/pods",
                                      .headers = list_forms[form].accept,
                                      .consume = reading_consume,
                                      .ctx = g,
                                      .once = true,
                                      .silence_ms = LIST_TIMEOUT_MS};
    g->start_ns = uv_hrtime();
    return session_fetch(r->cluster->session, &call, NULL, &r->api.err);
}

/* Reads the list once more and checks that it is complete. It is too large to parse, so its text is searched. */
static int list_check(struct builtin_run *r, unsigned form)
{
    static const char mark[] = "\"creationTimestamp\":"; /* This occurs once in each object. */
    buf_auto struct buf text = BUF_INIT;
    int rc = list_read(r, form, &(struct reading){.keep = &text});
    if (rc) return rc;
    unsigned long long items = 0;
    for (const char *at = str_not_null(text.data), *end = at + text.len;
         (at = memmem(at, (size_t)(end - at), mark, sizeof mark - 1)); at += sizeof mark - 1)
        items++;
    if (items == r->request->pods && str_ends(buf_str(&text), "]}\n")) return 0;
    return api_fail(&r->api, E_CORRUPT, "the list is not complete: %llu of %llu pods (--pods)",
                    items, r->request->pods);
}

static int list_measure(struct builtin_run *r, unsigned form, struct list_results *f)
{
    for (unsigned run = 0; run < LIST_RUNS; run++) {
        struct reading g = {0};
        int rc = list_read(r, form, &g);
        if (rc) return rc;
        f->forms[form].mb = (double)g.bytes / 1e6;
        f->forms[form].mb_per_s[run] = f->forms[form].mb / bench_seconds_since(g.start_ns);
        f->forms[form].first_ms = fmax(f->forms[form].first_ms, g.first_s * 1e3);
    }
    return list_check(r, form);
}

static void list_show(const struct builtin_run *r, const struct list_results *f)
{
    for (unsigned form = 0; form < LIST_FORMS; form++) {
        const char *name = list_forms[form].name;
        record_list_auto struct record_list speeds = {0};
        buf_auto struct buf words = BUF_INIT;
        for (unsigned run = 0; run < LIST_RUNS; run++) {
            record_list_add(&speeds, FIELD_ROUNDED(NULL, f->forms[form].mb_per_s[run]));
            buf_printf(&words, " %.0f", f->forms[form].mb_per_s[run]);
        }
        if (r->json && form) buf_putc(r->json, '\n');
        if (r->json)
            record_write_json(r->json, RECORD(FIELD_TEXT("bench", "list"), FIELD_TEXT("form", name),
                                              FIELD_UINT("items", r->request->pods),
                                              FIELD_DECIMAL("mb", f->forms[form].mb, 1),
                                              FIELD_DECIMAL("first_ms", f->forms[form].first_ms, 1),
                                              FIELD_DECIMAL("rss_mb", f->rss_mb, 1),
                                              FIELD_DECIMAL("peak_mb", f->peak_mb, 1),
                                              FIELD_LIST("mb_per_s", &speeds)));
        else
            printf("%-28s %llu items, %.1f MB, first byte after %.1f ms at most; MB/s:%s\n", name,
                   r->request->pods, f->forms[form].mb, f->forms[form].first_ms, words.data);
    }
    if (!r->json)
        printf("%-28s %.1f MB before, %.1f MB at most\n", "master, resident", f->rss_mb,
               f->peak_mb);
}

static void list_run(struct builtin_run *r)
{
    struct list_results f = {0};
    buf_auto struct buf unused = BUF_INIT;
    struct buf *json = r->json;
    pid_t leader = r->cluster->control_plane.pids[0];
    r->json = &unused;
    if (r->cluster->temporary) builtin_schedule.run(r);
    r->json = json;
    /* The containers must have started, and their events must be written. */
    int rc = api_pause(&r->api, LIST_SETTLE_S + (double)r->request->nodes.start_ms / 1e3);
    process_peak_reset(leader);
    f.rss_mb = process_rss_mb(leader);
    for (unsigned form = 0; !rc && form < LIST_FORMS; form++) rc = list_measure(r, form, &f);
    f.peak_mb = process_peak_mb(leader);
    if (!rc) list_show(r, &f);
}

const struct builtin builtin_list = {.run = list_run};
