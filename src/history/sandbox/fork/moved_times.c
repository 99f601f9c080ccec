#include "history/sandbox/fork/moved_times.h"

#include "proto/scalar/timefmt.h"

static bool is_time(struct str key)
{
    return key.n >= 4 && memcmp(key.p + key.n - 4, "Time", 4) == 0;
}

static void put_moved(struct str key, struct mp v, int64_t later_s, struct buf *out)
{
    int64_t us;
    char text[TIME_TEXT];
    if (v.type == MP_MAP || v.type == MP_ARRAY) {
        if (v.type == MP_MAP)
            mp_put_map(out, v.count);
        else
            mp_put_array(out, v.count);
        mp_each(it, v) {
            if (v.type == MP_MAP) mp_put_str(out, it.key);
            put_moved(it.key, it.value, later_s, out);
        }
    } else if (v.type == MP_STR && is_time(key) && time_parse(v.s, &us)) {
        time_format_s(us / 1000000 + later_s, text);
        mp_put_z(out, text);
    } else {
        mp_put(out, v);
    }
}

struct doc *moved_times(const struct doc *status, int64_t later_s)
{
    buf_auto struct buf out = BUF_INIT;
    put_moved((struct str){0}, doc_root(status), later_s, &out);
    return doc_from_buf(&out);
}
