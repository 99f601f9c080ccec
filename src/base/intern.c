#include "base/intern.h"

#include "base/buf.h"
#include "base/map.h"
#include "base/mem.h"

#include <pthread.h>

struct interned {
    uint32_t size;
    uint32_t holders; /* The number of holders, or PERMANENT. */
    char text[];
};
#define PERMANENT UINT32_MAX

static pthread_mutex_t intern_lock = PTHREAD_MUTEX_INITIALIZER;
static struct map intern_table;

static istr intern(struct str text, bool is_permanent)
{
    pthread_mutex_lock(&intern_lock);
    struct interned *e = map_get(&intern_table, text.p, text.n);
    if (!e) {
        e = mem_zalloc(sizeof *e + text.n + 1);
        e->size = (uint32_t)text.n;
        if (text.n) memcpy(e->text, text.p, text.n);
        map_put(&intern_table, e->text, text.n, e);
    }
    if (e->holders != PERMANENT) e->holders = is_permanent ? PERMANENT : e->holders + 1;
    pthread_mutex_unlock(&intern_lock);
    return e->text;
}

istr istr_get(struct str text)
{
    return intern(text, true);
}

istr istr_of(const char *z)
{
    return istr_get(str_of(z));
}

istr istr_printf(const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    return istr_get(buf_str(&text));
}

istr istr_find(struct str text)
{
    pthread_mutex_lock(&intern_lock);
    const struct interned *e = map_get(&intern_table, text.p, text.n);
    istr found = e && e->holders == PERMANENT ? e->text : NULL;
    pthread_mutex_unlock(&intern_lock);
    return found;
}

istr istr_hold(struct str text)
{
    return intern(text, false);
}

istr istr_retain(istr s)
{
    return istr_hold(istr_text(s));
}

void istr_release(istr s)
{
    if (!s) return;
    struct interned *e = container_of(s, struct interned, text);
    pthread_mutex_lock(&intern_lock);
    if (e->holders != PERMANENT && !--e->holders)
        mem_free(map_del(&intern_table, e->text, e->size));
    pthread_mutex_unlock(&intern_lock);
}

struct str istr_text(istr s)
{
    return (struct str){s, container_of(s, struct interned, text)->size};
}

size_t istr_count(void)
{
    pthread_mutex_lock(&intern_lock);
    size_t count = intern_table.count;
    pthread_mutex_unlock(&intern_lock);
    return count;
}
