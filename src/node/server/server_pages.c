/* Serves the kubelet's read-only endpoints: /pods, /runningpods, /stats, /metrics, /healthz and /configz. */
#include "node/server/server_internal.h"

#include "node/server/process_page.h"

void serve_pods_page(struct node_server *s, struct http_exchange *x, const struct server_path *path)
{
    (void)path;
    buf_auto struct buf json = BUF_INIT;
    s->source.put_pods(s->source.ctx, &json);
    http_reply(x, 200, "application/json", NULL, json.data, json.len);
}

void serve_running_page(struct node_server *s, struct http_exchange *x,
                        const struct server_path *path)
{
    (void)path;
    buf_auto struct buf json = BUF_INIT;
    s->source.put_running(s->source.ctx, &json);
    http_reply(x, 200, "application/json", NULL, json.data, json.len);
}

struct page_reader {
    struct list link;
    struct http_exchange *x;
    const char *content_type;
};

static void reader_on_end(struct http_exchange *x, void *data)
{
    (void)x;
    list_remove(&((struct page_reader *)data)->link);
}

static void readers_on_page(void *arg, struct str page)
{
    struct page_readers *readers = arg;
    /* A response can make the next request of its connection arrive, which then gets this page, too. */
    for (struct list *link; (link = list_shift(&readers->waiting));) {
        const struct page_reader *r = container_of(link, struct page_reader, link);
        http_set_data(r->x, NULL, NULL);
        http_reply(r->x, 200, r->content_type, NULL, page.p, page.n);
    }
    readers->making = false;
}

static void serve_shared_page(struct node_server *s, struct http_exchange *x, enum stats_page page,
                              const char *content_type)
{
    struct page_readers *readers = &s->readers[page];
    struct page_reader *r = http_alloc(x, sizeof *r);
    r->x = x;
    r->content_type = content_type;
    list_push(&readers->waiting, &r->link);
    http_set_data(x, r, reader_on_end);
    if (readers->making) return;
    readers->making = true;
    s->source.make_page(s->source.ctx, page, readers_on_page, readers);
}

void serve_stats_page(struct node_server *s, struct http_exchange *x,
                      const struct server_path *path)
{
    bool brief = server_flag(x, "only_cpu_and_memory");
    if (str_is(path->part[1], "summary"))
        serve_shared_page(s, x, brief ? PAGE_BRIEF_SUMMARY : PAGE_SUMMARY, "application/json");
    else
        server_refuse(x, 404, "404 page not found");
}

void serve_metrics_page(struct node_server *s, struct http_exchange *x,
                        const struct server_path *path)
{
    static const char *const pages[] = {[PAGE_METRICS] = "",
                                        [PAGE_RESOURCE] = "resource",
                                        [PAGE_CADVISOR] = "cadvisor",
                                        [PAGE_PROBES] = "probes",
                                        [PAGE_SLIS] = "slis"};
    struct str wanted = path->count == 2 ? path->part[1] : STR("");
    size_t page = 0;
    while (page < COUNT_OF(pages) && !str_is(wanted, pages[page])) page++;
    if (page < COUNT_OF(pages))
        serve_shared_page(s, x, (enum stats_page)page, "text/plain; version=0.0.4; charset=utf-8");
    else
        server_refuse(x, 404, "404 page not found");
}

void serve_health_page(struct node_server *s, struct http_exchange *x,
                       const struct server_path *path)
{
    (void)s, (void)path;
    http_reply(x, 200, "text/plain; charset=utf-8", NULL, "ok", 2);
}

void serve_config_page(struct node_server *s, struct http_exchange *x,
                       const struct server_path *path)
{
    (void)path;
    serve_shared_page(s, x, PAGE_SETTINGS, "application/json");
}

void serve_process_page(struct node_server *s, struct http_exchange *x,
                        const struct server_path *path)
{
    const struct str first = path->part[0], last = path->part[path->count - 1];
    struct process_host host;
    if (!s->source.describe_process) {
        server_refuse(x, 404, "404 page not found");
        return;
    }
    s->source.describe_process(s->source.ctx, &host);
    host.serves_administrator =
        server_client_is_master(s, x) && !str_starts(http_path(x), "/pages/");
    process_page_serve(x, (struct str){first.p - 1, (size_t)(last.p + last.n - first.p) + 1},
                       &host);
}
