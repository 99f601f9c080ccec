/* Stores Raft's term and vote in the file `slots`. The file holds two identical 512-byte copies, each with a sequence
 * number and a checksum, which are written in place and synced one after the other. It is not an LMDB file, so that it
 * can be written when the disk is full.
 *
 * After a crash at any point, at least one copy is intact. It has either the new value or the previous one, in which
 * case the new value was never acknowledged. Because a completed write leaves the newest value in both copies, later
 * damage to one of them never rolls the term back. */
#include "base/expensive.h"
#include "store/marks.h"
#include "store/repair.h"
#include "store/state/state_internal.h"

#include "base/trace.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

[[gnu::nonstring]] static const char hard_state_magic[8] = "slot 01\n";

struct hard_state_bytes {
    char magic[8];
    uint64_t sequence, term, vote;
    uint32_t reserved, crc; /* `crc` covers the whole 512-byte copy except itself. */
};

static uint32_t hard_state_crc(const unsigned char *bytes)
{
    uint32_t crc = crc32c(0, bytes, offsetof(struct hard_state_bytes, crc));
    return crc32c(crc, bytes + sizeof(struct hard_state_bytes),
                  HARD_STATE_SIZE - sizeof(struct hard_state_bytes));
}

void hard_state_encode(const struct hard_state_value *v, unsigned char out[HARD_STATE_SIZE])
{
    struct hard_state_bytes b = {.sequence = v->sequence, .term = v->term, .vote = v->vote};
    memcpy(b.magic, hard_state_magic, sizeof b.magic);
    memset(out, 0, HARD_STATE_SIZE);
    memcpy(out, &b, sizeof b);
    b.crc = hard_state_crc(out);
    memcpy(out, &b, sizeof b);
}

int hard_state_decode(const unsigned char *bytes, struct hard_state_value *out)
{
    struct hard_state_bytes b;
    memcpy(&b, bytes, sizeof b);
    if (memcmp(b.magic, hard_state_magic, sizeof b.magic) != 0 || b.crc != hard_state_crc(bytes))
        return E_CORRUPT;
    *out = (struct hard_state_value){b.sequence, b.term, b.vote};
    return 0;
}

static void hard_state_encode_file(const struct hard_state_value *v,
                                   unsigned char out[2 * HARD_STATE_SIZE])
{
    hard_state_encode(v, out);
    memcpy(out + HARD_STATE_SIZE, out, HARD_STATE_SIZE);
}

int hard_state_create(struct store *s, struct error *err)
{
    unsigned char bytes[2 * HARD_STATE_SIZE];
    hard_state_encode_file(&(struct hard_state_value){.sequence = 1}, bytes);
    return store_replace_file(s, "slots", bytes, sizeof bytes, err);
}

int store_forget_votes(const char *dir, uint64_t term, struct error *err)
{
    unsigned char bytes[2 * HARD_STATE_SIZE];
    mem_auto char *path = mem_printf("%s/slots", dir);
    hard_state_encode_file(&(struct hard_state_value){.sequence = 1, .term = term}, bytes);
    return files_replace(path, bytes, sizeof bytes, 0600, false, err);
}

static int hard_state_write(struct store *s, const struct hard_state_value *v, struct error *err)
{
    /* The copy with the higher sequence number wins at the next start. */
    assert_expensive(v->sequence >= s->hard_state.sequence);
    assert(!s->read_only && v->term >= s->hard_state.term);
    unsigned char bytes[HARD_STATE_SIZE];
    hard_state_encode(v, bytes);
    return small_file_write_copies(s, "slots", &s->hard_state.fd, bytes, err);
}

/* Reads both copies, and reports which of them are intact, whether they are equal, and the newest value. */
static int hard_state_read(const struct store *s, bool whole[2], struct hard_state_value *newest,
                           bool *equal, struct error *err)
{
    mem_auto char *path = mem_printf("%s/slots", s->dir);
    unsigned char bytes[2 * HARD_STATE_SIZE + 1] = {0};
    size_t n;
    int rc = files_read(path, bytes, sizeof bytes, &n, err);
    if (rc) return rc;
    if (n != sizeof bytes - 1)
        return error_set(err, E_CORRUPT, "slots: the file has %zu bytes instead of %d", n,
                         2 * HARD_STATE_SIZE);
    struct hard_state_value v[2];
    for (int i = 0; i < 2; i++)
        whole[i] = hard_state_decode(bytes + i * HARD_STATE_SIZE, &v[i]) == 0;
    if (!whole[0] && !whole[1]) {
        store_mark(STORE_MARK_slots_lost);
        return error_set(err, E_CORRUPT,
                         "slots: both copies of term and vote are damaged, so this master might "
                         "vote twice in a term");
    }
    int pick = !whole[0] || (whole[1] && v[1].sequence > v[0].sequence);
    *newest = v[pick];
    *equal = whole[0] && whole[1] && v[0].sequence == v[1].sequence;
    return 0;
}

bool store_has(const struct store *s, const char *name)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, name);
    /* An error must not make a file look lost. */
    return files_exists(path) || errno != ENOENT;
}

int hard_state_require(const struct store *s, struct error *err)
{
    if (store_has(s, "slots")) return 0;
    return error_set(err, E_CORRUPT, "slots: the file is missing, so term and vote are lost");
}

int store_hard_state_check(const char *dir, struct error *err)
{
    mem_auto char *copy = mem_strdup(dir);
    const struct store s = {.dir = copy};
    bool whole[2], equal;
    int rc = hard_state_require(&s, err);
    return rc ? rc : hard_state_read(&s, whole, &(struct hard_state_value){0}, &equal, err);
}

int hard_state_open(struct store *s, struct error *err)
{
    bool whole[2] = {false}, equal = false;
    struct hard_state_value newest = {0};
    int rc = hard_state_read(s, whole, &newest, &equal, err);
    if (rc) return rc;
    mem_auto char *path = mem_printf("%s/slots", s->dir);
    if (s->hard_state.fd >= 0) close(s->hard_state.fd);
    s->hard_state.fd = open(path, (s->read_only ? O_RDONLY : O_RDWR) | O_CLOEXEC);
    if (s->hard_state.fd < 0) return files_errno(err, "open", path);
    s->hard_state.sequence = newest.sequence;
    s->hard_state.term = newest.term;
    s->hard_state.vote = newest.vote;
    unsigned char bytes[2 * HARD_STATE_SIZE];
    hard_state_encode_file(&newest, bytes);
    small_file_note(s, "slots", &s->hard_state.fd, (struct str){(const char *)bytes, sizeof bytes});
    if (equal || s->read_only) return 0;
    store_mark(whole[0] && whole[1] ? STORE_MARK_slot_write_finished : STORE_MARK_slot_replaced);
    for (int i = 0; i < 2; i++)
        if (!whole[i]) trace_warn("store", "slots: copy %d is damaged; using the other one", i + 1);
    return hard_state_write(s, &newest, err);
}

void hard_state_check(const struct store *s, uint64_t *out_term, struct store_findings *f)
{
    bool whole[2] = {false}, equal = false;
    struct hard_state_value newest = {0};
    struct error err = {0};
    int rc = hard_state_read(s, whole, &newest, &equal, &err);
    store_findings_add(f, rc == E_NOTFOUND ? E_CORRUPT : rc, err.text);
    if (rc) return;
    *out_term = newest.term;
    if (!whole[0] || !whole[1])
        store_findings_add(f, E_CORRUPT,
                           whole[0] ? "slots: the second copy of term and vote is damaged"
                                    : "slots: the first copy of term and vote is damaged");
}

void store_hard_state_get(const struct store *s, uint64_t *out_term, uint64_t *out_vote)
{
    *out_term = s->hard_state.term;
    *out_vote = s->hard_state.vote;
}

int store_hard_state_set(struct store *s, uint64_t term, uint64_t vote, struct error *err)
{
    assert(!s->read_only);
    const struct hard_state *now = &s->hard_state;
    if (term == now->term && now->vote != 0 && vote != now->vote && !s->second_votes)
        trace_fatal("store",
                    "S5: in term %" PRIu64 " this master has voted for %" PRIu64
                    " and must not vote for %" PRIu64,
                    term, now->vote, vote);
    if (term < now->term)
        return error_set(err, E_INVALID, "term %" PRIu64 " is behind the stored term %" PRIu64,
                         term, now->term);
    struct hard_state_value next = {now->sequence + 1, term, vote};
    int rc = hard_state_write(s, &next, err);
    if (rc) return rc;
    s->hard_state.sequence = next.sequence;
    s->hard_state.term = term;
    s->hard_state.vote = vote;
    return 0;
}
