#include "node/pod/relist.h"

bool relist_is_quiet(struct relist *r, struct relist_stream stream, uint64_t now_ms)
{
    if (stream.news != r->news || !stream.is_open) r->news_ms = now_ms;
    if (stream.news != r->news) r->has_missed = false;
    r->news = stream.news;
    return !r->has_missed && now_ms - r->news_ms >= RELIST_AFTERMATH_MS;
}
