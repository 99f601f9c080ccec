#include "raft/wire/stall_notice.h"

#include "base/printable.h"
#include "proto/record/layout.h"

#define STALL_MAGIC "logship-stall"

// clang-format off
static const struct record_layout stall_notice_layout = LAYOUT_MAP(stall_notice,
    MEMBER(stall_notice, cluster, "cluster"),
    MEMBER(stall_notice, member, "member"),
    MEMBER(stall_notice, term, "term"),
    MEMBER(stall_notice, leads, "leads"),
    MEMBER(stall_notice, is_busy, "busy"),
    MEMBER(stall_notice, turn_ms, "milliseconds"),
    MEMBER(stall_notice, culprit, "culprit"));
// clang-format on

void stall_notice_write(const struct stall_notice *n, struct buf *out)
{
    record_write(out, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, STALL_MAGIC),
                                  FIELD_STRUCT(NULL, &stall_notice_layout, n)));
}

bool stall_notice_read(struct str frame, struct stall_notice *out)
{
    if (!mp_valid(frame.p, frame.n)) return false;
    struct mp root = mp_read(frame.p, frame.n);
    *out = (struct stall_notice){0};
    if (!mp_is(mp_at(root, 0), STALL_MAGIC) ||
        record_read(&stall_notice_layout, mp_at(root, 1), out, NULL))
        return false;
    out->culprit[printable_span(str_of(out->culprit), PRINTABLE_LINE)] = '\0';
    return out->member != 0;
}
