#include "client/list_pager.h"

#include "net/http_client/http_client.h"

void list_pager_put_params(const struct list_pager *p, unsigned limit, struct buf *path)
{
    buf_printf(path, "%climit=%u", strchr(path->data, '?') ? '&' : '?', limit);
    if (!p->token.len) return;
    buf_puts(path, "&continue=");
    http_put_escaped(buf_str(&p->token), "", path);
}

int list_pager_take(struct list_pager *p, struct mp response, struct list_page *out,
                    struct error *err)
{
    struct mp items = mp_get(response, "items");
    bool is_list = items.type == MP_ARRAY || items.type == MP_NIL;
    mp_each(it, items) is_list &= mp_str(mp_path(it.value, "metadata.name")).n > 0;
    if (!is_list) return error_set(err, E_INVALID, "the response is not a list of objects");
    *out = (struct list_page){items, mp_str(mp_path(response, "metadata.resourceVersion"))};
    list_pager_resume(p, response);
    return 0;
}

void list_pager_resume(struct list_pager *p, struct mp response)
{
    buf_clear(&p->token);
    buf_printf(&p->token, "%.*s", STR_ARGS(mp_str(mp_path(response, "metadata.continue"))));
}

void list_pager_free(struct list_pager *p)
{
    buf_free(&p->token);
}
