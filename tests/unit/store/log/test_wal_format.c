/* A power failure must never look like damage, and damage must never look like a write that was not acknowledged. */
#include "store/scratch.h"

#include "store/log/record.h"
#include "store/log/wal_view.h"

enum { BLOCKS = 12, BYTES = BLOCKS * WAL_BLOCK };

struct file {
    char bytes[BYTES];
    uint32_t generation;
    uint16_t next_block;
    uint64_t first, last; /* The entries of the current generation. */
    size_t frame_at, frame_size;
};

static void file_write_frame(struct file *f, uint16_t count, uint16_t blocks, struct str records)
{
    const struct wal_frame frame = {.first_index = count ? f->last + 1 : 1,
                                    .generation = f->generation,
                                    .count = count,
                                    .first_block = f->next_block,
                                    .end_block = (uint16_t)(f->next_block + blocks),
                                    .file_blocks = BLOCKS};
    f->frame_at = (size_t)f->next_block * WAL_BLOCK;
    f->frame_size = (size_t)blocks * WAL_BLOCK;
    wal_frame_encode(&frame, records, f->bytes + f->frame_at);
    f->next_block = frame.end_block;
    f->last += count;
}

static void file_restart(struct file *f)
{
    f->generation++;
    f->next_block = 0;
    f->first = f->last + 1;
}

static void file_create(struct file *f)
{
    *f = (struct file){.generation = 1};
    file_write_frame(f, 0, BLOCKS, (struct str){0});
    file_restart(f);
}

static void file_append(struct file *f, uint64_t *seed)
{
    static const struct digest previous;
    buf_auto struct buf records = BUF_INIT;
    const uint16_t count = (uint16_t)(1 + dice(seed, dice(seed, 2) ? 2 : 12));
    for (uint64_t i = 1; i <= count; i++) {
        struct entry e;
        entry_make(&e, f->last + i, 1);
        record_encode(&e.record, &previous, buf_reserve(&records, record_size(&e.record)));
        records.len += record_size(&e.record);
        if (records.len % 2) buf_putc(&records, 0);
    }
    const uint16_t blocks = (uint16_t)((records.len + WAL_BLOCK_DATA - 1) / WAL_BLOCK_DATA);
    if (f->next_block + blocks > BLOCKS || (f->next_block && !dice(seed, 6))) file_restart(f);
    file_write_frame(f, count, blocks, buf_str(&records));
}

static void file_fill(struct file *f, uint64_t *seed)
{
    file_create(f);
    for (uint64_t n = dice(seed, 20); n; n--) file_append(f, seed);
}

static bool view_has(const struct wal_view *v, uint64_t first, uint64_t last)
{
    for (uint64_t index = first; index <= last; index++) {
        struct entry e;
        struct record r;
        const char *what;
        const struct str bytes = wal_view_record(v, index);
        entry_make(&e, index, 1);
        if (record_decode(bytes.p, bytes.n, index, &r, NULL, &what) || !entry_same(&r, &e.record))
            return false;
    }
    return true;
}

static void a_power_failure_leaves_the_frames_before_the_last_and_no_damage(void **state)
{
    (void)state;
    uint64_t seed = scratch_seed(), kept = 0, dropped = 0;
    static struct file f, old;
    for (int trial = 0; trial < scratch_trials(3000); trial++) {
        file_fill(&f, &seed);
        old = f;
        file_append(&f, &seed);
        const uint64_t odds = 1 + dice(&seed, 20), tears = dice(&seed, 3);
        for (size_t at = f.frame_at; at < f.frame_at + f.frame_size; at += WAL_SECTOR) {
            if (dice(&seed, odds)) continue;
            const size_t tear = dice(&seed, 2) < tears ? dice(&seed, WAL_SECTOR) : 0;
            const size_t from = at + (dice(&seed, 2) ? tear : 0);
            memcpy(f.bytes + from, old.bytes + from, WAL_SECTOR - tear);
        }
        struct wal_view *v = wal_view_parse((struct str){f.bytes, BYTES});
        const uint64_t last = wal_view_last(v);
        assert_false(v->contents.end_is_lost || v->contents.has_damage || v->remains.len);
        /* The entries of an earlier generation are in a segment, so the file need not have them. */
        if (last == f.last)
            assert_true(view_has(v, f.first, f.last));
        else if (last || f.generation == old.generation)
            assert_true(last == (old.next_block ? old.last : 0) &&
                        view_has(v, old.first, old.last));
        *(last == f.last ? &kept : &dropped) += 1;
        wal_view_release(v);
    }
    assert_true(kept > 100 && dropped > 100);
}

/* Returns the size of the damaged file. */
static size_t file_damage(struct file *f, uint64_t *seed)
{
    static const size_t sizes[] = {1, 1, 8, 100, WAL_SECTOR, WAL_BLOCK, 3 * WAL_BLOCK};
    const size_t size = sizes[dice(seed, COUNT_OF(sizes))], how = dice(seed, 5);
    size_t at = dice(seed, 2) ? f->frame_at + dice(seed, f->frame_size) : dice(seed, BYTES);
    if (dice(seed, 2)) at -= at % size;
    if (how == 4) return at;
    for (char *p = f->bytes + at; p < f->bytes + at + size && p < f->bytes + BYTES; p++)
        *p = (char)(how == 0   ? 0
                    : how == 1 ? ~*p
                    : how == 2 ? *p ^ 1 << dice(seed, 8)
                               : (int)dice(seed, 256));
    return BYTES;
}

static void damage_never_drops_an_acknowledged_entry_silently(void **state)
{
    (void)state;
    uint64_t seed = scratch_seed(), harmless = 0, known_end = 0, lost_end = 0;
    static struct file f;
    for (int trial = 0; trial < scratch_trials(5000); trial++) {
        file_fill(&f, &seed);
        file_append(&f, &seed);
        struct wal_view *v = wal_view_parse((struct str){f.bytes, file_damage(&f, &seed)});
        if (v->contents.end_is_lost) {
            lost_end++;
        } else {
            assert_int_equal(wal_view_last(v), f.last);
            *(view_has(v, f.first, f.last) ? &harmless : &known_end) += 1;
        }
        for (uint64_t index = f.first; index <= f.last; index++)
            assert_true(!wal_view_record(v, index).n || view_has(v, index, index));
        wal_view_release(v);
    }
    assert_true(harmless > 100 && known_end > 100 && lost_end > 100);
}

static void a_block_in_the_wrong_place_or_a_lost_write_is_damage(void **state)
{
    (void)state;
    uint64_t seed = 1;
    static struct file f, empty;
    file_create(&empty);
    do file_fill(&f, &seed);
    while (f.frame_at < 2 * WAL_BLOCK || f.next_block == BLOCKS);
    memcpy(f.bytes + (size_t)f.next_block * WAL_BLOCK, f.bytes, WAL_BLOCK);
    assert_true(wal_contents_of((struct str){f.bytes, BYTES}).end_is_lost);
    memcpy(f.bytes + (size_t)f.next_block * WAL_BLOCK, empty.bytes, WAL_BLOCK);
    memcpy(f.bytes, empty.bytes, WAL_BLOCK);
    struct wal_view *v = wal_view_parse((struct str){f.bytes, BYTES});
    assert_int_equal(wal_view_last(v), f.last);
    assert_int_equal(wal_view_record(v, f.first).n, 0);
    wal_view_release(v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_power_failure_leaves_the_frames_before_the_last_and_no_damage),
        cmocka_unit_test(damage_never_drops_an_acknowledged_entry_silently),
        cmocka_unit_test(a_block_in_the_wrong_place_or_a_lost_write_is_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
