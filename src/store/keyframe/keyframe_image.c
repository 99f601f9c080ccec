/* Reads the records of a compressed keyframe.
 *
 * Such a keyframe holds the exact bytes of the uncompressed file, its image, because that is what other masters and
 * backups receive. LMDB can read only a file that it maps, so this code follows LMDB's tree itself and decompresses one
 * block at a time. */
#include "store/keyframe/keyframe_internal.h"
#include "store/log/lmdb_format.h"

#include <inttypes.h>

struct keyframe_image {
    struct block_file *file;
    const char *name;
    uint64_t size; /* The size of the image. */
    size_t page_size;
    struct tree tree;
    /* The pages on the path from the root to the last record that was read, and their numbers. */
    unsigned char *pages;
    uint64_t numbers[DEPTH_MAX];
    struct buf long_value;
};

static int image_damaged(const struct keyframe_image *m, uint64_t page, struct error *err)
{
    return error_set(err, E_CORRUPT, "%s: page %" PRIu64 " is damaged", m->name, page);
}

static int image_read_metas(struct keyframe_image *m, struct error *err)
{
    struct meta first, second;
    int rc = block_file_read(m->file, PAGE_HEAD, &first, sizeof first, err);
    if (rc) return rc;
    m->page_size = first.free.pad;
    if (!page_size_is_valid(m->page_size)) return image_damaged(m, 0, err);
    rc = block_file_read(m->file, m->page_size + PAGE_HEAD, &second, sizeof second, err);
    if (rc) return rc;
    m->tree = second.txn > first.txn ? second.main : first.main;
    return m->tree.depth && m->tree.depth <= DEPTH_MAX ? 0 : image_damaged(m, 0, err);
}

int keyframe_image_open(struct block_file *file, const char *name, struct keyframe_image **out,
                        struct error *err)
{
    struct keyframe_image *m = *out = mem_new(struct keyframe_image);
    m->file = file;
    m->name = name;
    m->size = block_file_summary(file)->end_key;
    int rc = image_read_metas(m, err);
    if (!rc) m->pages = mem_alloc(m->tree.depth * m->page_size);
    return rc;
}

void keyframe_image_close(struct keyframe_image *m)
{
    if (!m) return;
    buf_free(&m->long_value);
    mem_free(m->pages);
    mem_free(m);
}

static bool image_has_page(const struct keyframe_image *m, uint64_t number)
{
    return number >= 2 && number < m->size / m->page_size;
}

/* Returns the node at position `i`, or NULL if its header and key do not lie within the page. */
static const unsigned char *image_node(const struct keyframe_image *m, const unsigned char *page,
                                       size_t i)
{
    size_t at = page_field(page + PAGE_HEAD + i * 2, 2);
    if (at + NODE_HEAD > m->page_size) return NULL;
    size_t key_size = page_field(page + at + 6, 2);
    bool valid = key_size == sizeof(uint64_t) || (i == 0 && key_size == 0);
    return valid && at + NODE_HEAD + key_size <= m->page_size ? page + at : NULL;
}

/* Finds the last node whose key is at most `key`. The first node counts as having the lowest key. */
static const unsigned char *image_search(const struct keyframe_image *m, const unsigned char *page,
                                         uint64_t key)
{
    size_t lower = page_field(page + 12, 2);
    if (lower < PAGE_HEAD + 2 || lower > m->page_size) return NULL;
    size_t low = 0, high = (lower - PAGE_HEAD) / 2;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        const unsigned char *node = image_node(m, page, middle);
        if (!node) return NULL;
        if (page_field(node + NODE_HEAD, 8) <= key)
            low = middle;
        else
            high = middle;
    }
    return image_node(m, page, low);
}

static int image_value(struct keyframe_image *m, unsigned level, const unsigned char *node,
                       struct str *out, struct error *err)
{
    const unsigned char *data = node + NODE_HEAD + sizeof(uint64_t);
    size_t room = (size_t)(m->pages + (level + 1) * m->page_size - data);
    size_t size = page_field(node, 4);
    bool big = page_field(node + 4, 2) == NODE_BIG;
    if (room < (big ? sizeof(uint64_t) : size)) return image_damaged(m, m->numbers[level], err);
    *out = (struct str){(const char *)data, size};
    if (!big) return 0;
    uint64_t first = page_field(data, 8), offset = first * m->page_size + PAGE_HEAD;
    if (!image_has_page(m, first) || size > m->size - offset) return image_damaged(m, first, err);
    /* The buffer grows with the data that is really there, so a wrong size cannot exhaust the memory. */
    for (buf_clear(&m->long_value); m->long_value.len < size;) {
        enum { STEP = 1 << 20 };
        size_t have = m->long_value.len, n = size - have < STEP ? size - have : STEP;
        int rc = block_file_read(m->file, offset + have, buf_reserve(&m->long_value, n), n, err);
        if (rc) return rc;
        m->long_value.len += n;
    }
    if (size) out->p = m->long_value.data;
    return 0;
}

int keyframe_image_get(struct keyframe_image *m, uint64_t key, struct str *out, struct error *err)
{
    uint64_t number = m->tree.root;
    for (unsigned level = 0;; level++) {
        unsigned char *page = m->pages + level * m->page_size;
        if (!image_has_page(m, number)) return image_damaged(m, number, err);
        if (m->numbers[level] != number) {
            int rc = block_file_read(m->file, number * m->page_size, page, m->page_size, err);
            m->numbers[level] = rc ? 0 : number;
            if (rc) return rc;
        }
        const unsigned char *node = image_search(m, page, key);
        if (!node) return image_damaged(m, number, err);
        if (level + 1 == m->tree.depth) {
            bool found = page_field(node + 6, 2) && page_field(node + NODE_HEAD, 8) == key;
            return found ? image_value(m, level, node, out, err) : image_damaged(m, number, err);
        }
        number = page_field(node, 6);
    }
}
