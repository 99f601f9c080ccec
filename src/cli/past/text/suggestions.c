#include "cli/past/text/suggestions.h"

#include "base/printable.h"

#include <ctype.h>

static const char *suggested_kubeconfig, *suggested_context;

void suggestions_put_word(struct str word, struct buf *out)
{
    buf_auto struct buf printable = BUF_INIT;
    bool plain = word.n > 0;
    for (size_t i = 0; i < word.n; i++)
        plain &= isalnum((unsigned char)word.p[i]) || (word.p[i] && strchr("./-_:@", word.p[i]));
    printable_put(word, &printable);
    if (!plain) buf_putc(out, '\'');
    for (size_t i = 0; i < printable.len; i++)
        if (printable.data[i] == '\'')
            buf_puts(out, "'\\''");
        else
            buf_putc(out, printable.data[i]);
    if (!plain) buf_putc(out, '\'');
}

void suggestions_set_cluster(const char *kubeconfig, const char *context)
{
    suggested_kubeconfig = kubeconfig;
    suggested_context = context;
}

static void put_option(const char *name, const char *value, struct buf *out)
{
    if (!value) return;
    buf_printf(out, " --%s ", name);
    suggestions_put_word(str_of(value), out);
}

void suggestions_put_cluster(struct buf *out)
{
    put_option("kubeconfig", suggested_kubeconfig, out);
    put_option("context", suggested_context, out);
}
