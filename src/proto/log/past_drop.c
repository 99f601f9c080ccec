#include "proto/log/past_drop.h"

#include "proto/record/layout.h"

static const struct record_layout rule_layout =
    LAYOUT_MAP(kept_rule, MEMBER(kept_rule, what, "what"), MEMBER(kept_rule, since_ms, "since"));

static const struct record_layout drop_layout = LAYOUT_MAP(
    past_drop, MEMBER(past_drop, policy, "policy"), MEMBER(past_drop, revision, "revision"),
    MEMBER(past_drop, time_ms, "time"), MEMBER_BYTES(past_drop, state, "state"),
    MEMBER(past_drop, kept_bytes, "keptBytes", .empty = RECORD_EMPTY_OMITTED),
    MEMBER_STRUCTS(past_drop, rules, rule_count, &rule_layout, "kept",
                   .empty = RECORD_EMPTY_OMITTED),
    MEMBER(past_drop, decided, "decided", .empty = RECORD_EMPTY_OMITTED));

void past_drop_write(const struct past_drop *d, struct buf *out)
{
    record_write(out, FIELD_STRUCT(NULL, &drop_layout, d));
}

bool past_drop_read(struct mp value, struct past_drop *out)
{
    *out = (struct past_drop){0};
    return record_read(&drop_layout, value, out, NULL) == 0 && out->revision;
}
