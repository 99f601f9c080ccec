#include "client/past/suggestions.h"

#include "base/printable.h"

static const char *suggested_kubeconfig, *suggested_context;

void suggestions_set_cluster(const char *kubeconfig, const char *context)
{
    suggested_kubeconfig = kubeconfig;
    suggested_context = context;
}

static void put_option(const char *name, const char *value, struct buf *out)
{
    if (!value) return;
    buf_printf(out, " --%s ", name);
    printable_put_argument(str_of(value), out);
}

void suggestions_put_cluster(struct buf *out)
{
    put_option("kubeconfig", suggested_kubeconfig, out);
    put_option("context", suggested_context, out);
}
