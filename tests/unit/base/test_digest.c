/* Digests are those of libsodium's BLAKE2b, however the bytes are divided into parts. */
#include "base/blake2b_lanes.h"
#include "base/digest.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

enum { LONGEST = 700 };

static void check(const unsigned char *bytes, size_t n, unsigned *seed)
{
    struct digest expected;
    crypto_generichash((unsigned char *)&expected, sizeof expected, bytes, n, NULL, 0);
    struct digest whole = digest_of(bytes, n);
    assert_memory_equal(&whole, &expected, sizeof expected);
    size_t first = n ? (size_t)rand_r(seed) % (n + 1) : 0;
    size_t second = n > first ? (size_t)rand_r(seed) % (n - first + 1) : 0;
    struct digest_part parts[] = {
        {bytes, first}, {bytes + first, second}, {bytes + first + second, n - first - second}};
    struct digest divided = digest_of_parts(parts, 3);
    assert_memory_equal(&divided, &expected, sizeof expected);
}

static void any_length_in_any_parts(void **state)
{
    (void)state;
    unsigned char bytes[LONGEST];
    unsigned seed = 3;
    print_message("seed %u\n", seed);
    for (size_t i = 0; i < LONGEST; i++) bytes[i] = (unsigned char)rand_r(&seed);
    for (size_t n = 0; n <= LONGEST; n++)
        for (int i = 0; i < 5; i++) check(bytes, n, &seed);
}

/* As many as there are, of any length, in any parts, with each width of vectors that this processor has. */
static void many_at_once_are_the_same(void **state)
{
    (void)state;
    enum { JOBS = 21, PARTS = 4, ROUNDS = 4000 };
    unsigned char bytes[2 * LONGEST];
    unsigned seed = 7;
    print_message("seed %u\n", seed);
    for (size_t i = 0; i < sizeof bytes; i++) bytes[i] = (unsigned char)rand_r(&seed);
    for (int round = 0; round < ROUNDS; round++) {
        struct digest_part parts[JOBS][PARTS];
        struct digest_job jobs[JOBS];
        struct digest got[JOBS];
        size_t count = (size_t)rand_r(&seed) % (JOBS + 1);
        for (size_t i = 0; i < count; i++) {
            jobs[i] = (struct digest_job){parts[i], (size_t)rand_r(&seed) % (PARTS + 1), &got[i]};
            for (size_t k = 0; k < jobs[i].count; k++) {
                bool even = rand_r(&seed) % 4 == 0; /* whole blocks are a case of their own */
                size_t n = even ? (size_t)rand_r(&seed) % 5 * 128 : (size_t)rand_r(&seed) % LONGEST;
                parts[i][k] = (struct digest_part){bytes + rand_r(&seed) % LONGEST, n};
            }
        }
        digest_many_in_lanes(jobs, count, round % 2 ? 8 : 4);
        for (size_t i = 0; i < count; i++) {
            struct digest one = digest_of_parts(jobs[i].parts, jobs[i].count);
            assert_memory_equal(&got[i], &one, sizeof one);
        }
    }
}

static uint32_t crc_bit_by_bit(uint32_t seed, const unsigned char *bytes, size_t n)
{
    uint32_t c = ~seed;
    for (size_t i = 0; i < n; i++) {
        c ^= bytes[i];
        for (int k = 0; k < 8; k++) c = c & 1 ? c >> 1 ^ 0x82f63b78U : c >> 1;
    }
    return ~c;
}

static void checksums_are_crc32c_at_any_length_and_address(void **state)
{
    (void)state;
    unsigned char bytes[4 * LONGEST];
    unsigned seed = 5;
    assert_int_equal(crc32c(0, "123456789", 9), 0xe3069283);
    for (size_t i = 0; i < sizeof bytes; i++) bytes[i] = (unsigned char)rand_r(&seed);
    for (size_t n = 0; n + 8 <= sizeof bytes; n++) {
        uint32_t first = (uint32_t)rand_r(&seed);
        assert_int_equal(crc32c(first, bytes + n % 7, n), crc_bit_by_bit(first, bytes + n % 7, n));
    }
}

static void columns_and_words_are_the_same(void **state)
{
    (void)state;
    unsigned seed = 29;
    print_message("seed %u\n", seed);
    uint64_t words[8] = {0}, columns[8] = {0};
    unsigned char bytes[128 + 8];
    for (int round = 0; round < 500; round++) {
        for (size_t i = 0; i < sizeof bytes; i++) bytes[i] = (unsigned char)rand_r(&seed);
        uint64_t count = words[3];
        if (!blake2b_columns_hash(columns, bytes + round % 8, count, round % 3 == 0)) return;
        blake2b_words_hash(words, bytes + round % 8, count, round % 3 == 0);
        assert_memory_equal(words, columns, sizeof words);
    }
}

int main(void)
{
    if (sodium_init() < 0) return 1;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_length_in_any_parts),
        cmocka_unit_test(checksums_are_crc32c_at_any_length_and_address),
        cmocka_unit_test(columns_and_words_are_the_same),
        cmocka_unit_test(many_at_once_are_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
