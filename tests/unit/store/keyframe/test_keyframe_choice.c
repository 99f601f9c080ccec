/* Which keyframes are found, kept and refused. */
#include "store/small_log.h"

#include "store/keyframe/large_keyframe.h"
#include "store/room.h"

/* Writes the keyframes of the entries 4, 8 and so on up to 24. */
static void six_keyframes(struct scratch *t)
{
    small_log(t);
    for (uint64_t index = 4; index <= 24; index += 4) assert_ok(t, write_keyframe(t, index));
}

static void pruning_keeps_what_history_and_repairs_need(void **state)
{
    struct scratch *t = *state;
    const struct {
        uint64_t first, spacing;
        struct log_range hole;
        const char *kept;
    } rows[] = {
        {.first = 1, .kept = "240.mdb"},
        {.first = 1, .spacing = 8, .kept = "80.mdb 160.mdb 240.mdb"},
        {.first = 9, .kept = "80.mdb 240.mdb"},
        {.first = 9, .spacing = 9, .kept = "80.mdb 200.mdb 240.mdb"},
        {.first = 11, .kept = "40.mdb 120.mdb 240.mdb"},
        {.first = 1, .hole = {7, 12}, .kept = "120.mdb 240.mdb"},
        {.first = 1, .hole = {7, 13}, .kept = "160.mdb 240.mdb"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        six_keyframes(t);
        assert_ok(t, store_drop_before(t->store, rows[i].first, &t->err));
        assert_ok(t, store_holes_set(t->store, rows[i].hole, &rows[i].hole, 1, true, &t->err));
        fail_once("unlink *", EIO);
        assert_fails(t, keyframe_prune(t->store, 1, rows[i].spacing, &t->err), E_IO,
                     "cannot remove");
        assert_ok(t, keyframe_prune(t->store, 1, rows[i].spacing, &t->err));
        assert_string_equal(listing(t, "keyframes"), rows[i].kept);
    }
    file_put(keyframe_file(t, 160), "damaged", 7);
    assert_ok(t, write_keyframe(t, 14));
    assert_ok(t, keyframe_prune(t->store, 0, 0, &t->err));
    assert_string_equal(listing(t, "keyframes"), "140.mdb 160.mdb");
}

static void searches_pass_over_damaged_and_vanished_files(void **state)
{
    struct scratch *t = *state;
    struct keyframe_place base;
    struct keyframe *k;
    six_keyframes(t);
    assert_fails(t, keyframe_find_base(t->store, &base, &t->err), E_NOTFOUND,
                 "no snapshot is recent enough");
    assert_ok(t, store_drop_before(t->store, 9, &t->err));
    file_put(keyframe_file(t, 80), "damaged", 7);
    scratch_flip(keyframe_file(t, 160), 100, 1);
    fail_always("open *120.mdb", ENOENT);
    assert_ok(t, keyframe_find_base(t->store, &base, &t->err));
    assert_true(base.revision == 160 && base.index == 16);
    assert_string_equal(take_notes(t), "k80");
    assert_ok(t, keyframe_find_from(t->store, 5, &k, &t->err));
    assert_int_equal(keyframe_meta(k)->index, 20);
    keyframe_close(k);
    assert_string_equal(take_notes(t), "k80 k160");
    keyframe_discard(t->store, 40);
    assert_marks(keyframe_damaged, 2,
                 assert_fails(t, keyframe_open(t->store, 199, &k, &t->err), E_CORRUPT,
                              "160.mdb: checksum mismatch"));
    assert_string_equal(take_notes(t), "k80 k160");
    assert_int_equal(keyframe_open(t->store, 199, &k, NULL), E_CORRUPT);
    assert_fails(t, keyframe_open(t->store, 79, &k, &t->err), E_NOTFOUND, "there is no snapshot");
    assert_fails(t, keyframe_find_from(t->store, 25, &k, &t->err), E_NOTFOUND, "from entry 25 on");
}

static void sizes_are_given_with_or_without_compression(void **state)
{
    struct scratch *t = *state;
    struct keyframe *k;
    size_t n = 1;
    empty_log(t);
    assert_ok(t, write_keyframe(t, 1));
    assert_ok(t, write_keyframe(t, 2));
    const uint64_t size = scratch_size(keyframe_file(t, 10));
    assert_ok(t, keyframe_set_compressed(t->store, 20, true, &t->err));
    assert_ok(t, keyframe_open(t->store, 20, &k, &t->err));
    assert_int_equal(keyframe_disk_bytes(k), scratch_size(keyframe_file(t, 20)));
    assert_int_equal(keyframe_bytes_up_to(t->store, 19), size);
    assert_int_equal(keyframe_bytes_up_to(t->store, 20), size + keyframe_disk_bytes(k));
    assert_ok(t, keyframe_file_read(k, size + 1, (char[1]){0}, 1, &n, &t->err));
    assert_int_equal(n, 0);
    keyframe_close(k);
    assert_ok(t, keyframe_open(t->store, 10, &k, &t->err));
    fail_once("pread *", EINTR);
    assert_ok(t, keyframe_file_read(k, 0, (char[1]){0}, 1, &n, &t->err));
    assert_int_equal(recorded_calls(), 2);
    keyframe_close(k);
    file_put(keyframe_file(t, 30), "ab", 2);
    assert_ok(t, keyframe_trailer_add(keyframe_file(t, 30), &(struct keyframe_meta){0}, &t->err));
    assert_int_equal(keyframe_largest_bytes(t->store), size - sizeof(struct keyframe_trailer));
    const size_t estimates[][2] = {{0, 30}, {2024, 2560}, {2025, 4096}, {4072, 4096}, {4073, 8192}};
    for (size_t i = 0; i < COUNT_OF(estimates); i++)
        assert_int_equal(keyframe_record_bytes(estimates[i][0]), estimates[i][1]);
}

/* Gives a keyframe another size, and a trailer that matches its bytes. */
static void reseal(struct scratch *t, uint64_t revision, uint64_t size)
{
    assert_int_equal(
        truncate(keyframe_file(t, revision), (off_t)(size - sizeof(struct keyframe_trailer))), 0);
    assert_ok(
        t, keyframe_trailer_add(keyframe_file(t, revision), &(struct keyframe_meta){0}, &t->err));
}

static void a_large_keyframe_is_verified_and_freed_separately(void **state)
{
    struct scratch *t = *state;
    struct large_keyframe file;
    struct keyframe *k;
    struct buf held = BUF_INIT;
    six_keyframes(t);
    reseal(t, 80, LARGE_KEYFRAME_BYTES);
    for (uint64_t revision = 0; revision <= 160; revision += 40)
        assert_int_equal(large_keyframe_find(t->store, revision, &file), revision == 80);
    for (uint64_t revision = 120; revision <= 160; revision += 40) {
        file_put(keyframe_file(t, revision), "cut", 3);
        assert_int_equal(large_keyframe_find(t->store, revision, &file), revision == 120);
        assert_fails(t, large_keyframe_verify(&file, &t->err), E_CORRUPT, "trailer is damaged");
    }
    fail_once("opendir *", EIO);
    assert_false(large_keyframe_find(t->store, 80, &file));
    assert_true(large_keyframe_find(t->store, 119, &file));
    record_calls("pread *");
    assert_ok(t, large_keyframe_open(&file, &k, &t->err));
    assert_int_equal(recorded_calls(), 0);
    keyframe_close(k);
    for (int i = 0; i < 4; i++) {
        struct large_keyframe other = file;
        other.stat.st_ino += i == 0;
        other.stat.st_size += i == 1;
        other.stat.st_ctim.tv_sec += i == 2;
        other.stat.st_ctim.tv_nsec += i == 3;
        assert_fails(t, large_keyframe_open(&other, &k, &t->err), E_BUSY, "has changed");
    }
    assert_ok(t, large_keyframes_prune(t->store, 1, 0, &held, &t->err));
    assert_int_equal(held.len, sizeof(int));
    assert_string_equal(listing(t, "keyframes"), "120.mdb 160.mdb 240.mdb");
    large_keyframes_release(&held);
}

/* Replaces one value of the keyframe 50, so that only the checks of its records can notice. */
static void replace_value(struct scratch *t, size_t key, struct str value)
{
    MDB_env *env;
    MDB_txn *txn;
    assert_ok(t, write_keyframe(t, 5));
    assert_ok(
        t, segment_env_open(keyframe_file(t, 50), MDB_NOLOCK | MDB_NOSYNC, 1 << 24, &env, &t->err));
    assert_ok(t, mdb_txn_begin(env, NULL, 0, &txn));
    MDB_val name = {sizeof key, &key};
    assert_ok(t, value.p ? mdb_put(txn, STORE_DBI, &name, &(MDB_val){value.n, (char *)value.p}, 0)
                         : mdb_del(txn, STORE_DBI, &name, NULL));
    assert_ok(t, mdb_txn_commit(txn));
    segment_env_close(env);
    reseal(t, 50, scratch_size(keyframe_file(t, 50)) + sizeof(struct keyframe_trailer));
}

static void records_are_checked_although_the_file_has_the_right_checksum(void **state)
{
    struct scratch *t = *state;
    const uint32_t empty = keyframe_record_crc(2, STR(""));
    const struct {
        size_t key;
        struct str value;
        const char *words;
    } rows[] = {
        {0, STR(""), "header is damaged"},
        {0, {0}, "record 0: MDB_NOTFOUND"},
        {2, {0}, "record 2: MDB_NOTFOUND"},
        {2, STR("abc"), "record 2: wrong length"},
        {2, STR("abcd"), "record 2: checksum mismatch"},
        {2, {(const char *)&empty, 4}, "do not match the checksum"},
    };
    empty_log(t);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct keyframe_incoming *in;
        replace_value(t, rows[i].key, rows[i].value);
        buf_auto struct buf file = file_bytes(keyframe_file(t, 50));
        assert_ok(t, keyframe_receive(t->store, file.len, &in, &t->err));
        assert_ok(t, keyframe_receive_write(in, 0, file.data, file.len, &t->err));
        assert_fails(t, keyframe_receive_finish(in, &(struct keyframe_meta){0}, &t->err), E_CORRUPT,
                     rows[i].words);
        assert_fails(t, keyframe_rewrite(t->store, 50, keep_records, NULL, &t->err), E_CORRUPT,
                     rows[i].words);
        assert_int_equal(keyframe_set_compressed(t->store, 50, true, &t->err), E_CORRUPT);
        assert_int_equal(store_verify(t->store, NULL, NULL, &t->err), E_CORRUPT);
    }
}

static void each_field_of_the_head_and_the_trailer_is_checked(void **state)
{
    struct scratch *t = *state;
    struct keyframe_meta meta = {.configuration = STR("")};
    struct keyframe_head head;
    buf_auto struct buf bytes = BUF_INIT;
    uint32_t crc;
    buf_puts(&bytes, "before");
    keyframe_head_encode(&meta, 7, &bytes);
    const int codes[] = {0, E_CORRUPT, E_CORRUPT, E_UNSUPPORTED};
    for (size_t i = 0; i < COUNT_OF(codes); i++) {
        memcpy(&head, bytes.data + 6, sizeof head);
        head.configuration_length += i == 2;
        head.format += i == 3;
        if (i) head.crc = crc32c(0, (char *)&head + 4, sizeof head - 4) + (i == 1);
        assert_int_equal(keyframe_head_decode(&head, sizeof head, &meta, &crc), codes[i]);
    }
    for (int i = 0; i < 5; i++) {
        struct keyframe_trailer two[2] = {[1] = {.magic = {'k', 'e', 'y', 'f', 'r', 'a', 'm', 'e'},
                                                 .size = i == 4 ? 0 : sizeof *two}};
        two[1].magic[0] += i == 1;
        two[1].size += i == 2;
        two[1].crc = crc32c(0, &two[1], offsetof(struct keyframe_trailer, crc)) + (i == 3);
        file_put(path_of(t, "file"), two + (i == 4), i == 4 ? sizeof *two : sizeof two);
        assert_int_equal(keyframe_trailer_read(path_of(t, "file"), two, &t->err),
                         i ? E_CORRUPT : 0);
    }
}

static void a_peer_must_keep_to_a_possible_size(void **state)
{
    struct scratch *t = *state;
    struct keyframe_incoming *in;
    empty_log(t);
    assert_fails(t, keyframe_receive(t->store, 40, &in, &t->err), E_INVALID, "size of 40 bytes");
    assert_fails(t, keyframe_receive(t->store, 1ull << 63, &in, &t->err), E_INVALID,
                 "invalid snapshot size");
    assert_ok(t, keyframe_receive(t->store, 41, &in, &t->err));
    assert_ok(t, keyframe_receive_write(in, 41, "", 0, &t->err));
    assert_fails(t, keyframe_receive_write(in, 42, "", 0, &t->err), E_INVALID, "beyond the end");
    assert_fails(t, keyframe_receive_write(in, 40, "ab", 2, &t->err), E_INVALID, "beyond the end");
    keyframe_receive_abandon(in);
}

static void a_writer_commits_after_each_mebibyte(void **state)
{
    struct scratch *t = *state;
    static char record[(1 << 20) + 7];
    char voters[] = "voters";
    struct keyframe_writer *w;
    struct keyframe *k;
    empty_log(t);
    record[sizeof record - 1] = 1;
    assert_ok(
        t, keyframe_create(t->store,
                           &(struct keyframe_meta){.revision = 1, .configuration = str_of(voters)},
                           &w, &t->err));
    voters[0] = 0;
    const size_t steps[][2] = {{(1 << 20) - 20, 0}, {0, 0}, {sizeof record, 1}, {1, 1}, {1, 0}};
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        record_calls("mdb_txn_commit *");
        assert_ok(t, keyframe_add(w, (struct str){record, steps[i][0]}, &t->err));
        assert_int_equal(recorded_calls(), steps[i][1]);
    }
    assert_ok(t, keyframe_finish(w, &t->err));
    assert_ok(t, keyframe_set_compressed(t->store, 1, true, &t->err));
    assert_ok(t, keyframe_open(t->store, 1, &k, &t->err));
    assert_true(str_eq(keyframe_meta(k)->configuration, STR("voters")));
    keyframe_close(k);
}

static void a_keyframe_with_a_later_index_stays_only_if_it_is_intact(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    for (int is_damaged = 0; is_damaged < 2; is_damaged++) {
        file_put(keyframe_file(t, 50), "ab", 2);
        assert_ok(t, keyframe_trailer_add(keyframe_file(t, 50), &(struct keyframe_meta){.index = 6},
                                          &t->err));
        if (is_damaged) scratch_flip(keyframe_file(t, 50), 0, 1);
        record_calls("rename *");
        assert_ok(t, write_keyframe(t, 5));
        assert_int_equal(recorded_calls(), is_damaged);
    }
    assert_ok(t, read_keyframe(t, 5));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(pruning_keeps_what_history_and_repairs_need),
        small_story(searches_pass_over_damaged_and_vanished_files),
        small_story(sizes_are_given_with_or_without_compression),
        small_story(a_large_keyframe_is_verified_and_freed_separately),
        small_story(records_are_checked_although_the_file_has_the_right_checksum),
        small_story(each_field_of_the_head_and_the_trailer_is_checked),
        small_story(a_peer_must_keep_to_a_possible_size),
        small_story(a_writer_commits_after_each_mebibyte),
        small_story(a_keyframe_with_a_later_index_stays_only_if_it_is_intact),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
