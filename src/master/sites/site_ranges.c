/* Decides when a standby master asks for ranges (site_window.h), and checks their responses.
 *
 * Responses to ranges arrive in any order, so they carry only entries or parts of a keyframe. For the rest, such as
 * new keys, a diverged log or an error, the standby master goes back to a single request. */
#include "master/sites/sites_internal.h"

#include "base/trace.h"

static uint64_t ranges_position(const struct site_copy *c)
{
    return c->state_size ? c->state_offset : c->index;
}

void site_ranges_fill_request(struct sites *s, const struct site_range *range,
                              struct site_message *m)
{
    const struct site_copy *c = &s->copy;
    m->cargo = SITE_CARGO_ASK;
    m->after = range && !c->state_size ? range->after : c->index;
    m->until = range ? range->until : 0;
    if (!range) m->chain = store_bounds(s->core->store).chain;
    m->state_revision = c->state_revision;
    m->state_offset = range && c->state_size ? range->after : c->state_offset;
    m->state_size = c->state_size;
}

void site_ranges_reset(struct sites *s)
{
    site_window_clear(&s->copy.window);
    s->copy.span = 0;
}

const struct site_range *site_ranges_plan(struct sites *s, const struct site_peer *source)
{
    struct site_copy *c = &s->copy;
    uint64_t end = c->state_size ? c->state_size : source->report.index;
    uint64_t position = c->delivery ? c->delivery_end : ranges_position(c);
    /* A source that has nothing new cannot fill the gap before the ranges of an earlier source. */
    if (!source->report.serves_ranges || c->has_other_keys ||
        (c->window.count && !c->window.in_flight && !c->delivery && end <= position))
        site_ranges_reset(s);
    return c->span ? site_window_plan(&c->window, position, end, c->span, core_now_ms(s->core))
                   : NULL;
}

static bool range_continues_copy(struct sites *s, const struct site_message *m)
{
    const struct site_copy *c = &s->copy;
    const struct digest chain = store_bounds(s->core->store).chain;
    struct site_report own;
    sites_describe(s, &own);
    if (m->report.branch != own.branch || !digest_equal(&m->report.keys, &own.keys)) return false;
    if (c->state_size) return m->cargo == SITE_CARGO_STATE && m->state_offset == c->state_offset;
    return m->cargo == SITE_CARGO_RECORDS && digest_equal(&m->chain_before, &chain);
}

void site_ranges_deliver(struct sites *s)
{
    struct site_copy *c = &s->copy;
    struct site_range range;
    struct site_message m;
    struct error err;
    if (c->delivery || s->is_leaving || s->is_unsaved ||
        !site_window_take(&c->window, ranges_position(c), &range))
        return;
    int rc = site_message_read(buf_str(&range.response), &m, &err);
    if (!rc && range_continues_copy(s, &m)) rc = site_copy_receive(s, &m, range.sent_ms, &err);
    if (rc) trace_debug("sites", "a range of the source's log cannot be used: %s", err.text);
    if (!c->delivery) site_ranges_reset(s);
    buf_free(&range.response);
}
