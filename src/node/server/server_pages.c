/* Serves the kubelet's read-only endpoints: /pods, /runningpods, /stats, /metrics, /healthz and /configz. */
#include "node/server/server_internal.h"

#include "proto/record/record.h"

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

void serve_stats_page(struct node_server *s, struct http_exchange *x,
                      const struct server_path *path)
{
    buf_auto struct buf json = BUF_INIT;
    if (!str_is(path->part[1], "summary")) {
        server_refuse(x, 404, "404 page not found");
        return;
    }
    s->source.put_stats(s->source.ctx, &json);
    http_reply(x, 200, "application/json", NULL, json.data, json.len);
}

void serve_metrics_page(struct node_server *s, struct http_exchange *x,
                        const struct server_path *path)
{
    static const char *const pages[] = {[METRICS_AGENT] = "",
                                        [METRICS_RESOURCE] = "resource",
                                        [METRICS_CADVISOR] = "cadvisor",
                                        [METRICS_PROBES] = "probes"};
    struct str wanted = path->count == 2 ? path->part[1] : STR("");
    buf_auto struct buf text = BUF_INIT;
    int page = METRICS_AGENT;
    while (page <= METRICS_PROBES && !str_is(wanted, pages[page])) page++;
    if (page > METRICS_PROBES) {
        server_refuse(x, 404, "404 page not found");
        return;
    }
    s->source.put_metrics(s->source.ctx, (enum metrics_page)page, &text);
    http_reply(x, 200, "text/plain; version=0.0.4; charset=utf-8", NULL, text.data, text.len);
}

void serve_health_page(struct node_server *s, struct http_exchange *x,
                       const struct server_path *path)
{
    (void)s, (void)path;
    http_reply(x, 200, "text/plain; charset=utf-8", NULL, "ok", 2);
}

/* Tools read a node's limits from /configz. The response contains only the settings that apply to this node. */
void serve_config_page(struct node_server *s, struct http_exchange *x,
                       const struct server_path *path)
{
    (void)path;
    buf_auto struct buf json = BUF_INIT;
    record_write_json(
        &json,
        RECORD(FIELD_MAP("kubeletconfig", FIELD_TEXT("kind", "KubeletConfiguration"),
                         FIELD_TEXT("apiVersion", "kubelet.config.k8s.io/v1beta1"),
                         FIELD_UINT("port", s->port), FIELD_TEXT("address", s->options.address),
                         FIELD_TEXT("streamingConnectionIdleTimeout", "4h0m0s"))));
    buf_putc(&json, '\n');
    http_reply(x, 200, "application/json", NULL, json.data, json.len);
}
