#include "node/network/report/notices.h"

#include "base/mem.h"

#include <stdio.h>

enum { TEXT_MAX = 900 }; /* The message of an Event is limited to 1,024 bytes. */

static bool repeats_last(const struct notices *all, enum notice_type type,
                         const struct view_object *object)
{
    const struct notice *last = all->count ? &all->items[all->count - 1] : NULL;
    return last && object && last->type == type && view_object_same(&last->object, object);
}

void notices_add(struct notices *all, enum notice_type type, const struct view_object *object,
                 const char *format, ...)
{
    char text[TEXT_MAX];
    va_list args;
    if (!all || repeats_last(all, type, object)) return;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    for (char *at = text; *at; at++)
        if ((unsigned char)*at < ' ' || (unsigned char)*at > '~') *at = '?';
    mem_grow(all->items, all->count, all->cap, 4);
    struct notice *notice = &all->items[all->count++];
    *notice = (struct notice){.type = type, .text = mem_strdup(text)};
    if (object) notice->object = *object;
}

void notices_append(struct notices *all, const struct notices *more)
{
    for (size_t i = 0; i < more->count; i++) {
        const struct notice *notice = &more->items[i];
        notices_add(all, notice->type, notice->object.type ? &notice->object : NULL, "%s",
                    notice->text);
    }
}

void notices_free(struct notices *all)
{
    for (size_t i = 0; i < all->count; i++) mem_free(all->items[i].text);
    mem_free(all->items);
    *all = (struct notices){0};
}
