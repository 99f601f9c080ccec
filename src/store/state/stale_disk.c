/* The file `past` holds the evidence for detecting stale disks. It has two identical 512-byte copies, which are written
 * in place and synced one after the other, so that it can be updated when the disk is full. */
#include "store/marks.h"
#include "store/state/state_internal.h"

#include "base/trace.h"

#include <assert.h>
#include <inttypes.h>

static const char evidence_name[] = "past";
[[gnu::nonstring]] static const char evidence_magic[8] = "past 01\n";

struct evidence_bytes {
    char magic[8];
    uint64_t sequence;
    struct stale_disk_evidence evidence;
};
enum { EVIDENCE_CRC = STALE_DISK_SIZE - sizeof(uint32_t) };
static_assert(sizeof(struct evidence_bytes) <= EVIDENCE_CRC, "one sector");
static_assert(sizeof(struct stale_disk_evidence) ==
                  40 + STORE_PEERS_MAX * (sizeof(struct store_peer) + sizeof(uint64_t)),
              "no padding: it is written as it is");

static void evidence_encode(const struct evidence_bytes *value, unsigned char out[STALE_DISK_SIZE])
{
    memset(out, 0, STALE_DISK_SIZE);
    memcpy(out, value, sizeof *value);
    memcpy(out, evidence_magic, sizeof evidence_magic);
    uint32_t crc = crc32c(0, out, EVIDENCE_CRC);
    memcpy(out + EVIDENCE_CRC, &crc, sizeof crc);
}

static bool evidence_decode(const unsigned char *bytes, struct evidence_bytes *out)
{
    uint32_t crc;
    memcpy(&crc, bytes + EVIDENCE_CRC, sizeof crc);
    memcpy(out, bytes, sizeof *out);
    return memcmp(out->magic, evidence_magic, sizeof evidence_magic) == 0 &&
           crc == crc32c(0, bytes, EVIDENCE_CRC) && out->evidence.count <= STORE_PEERS_MAX;
}

bool stale_disk_copy_is_intact(const unsigned char *copy)
{
    struct evidence_bytes ignored;
    return evidence_decode(copy, &ignored);
}

static int evidence_read(const char *dir, struct evidence_bytes *out, bool whole[2],
                         struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", dir, evidence_name);
    unsigned char bytes[2 * STALE_DISK_SIZE];
    struct evidence_bytes copy[2];
    size_t n;
    int rc = files_read(path, bytes, sizeof bytes, &n, err);
    if (rc) return rc;
    for (unsigned i = 0; i < 2; i++)
        whole[i] = n == sizeof bytes && evidence_decode(bytes + i * STALE_DISK_SIZE, &copy[i]);
    if (!whole[0] && !whole[1]) {
        store_mark(STORE_MARK_past_lost);
        return error_set(err, E_CORRUPT,
                         "past: both copies are damaged, so this master cannot prove that its data "
                         "is not an older copy");
    }
    if (!whole[0] || !whole[1]) store_mark(STORE_MARK_past_replaced);
    *out = copy[!whole[0] || (whole[1] && copy[1].sequence > copy[0].sequence)];
    return 0;
}

int store_stale_disk_get(struct store *s, struct stale_disk_evidence *out, struct error *err)
{
    struct evidence_bytes value;
    bool whole[2];
    pthread_mutex_lock(&s->evidence_lock);
    int rc = evidence_read(s->dir, &value, whole, err);
    for (unsigned i = 0; !rc && i < 2; i++)
        if (!whole[i]) trace_warn("store", "past: copy %u is damaged; using the other one", i + 1);
    if (!rc) s->evidence_sequence = value.sequence;
    pthread_mutex_unlock(&s->evidence_lock);
    if (!rc) *out = value.evidence;
    return rc == E_NOTFOUND
               ? error_set(err, rc, "this master has not connected to any other master yet")
               : rc;
}

int store_stale_disk_set(struct store *s, const struct stale_disk_evidence *evidence,
                         uint64_t version, struct error *err)
{
    assert(!s->read_only && evidence->count <= STORE_PEERS_MAX);
    unsigned char bytes[STALE_DISK_SIZE];
    pthread_mutex_lock(&s->evidence_lock);
    int rc = 0;
    if (version > s->evidence_version) {
        struct evidence_bytes value = {.sequence = s->evidence_sequence + 1, .evidence = *evidence};
        evidence_encode(&value, bytes);
        rc = small_file_write_copies(s, evidence_name, NULL, bytes, err);
        if (!rc) {
            s->evidence_sequence++;
            s->evidence_version = version;
        }
    }
    pthread_mutex_unlock(&s->evidence_lock);
    return rc;
}

int store_stale_disk_begin(struct store *s, uint64_t slot_entry, struct error *err)
{
    struct stale_disk_evidence old = {0};
    int rc = store_stale_disk_get(s, &old, err);
    if (rc && rc != E_NOTFOUND && rc != E_CORRUPT) return rc;
    const struct stale_disk_evidence evidence = {
        .incarnation = old.incarnation, .slot_entry = slot_entry, .slot_entry_applied = 1};
    rc = store_stale_disk_set(s, &evidence, 1, err);
    s->evidence_version = 0; /* Raft numbers its own versions from 1. */
    return rc;
}
