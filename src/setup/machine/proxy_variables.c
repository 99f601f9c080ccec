#include "setup/machine/proxy_variables.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "proto/node/join_token.h"

#include <stdio.h>
#include <stdlib.h>

static const char *const names[PROXY_VARIABLES][2] = {
    {"HTTP_PROXY", "http_proxy"}, {"HTTPS_PROXY", "https_proxy"}, {"NO_PROXY", "no_proxy"}};

/* As in containerd, the uppercase variable takes precedence over the lowercase one. */
const char *proxy_variables_get(enum proxy_variable variable)
{
    for (unsigned i = 0; i < 2; i++) {
        const char *value = getenv(names[variable][i]);
        if (value && *value) return istr_of(value);
    }
    return NULL;
}

static void add_exception(struct buf *list, struct str host)
{
    for (struct str rest = buf_str(list), one; str_split(&rest, ',', &one);)
        if (str_eq(text_trim(one), host)) return;
    if (host.n) buf_printf(list, "%s%.*s", list->len ? "," : "", STR_ARGS(host));
}

static void put_exceptions(const struct machine *m, struct mp masters, struct buf *list)
{
    const char *const local[] = {"localhost", "127.0.0.1",      "::1",
                                 ".svc",      ".cluster.local", m->address};
    const char *given = proxy_variables_get(PROXY_EXCEPTIONS);
    char text[IP_RANGE_TEXT];
    if (given) buf_puts(list, given);
    if (str_is(buf_str(list), "*")) return;
    for (size_t i = 0; i < COUNT_OF(local); i++) add_exception(list, str_of(local[i]));
    mp_each(it, masters)
        add_exception(list, address_host(istr_get(mp_str(mp_get(it.value, "api")))));
    for (unsigned use = 0; use < RANGE_USES; use++)
        for (unsigned i = 0; i < m->ranges.count[use]; i++)
            add_exception(list, str_of(ip_range_text(m->ranges.of[use][i], text)));
}

int proxy_variables_import(struct machine *m, struct mp masters, struct error *err)
{
    buf_auto struct buf exceptions = BUF_INIT;
    if (!proxy_variables_get(PROXY_HTTP) && !proxy_variables_get(PROXY_HTTPS)) return 0;
    put_exceptions(m, masters, &exceptions);
    for (unsigned i = 0; i < PROXY_VARIABLES; i++) {
        const char *value = i == PROXY_EXCEPTIONS ? exceptions.data : proxy_variables_get(i);
        if (!value) continue;
        int rc = options_file_set_variable(&m->node.options, names[i][0], value, err);
        if (rc) return rc;
        /* An agent that runs without systemd inherits this variable. */
        setenv(names[i][0], value, 1);
    }
    printf("  the node pulls images through this shell's proxy; to change that, edit %s\n",
           machine_file(m, "node"));
    return 0;
}
