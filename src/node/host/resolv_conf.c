#include "node/host/resolv_conf.h"

#include "node/host/paths.h"

int resolv_conf_for_pods(const char *given, bool has_cluster_dns, struct buf *out,
                         struct error *err)
{
    if (given) {
        int rc = *given ? path_read(given, out, err) : 0;
        return rc < 0 ? error_wrap(err, rc, "--resolv-conf") : 0;
    }
    if (!has_cluster_dns) path_read_optional(RESOLV_CONF_UPSTREAM, out);
    if (!out->len) path_read_optional(RESOLV_CONF, out);
    return 0;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

bool resolv_conf_word(struct str *line, struct str *word)
{
    while (line->n && is_blank(*line->p)) line->p++, line->n--;
    size_t n = 0;
    while (n < line->n && !is_blank(line->p[n])) n++;
    *word = (struct str){line->p, n};
    *line = (struct str){line->p + n, line->n - n};
    return n > 0;
}
