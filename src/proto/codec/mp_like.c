#include "proto/codec/mp_like.h"

#include "base/work.h"
#include "proto/codec/mp.h"

enum {
    TAG_FIRST_LONG = 0xc4,
    TAG_STR8 = 0xd9,
    TAG_STR16 = 0xda,
    AFTER_TAG_MAX = MP_HOLE_BYTES - 1
};

/* Returns false if no reading of the preceding bytes makes this one a part of a length or of a long number. */
static bool may_follow_tag(const unsigned char *bytes, size_t at)
{
    for (size_t back = 1; back <= AFTER_TAG_MAX && back <= at; back++) {
        unsigned tag = bytes[at - back];
        size_t reach = tag == TAG_STR8 ? 1 : tag == TAG_STR16 ? 2 : AFTER_TAG_MAX;
        if (tag >= TAG_FIRST_LONG && back <= reach) return true;
    }
    return false;
}

/* A byte below 0x80 that does not belong to a tag is a small integer, an ASCII character or binary content. In each
 * case, any other such byte is just as valid in its place. */
static bool differ_harmlessly(const unsigned char *bytes, const unsigned char *valid, size_t n)
{
    enum { BLOCK = 256 };
    work_add(n / 16);
    for (size_t start = 0; start < n; start += BLOCK) {
        size_t end = n - start < BLOCK ? n : start + BLOCK;
        if (!memcmp(bytes + start, valid + start, end - start)) continue;
        for (size_t at = start; at < end; at++)
            if (bytes[at] != valid[at] &&
                ((bytes[at] | valid[at]) >= 0x80 || may_follow_tag(valid, at)))
                return false;
    }
    return true;
}

bool mp_valid_like(struct str bytes, struct str valid)
{
    return (bytes.n == valid.n && differ_harmlessly((const unsigned char *)bytes.p,
                                                    (const unsigned char *)valid.p, bytes.n)) ||
           mp_valid(bytes.p, bytes.n);
}
