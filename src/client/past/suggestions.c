#include "client/past/suggestions.h"

#include "base/arena.h"
#include "base/printable.h"

static const char *suggested_kubeconfig, *suggested_context;

void suggestions_set_cluster(const char *kubeconfig, const char *context)
{
    suggested_kubeconfig = kubeconfig ? istr_of(kubeconfig) : NULL;
    suggested_context = context ? istr_of(context) : NULL;
}

void suggestions_put_cluster(struct buf *out)
{
    if (suggested_kubeconfig) printable_put_command(out, " --kubeconfig %s", suggested_kubeconfig);
    if (suggested_context) printable_put_command(out, " --context %s", suggested_context);
}
