/* Checks that LMDB can safely use the pages of a segment.
 *
 * LMDB trusts its pages. A damaged page may make it read outside the file, fail an assertion, or allocate pages that
 * are still in use. Before this process maps a segment, this code therefore reads the pages with pread, for which a bad
 * sector is an error and not a signal. It checks both meta pages, the tree of records and the tree of free pages. It
 * verifies all bounds, counts, key orders and references, and that no page is referenced twice. It does not check the
 * records themselves, which have checksums. lmdb_format.h describes the pages. */
#include "store/log/lmdb_format.h"
#include "store/log/log_internal.h"
#include "store/marks.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    /* With default settings, Linux reads ahead at most this much per request. */
    ASKED_BYTES = 128 << 10,
    ASKED_AHEAD = 32,
    DENSE_PAGES = 16,
};

struct page_walk {
    const char *name;
    struct error *err;
    int fd;
    size_t page_size;
    uint64_t pages; /* The number of pages in the file. */
    unsigned char *seen;
    /* For each ASKED_BYTES of the file, whether walk_ask_ahead has requested readahead. */
    bool *asked;
    struct tree count; /* The pages and entries found so far in the current tree. */
    bool free_list;
    bool only_end;     /* Only the last child of each branch page of the records is visited. */
    uint64_t next_key; /* The smallest key that may come next, because keys must ascend. */
    unsigned char *level[DEPTH_MAX];
};

struct page {
    const unsigned char *bytes;
    unsigned flags, lower, upper, count;
};

struct node {
    const unsigned char *data;
    uint64_t child, key, size;
    unsigned flags, key_size, room;
};

static int walk_damage(const struct page_walk *w, uint64_t page, const char *what)
{
    return error_set(w->err, E_CORRUPT, "%s: page %" PRIu64 ": %s", w->name, page, what);
}

/* After a reboot the file is not cached, and reading it page by page takes ten times as long as reading it
 * sequentially. Pages are mostly in the order of their records, so readahead is requested for the following ones. */
static void walk_ask_ahead(const struct page_walk *w, uint64_t page)
{
    uint64_t first = page * w->page_size / ASKED_BYTES;
    for (uint64_t i = first; w->asked && i < first + ASKED_AHEAD; i++) {
        if (w->asked[i]) continue;
        w->asked[i] = true;
        posix_fadvise(w->fd, (off_t)(i * ASKED_BYTES), ASKED_BYTES, POSIX_FADV_WILLNEED);
    }
}

static int walk_read(const struct page_walk *w, uint64_t page, void *bytes, size_t n)
{
    ssize_t got;
    do got = pread(w->fd, bytes, n, (off_t)(page * w->page_size));
    while (got < 0 && errno == EINTR);
    if (got < 0) return files_errno(w->err, "read", w->name);
    return (size_t)got == n ? 0 : walk_damage(w, page, "lies beyond the end of the file");
}

/* Marks a page as seen. Each page may be referenced only once, either by a tree or by the list of free pages. */
static int walk_take(struct page_walk *w, uint64_t page)
{
    if (page < 2 || page >= w->pages) return walk_damage(w, page, "does not exist");
    if (w->seen[page / 8] & (1u << page % 8)) return walk_damage(w, page, "is used twice");
    w->seen[page / 8] |= (unsigned char)(1u << page % 8);
    return 0;
}

static int page_open(const struct page_walk *w, uint64_t number, const unsigned char *bytes,
                     struct page *p)
{
    *p = (struct page){.bytes = bytes,
                       .flags = (unsigned)page_field(bytes + 10, 2) & ~(unsigned)PAGE_DIRTY,
                       .lower = (unsigned)page_field(bytes + 12, 2),
                       .upper = (unsigned)page_field(bytes + 14, 2)};
    if (page_field(bytes, 8) != number)
        return walk_damage(w, number, "has the number of another page");
    if (p->flags != PAGE_BRANCH && p->flags != PAGE_LEAF)
        return walk_damage(w, number, "is neither branch nor leaf");
    if (p->lower < PAGE_HEAD || p->lower % 2 || p->lower > p->upper || p->upper > w->page_size)
        return walk_damage(w, number, "its bounds are damaged");
    p->count = (p->lower - PAGE_HEAD) / 2;
    return 0;
}

static int node_open(const struct page_walk *w, uint64_t number, const struct page *p, unsigned i,
                     struct node *n)
{
    size_t at = page_field(p->bytes + PAGE_HEAD + (size_t)i * 2, 2);
    if (at < p->upper || at % 2 || at + NODE_HEAD > w->page_size)
        return walk_damage(w, number, "a node lies outside the page");
    const unsigned char *b = p->bytes + at;
    *n = (struct node){.size = page_field(b, 4), .flags = (unsigned)page_field(b + 4, 2)};
    n->key_size = (unsigned)page_field(b + 6, 2);
    n->child = n->size | (uint64_t)n->flags << 32;
    bool branch = p->flags == PAGE_BRANCH, big = !branch && n->flags == NODE_BIG;
    if ((!branch && n->flags && !big) || (n->key_size != 8 && !(branch && i == 0 && !n->key_size)))
        return walk_damage(w, number, "a node is damaged");
    uint64_t room = NODE_HEAD + n->key_size + (branch ? 0 : big ? 8 : n->size);
    if (at + room > w->page_size) return walk_damage(w, number, "a node reaches beyond the page");
    n->room = (unsigned)(room + 1) & ~1u;
    n->key = n->key_size ? page_field(b + NODE_HEAD, 8) : 0;
    n->data = b + NODE_HEAD + n->key_size;
    return 0;
}

/* Checks a value that is stored in overflow pages. Only the first of these pages has a header. */
static int walk_big(struct page_walk *w, uint64_t page, uint64_t size)
{
    unsigned char head[PAGE_HEAD];
    uint64_t pages = (PAGE_HEAD - 1 + size) / w->page_size + 1;
    if (page >= w->pages || pages > w->pages - page) return walk_damage(w, page, "does not exist");
    if (pages <= DENSE_PAGES) walk_ask_ahead(w, page);
    int rc = walk_read(w, page, head, sizeof head);
    if (!rc && (page_field(head, 8) != page || page_field(head + 10, 2) != PAGE_OVERFLOW ||
                page_field(head + 12, 4) != pages))
        rc = walk_damage(w, page, "is not the first page of a long record");
    for (uint64_t i = 0; !rc && i < pages; i++) rc = walk_take(w, page + i);
    w->count.overflows += pages;
    return rc;
}

/* Checks the list of pages that one transaction freed, which holds a count followed by the page numbers. */
static int walk_freed(struct page_walk *w, uint64_t number, const struct node *n)
{
    uint64_t size = n->size, room = size / 8;
    mem_auto unsigned char *copy = NULL;
    const unsigned char *list = n->data;
    if (n->flags == NODE_BIG) {
        uint64_t first = page_field(n->data, 8);
        copy = mem_alloc(size + 8);
        ssize_t got = pread(w->fd, copy, size, (off_t)(first * w->page_size + PAGE_HEAD));
        if (got < 0) return files_errno(w->err, "read", w->name);
        if ((uint64_t)got != size) return walk_damage(w, first, "lies beyond the end of the file");
        list = copy;
    }
    uint64_t count = room ? page_field(list, 8) : 0;
    if (room == 0 || count > room - 1) return walk_damage(w, number, "a list of pages is damaged");
    int rc = 0;
    for (uint64_t i = 1; !rc && i <= count; i++) {
        uint64_t page = page_field(list + i * 8, 8);
        if (i > 1 && page >= page_field(list + (i - 1) * 8, 8))
            return walk_damage(w, number, "a list of pages is out of order");
        rc = walk_take(w, page);
    }
    return rc;
}

static int walk_leaf(struct page_walk *w, uint64_t number, const struct node *n)
{
    if (n->key < w->next_key) return walk_damage(w, number, "its records are out of order");
    if (n->key == UINT64_MAX) return walk_damage(w, number, "a record's number is damaged");
    w->next_key = n->key + 1;
    w->count.entries++;
    if (w->only_end && !w->free_list) return 0;
    int rc = n->flags == NODE_BIG ? walk_big(w, page_field(n->data, 8), n->size) : 0;
    return rc || !w->free_list ? rc : walk_freed(w, number, n);
}

static int walk_page(struct page_walk *w, uint64_t number, unsigned depth)
{
    struct page p;
    struct node n;
    int rc = walk_take(w, number);
    if (!rc) rc = walk_read(w, number, w->level[depth], w->page_size);
    if (!rc) rc = page_open(w, number, w->level[depth], &p);
    if (rc) return rc;
    bool leaf = p.flags == PAGE_LEAF;
    if (leaf) walk_ask_ahead(w, number);
    if (!depth || leaf != (depth == 1))
        return walk_damage(w, number, "is at the wrong depth of the tree");
    if (p.count < (leaf || w->free_list ? 1u : 2u)) return walk_damage(w, number, "is empty");
    w->count.leaves += leaf;
    w->count.branches += !leaf;
    size_t used = 0;
    for (unsigned i = 0; !rc && i < p.count; i++) {
        if ((rc = node_open(w, number, &p, i, &n))) return rc;
        used += n.room;
        if (leaf) {
            rc = walk_leaf(w, number, &n);
            continue;
        }
        if (n.key < w->next_key && i > 0)
            return walk_damage(w, number, "its keys are out of order");
        if (i > 0) w->next_key = n.key;
        if (!w->only_end || w->free_list || i + 1 == p.count) rc = walk_page(w, n.child, depth - 1);
    }
    if (!rc && used != w->page_size - p.upper) rc = walk_damage(w, number, "its nodes overlap");
    return rc;
}

static int walk_tree(struct page_walk *w, const struct tree *t, bool free_list)
{
    w->count = (struct tree){0};
    w->free_list = free_list;
    w->next_key = 0;
    int rc = 0;
    if (t->root != UINT64_MAX) rc = walk_page(w, t->root, t->depth);
    if (rc || (w->only_end && !free_list)) return rc;
    const struct tree *c = &w->count;
    if (c->entries != t->entries || c->leaves != t->leaves || c->branches != t->branches ||
        c->overflows != t->overflows || (t->root == UINT64_MAX && t->depth))
        return walk_damage(w, t->root, "the tree's page or entry count does not match its header");
    return 0;
}

static bool tree_head_is_valid(const struct tree *t)
{
    return (t->flags & TREE_FLAGS) == TREE_INTEGER_KEYS && t->depth < DEPTH_MAX;
}

/* Unless the file was just created, the two meta pages must belong to consecutive transactions. LMDB uses the newer
 * one. */
static int walk_metas(struct page_walk *w, struct meta *newest, struct meta *older)
{
    struct meta m[2];
    unsigned char bytes[META_BYTES];
    w->page_size = 0;
    for (unsigned i = 0; i < 2; i++) {
        /* Page 0 comes first, because its page size locates page 1. */
        int rc = walk_read(w, i, bytes, sizeof bytes);
        if (rc) return rc;
        memcpy(&m[i], bytes + PAGE_HEAD, sizeof m[i]);
        size_t page_size = m[i].free.pad;
        bool power = page_size_is_valid(page_size);
        if (page_field(bytes, 8) != i || !(page_field(bytes + 10, 2) & PAGE_META) ||
            m[i].magic != META_MAGIC || m[i].version != META_VERSION || !power ||
            (i && page_size != w->page_size))
            return walk_damage(w, i, "the meta page is damaged");
        w->page_size = page_size;
    }
    bool made = m[0].txn == 0 && m[1].txn == 0;
    uint64_t newer = m[0].txn > m[1].txn ? 0 : 1;
    if (!made && (m[newer].txn - m[1 - newer].txn != 1 || m[newer].txn % 2 != newer))
        return walk_damage(w, newer, "the two meta pages are inconsistent");
    *newest = m[made ? 0 : newer];
    *older = m[made ? 1 : 1 - newer];
    if (!tree_head_is_valid(&newest->main) || !tree_head_is_valid(&newest->free))
        return walk_damage(w, 0, "a tree header is damaged");
    return 0;
}

/* Gets the last key in a tree of free pages, or 0 if the tree is empty. It reads only the pages that lead there, which
 * may lie beyond the last page of the other tree. */
static int walk_last_free_key(struct page_walk *w, const struct tree *t, uint64_t *out)
{
    struct page p;
    struct node n = {.child = t->root};
    for (unsigned depth = 0; t->root != UINT64_MAX && depth < t->depth; depth++) {
        const uint64_t number = n.child;
        int rc = number <= UINT32_MAX && depth < DEPTH_MAX
                     ? walk_read(w, number, w->level[0], w->page_size)
                     : walk_damage(w, number, "does not exist");
        if (!rc) rc = page_open(w, number, w->level[0], &p);
        if (!rc && !p.count) rc = walk_damage(w, number, "is empty");
        if (!rc) rc = node_open(w, number, &p, p.count - 1, &n);
        if (rc) return rc;
    }
    *out = n.key;
    return 0;
}

/* Meta pages have no checksum. One flipped bit can move a transaction number by two, which swaps the roles of the two
 * pages, and LMDB then opens the intact tree from before the last commit. The trees of free pages tell the true order,
 * because each commit lists the pages that it has replaced under its own number, even if it truncates the log.
 *
 * Call it after the walk of the newest tree of free pages. Damage to the older tree alone is harmless. */
static int walk_order(struct page_walk *w, const struct meta *older)
{
    uint64_t older_key = 0;
    int rc = walk_last_free_key(w, &older->free, &older_key);
    if (rc) return rc == E_CORRUPT ? 0 : rc;
    if (!older_key || older_key < w->next_key) return 0;
    return walk_damage(w, older->txn % 2, "the meta page has a later commit than its number says");
}

static int walk_trees(struct page_walk *w, const struct meta *meta, const struct meta *older)
{
    size_t levels = 1 + (meta->main.depth > meta->free.depth ? meta->main.depth : meta->free.depth);
    mem_auto unsigned char *buffers = mem_alloc(levels * w->page_size);
    w->pages = meta->last_page + 1;
    w->seen = mem_zalloc((size_t)(w->pages / 8 + 1));
    if (!w->only_end)
        w->asked = mem_zalloc((size_t)(w->pages * w->page_size / ASKED_BYTES + ASKED_AHEAD + 1));
    for (unsigned i = 0; i < levels; i++) w->level[i] = buffers + i * w->page_size;
    int rc = walk_tree(w, &meta->main, false);
    if (!rc) rc = walk_tree(w, &meta->free, true);
    if (!rc) rc = walk_order(w, older);
    mem_free(w->seen);
    mem_free(w->asked);
    return rc;
}

static int walk_file(struct page_walk *w, bool trees)
{
    struct meta meta, older;
    struct stat st;
    if (fstat(w->fd, &st)) return files_errno(w->err, "read the size of", w->name);
    int rc = w->only_end && !st.st_nlink
                 ? error_set(w->err, E_CORRUPT, "%s: the file was deleted", w->name)
             : st.st_size ? walk_metas(w, &meta, &older)
                          : error_set(w->err, E_CORRUPT, "%s: the file is empty", w->name);
    if (!rc && (meta.last_page < 1 || meta.last_page >= (uint64_t)st.st_size / w->page_size))
        rc = error_set(w->err, E_CORRUPT, "%s: the file is shorter than its pages", w->name);
    if (!rc && trees) rc = walk_trees(w, &meta, &older);
    if (rc == E_CORRUPT) store_mark(STORE_MARK_pages_damaged);
    return rc;
}

static int walk_path(const char *path, const char *name, bool trees, struct error *err)
{
    struct page_walk w = {.name = name, .err = err, .fd = open(path, O_RDONLY | O_CLOEXEC)};
    if (w.fd < 0) return files_errno(err, "open", name);
    int rc = walk_file(&w, trees);
    close(w.fd);
    return rc;
}

int segment_pages_check(const char *path, const char *name, struct error *err)
{
    return walk_path(path, name, true, err);
}

int segment_metas_check(const char *path, const char *name, struct error *err)
{
    return walk_path(path, name, false, err);
}

int segment_end_check(int fd, const char *name, struct error *err)
{
    return walk_file(&(struct page_walk){.name = name, .err = err, .fd = fd, .only_end = true},
                     true);
}
