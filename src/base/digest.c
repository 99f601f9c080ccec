#include "base/digest.h"

#include "base/blake2b.h"
#include "base/work.h"

#include <sodium.h>
#include <string.h>

/* Older versions of clang declare the CRC intrinsics only if the whole program may use them. */
#if defined(__aarch64__) && (!defined(__clang__) || __clang_major__ >= 16)
#define HAS_ARM_CRC
#include <arm_acle.h>
#include <sys/auxv.h>
#endif

struct digest digest_of_parts(const struct digest_part *parts, size_t count)
{
    struct blake2b b;
    struct digest d;
    blake2b_init(&b);
    for (size_t i = 0; i < count; i++) blake2b_add(&b, parts[i].bytes, parts[i].n);
    blake2b_end(&b, (unsigned char *)&d);
    return d;
}

struct digest digest_of(const void *bytes, size_t n)
{
    return digest_of_parts(&(struct digest_part){bytes, n}, 1);
}

void digest_add(struct digest *sum, const struct digest *d)
{
    for (int i = 0; i < 4; i++) sum->lane[i] += d->lane[i];
}

void digest_sub(struct digest *sum, const struct digest *d)
{
    for (int i = 0; i < 4; i++) sum->lane[i] -= d->lane[i];
}

bool digest_equal(const struct digest *a, const struct digest *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

void digest_hex(const struct digest *d, char out[DIGEST_HEX])
{
    sodium_bin2hex(out, DIGEST_HEX, (const unsigned char *)d, sizeof *d);
}

static uint32_t crc32c_table[256];

__attribute__((constructor(102))) static void crc32c_fill(void)
{
    for (uint32_t i = 0; i < 256; i++) {
        uint32_t c = i;
        for (int k = 0; k < 8; k++) c = c & 1 ? (c >> 1) ^ 0x82f63b78U : c >> 1;
        crc32c_table[i] = c;
    }
}

static uint32_t crc32c_plain(uint32_t c, const unsigned char *p, size_t n)
{
    while (n--) c = crc32c_table[(c ^ *p++) & 0xff] ^ (c >> 8);
    return c;
}

#ifdef __x86_64__
/* The CRC32 instruction has a latency of three cycles, but the CPU can start one in every cycle. Three parts of
 * CRC_PART bytes are therefore checksummed in parallel and then combined. This works because a CRC is linear; the table
 * advances a CRC over CRC_PART zero bytes. */
enum { CRC_PART = 256 };
static uint32_t crc32c_behind_part[4][256];

__attribute__((constructor(103))) static void crc32c_fill_parts(void)
{
    static const unsigned char zeros[CRC_PART];
    for (unsigned bit = 0; bit < 32; bit++) {
        uint32_t *row = crc32c_behind_part[bit / 8], one = 1u << bit % 8;
        uint32_t behind = crc32c_plain(1u << bit, zeros, CRC_PART);
        for (uint32_t lower = 0; lower < one; lower++) row[one | lower] = behind ^ row[lower];
    }
}

static uint64_t crc32c_join(uint64_t first, uint64_t second)
{
    for (unsigned i = 0; i < 4; i++) second ^= crc32c_behind_part[i][first >> 8 * i & 0xff];
    return second;
}

__attribute__((target("sse4.2"))) static uint64_t crc32c_word(uint64_t c, const unsigned char *p)
{
    uint64_t word;
    memcpy(&word, p, sizeof word);
    return __builtin_ia32_crc32di(c, word);
}

__attribute__((target("sse4.2"))) static uint32_t crc32c_sse(uint32_t c, const unsigned char *p,
                                                             size_t n)
{
    uint64_t wide = c;
    for (; n >= 3 * CRC_PART; n -= 3 * CRC_PART, p += 3 * CRC_PART) {
        uint64_t second = 0, third = 0;
        for (size_t i = 0; i < CRC_PART; i += 8) {
            wide = crc32c_word(wide, p + i);
            second = crc32c_word(second, p + CRC_PART + i);
            third = crc32c_word(third, p + 2 * CRC_PART + i);
        }
        wide = crc32c_join(crc32c_join(wide, second), third);
    }
    for (; n >= 8; n -= 8, p += 8) wide = crc32c_word(wide, p);
    c = (uint32_t)wide;
    while (n--) c = __builtin_ia32_crc32qi(c, *p++);
    return c;
}
#elif defined(HAS_ARM_CRC)
/* The CRC instructions are optional in ARMv8.0, so the caller checks for them. */
__attribute__((target("+crc"))) static uint32_t crc32c_arm(uint32_t c, const unsigned char *p,
                                                           size_t n)
{
    for (uint64_t word; n >= 8; n -= 8, p += 8) {
        memcpy(&word, p, sizeof word);
        c = __crc32cd(c, word);
    }
    while (n--) c = __crc32cb(c, *p++);
    return c;
}
#endif

uint32_t crc32c(uint32_t seed, const void *bytes, size_t n)
{
    work_add(n / 8);
#ifdef __x86_64__
    if (__builtin_cpu_supports("sse4.2")) return ~crc32c_sse(~seed, bytes, n);
#elif defined(HAS_ARM_CRC)
    if (getauxval(AT_HWCAP) & HWCAP_CRC32) return ~crc32c_arm(~seed, bytes, n);
#endif
    return ~crc32c_plain(~seed, bytes, n);
}
