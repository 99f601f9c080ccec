/* Keeps the notes of damage in memory, and the files that record what repairs could not undo. */
#include "base/expensive.h"
#include "store/repair.h"
#include "store/store_internal.h"

#include <errno.h>

/* --- Notes --- */

static struct store_damage *note_find(struct store *s, enum damage_place place, uint64_t number)
{
    for (size_t i = 0; i < s->damage_count; i++)
        if (s->damage[i].place == place && s->damage[i].number == number) return &s->damage[i];
    return NULL;
}

static void note_put(struct store *s, const struct store_damage *note, bool replaces)
{
    pthread_mutex_lock(&s->damage_lock);
    struct store_damage *known = note_find(s, note->place, note->number);
    if (!known) {
        mem_grow(s->damage, s->damage_count, s->damage_cap, 4);
        s->damage[s->damage_count++] = *note;
    } else if (replaces) {
        *known = *note;
    }
    pthread_mutex_unlock(&s->damage_lock);
}

void store_note_damage(struct store *s, enum damage_place place, uint64_t number,
                       const struct error *why)
{
    struct store_damage note = {.place = place, .number = number};
    if (why && why->code)
        note.why = *why;
    else
        error_set(&note.why, E_CORRUPT, "%s", error_string(E_CORRUPT));
    note_put(s, &note, false);
}

void store_update_damage(struct store *s, const struct store_damage *note)
{
    note_put(s, note, true);
}

void store_clear_damage(struct store *s, enum damage_place place, uint64_t number)
{
    pthread_mutex_lock(&s->damage_lock);
    struct store_damage *known = note_find(s, place, number);
    if (known) *known = s->damage[--s->damage_count];
    pthread_mutex_unlock(&s->damage_lock);
}

struct store_damage *store_list_damage(struct store *s, size_t *count)
{
    pthread_mutex_lock(&s->damage_lock);
    *count = s->damage_count;
    struct store_damage *copy = *count ? mem_copy(s->damage, *count * sizeof *copy) : NULL;
    pthread_mutex_unlock(&s->damage_lock);
    return copy;
}

int store_check_gap(struct store *s, struct error *err)
{
    size_t count;
    mem_auto struct store_damage *notes = store_list_damage(s, &count);
    for (size_t i = 0; i < count; i++)
        if (notes[i].place == DAMAGE_BEGINNING && notes[i].is_confirmed && !notes[i].is_lost)
            return error_set(err, E_BUSY, "%s", notes[i].why.text);
    return 0;
}

/* --- Files --- */

int store_struct_get(struct store *s, const char *name, void *out, size_t size, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, name);
    mem_auto char *bytes = mem_zalloc(size + sizeof(struct digest));
    size_t n = 0;
    memset(out, 0, size);
    int rc = files_read(path, bytes, size + sizeof(struct digest), &n, err);
    if (rc) return rc;
    const struct digest check = digest_of(bytes, size);
    if (memcmp(&check, bytes + size, sizeof check) != 0)
        return error_set(err, E_CORRUPT, "%s is damaged", path);
    memcpy(out, bytes, size);
    small_file_note(s, name, NULL, (struct str){bytes, n});
    return 0;
}

int store_struct_set(struct store *s, const char *name, const void *value, size_t size,
                     struct error *err)
{
    buf_auto struct buf bytes = BUF_INIT;
    const struct digest check = digest_of(value, size);
    buf_append(&bytes, value, size);
    buf_append(&bytes, &check, sizeof check);
    return store_replace_file(s, name, bytes.data, bytes.len, err);
}

int store_text_get(struct store *s, const char *name, struct buf *out, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, name);
    return files_exists(path) || errno != ENOENT ? files_read_all(path, out, err) : 0;
}

int store_text_set(struct store *s, const char *name, struct str text, struct error *err)
{
    return text.n ? store_replace_file(s, name, text.p, text.n, err)
                  : store_remove_file(s, name, err);
}

/* If there are too many holes, the last one grows to cover the others, because no hole may be forgotten. */
static void holes_add(struct log_holes *holes, struct log_hole hole)
{
    if (hole.entries.first > hole.entries.last) return;
    if (holes->count < LOG_HOLES_MAX)
        holes->items[holes->count++] = hole;
    else
        holes->items[LOG_HOLES_MAX - 1].entries.last = hole.entries.last;
}

/* Adds the parts of the holes in `from` that are within the range. */
static void holes_add_within(struct log_holes *to, const struct log_holes *from,
                             struct log_range range)
{
    for (size_t i = 0; i < from->count && i < LOG_HOLES_MAX; i++) {
        struct log_hole hole = from->items[i];
        if (hole.entries.first < range.first) hole.entries.first = range.first;
        if (hole.entries.last > range.last) hole.entries.last = range.last;
        holes_add(to, hole);
    }
}

static void holes_read(struct store *s, struct log_range within, struct log_holes *out)
{
    struct log_holes stored;
    (void)store_struct_get(s, "holes", &stored, sizeof stored, NULL);
    *out = (struct log_holes){0};
    holes_add_within(out, &stored, within);
}

void holes_load(struct store *s, struct log_holes *out)
{
    holes_read(s, (struct log_range){1, UINT64_MAX}, out);
}

void store_holes_get(struct store *s, struct log_holes *out)
{
    pthread_mutex_lock(&s->lock);
    const struct log_range log = {s->bounds.first_index, s->bounds.last_index};
    pthread_mutex_unlock(&s->lock);
    holes_read(s, log, out);
}

bool log_holes_has_final(const struct log_holes *holes, struct log_range range)
{
    for (const struct log_hole *h = holes->items; h < holes->items + holes->count; h++)
        if (h->is_final && h->entries.first <= range.first && range.last <= h->entries.last)
            return true;
    return false;
}

uint64_t store_lost_until(struct store *s)
{
    struct log_holes holes;
    store_holes_get(s, &holes);
    while (holes.count && !holes.items[holes.count - 1].is_final) holes.count--;
    return holes.count ? holes.items[holes.count - 1].entries.last : 0;
}

uint64_t store_lost_end(struct store *s, uint64_t index)
{
    struct log_holes holes;
    store_holes_get(s, &holes);
    for (const struct log_hole *h = holes.items; h < holes.items + holes.count; h++)
        if (h->is_final && h->entries.first <= index && index <= h->entries.last)
            return h->entries.last;
    return 0;
}

const char *store_dir(const struct store *s)
{
    return s->dir;
}

int store_holes_set(struct store *s, struct log_range scope, const struct log_range *ranges,
                    size_t count, bool is_final, struct error *err)
{
    struct log_holes before, after = {0};
    store_holes_get(s, &before);
    for (size_t i = 1; i < count; i++) assert_expensive(ranges[i - 1].last < ranges[i].first);
    if (scope.first) holes_add_within(&after, &before, (struct log_range){0, scope.first - 1});
    for (size_t i = 0; i < count; i++)
        holes_add(&after, (struct log_hole){ranges[i],
                                            is_final || log_holes_has_final(&before, ranges[i])});
    if (scope.last < UINT64_MAX)
        holes_add_within(&after, &before, (struct log_range){scope.last + 1, UINT64_MAX});
    if (!after.count) return store_remove_file(s, "holes", err);
    if (memcmp(&before, &after, sizeof after) == 0) return 0;
    return store_struct_set(s, "holes", &after, sizeof after, err);
}

/* No lost entry can have a higher term than the stored one, so that term replaces a damaged floor. */
int store_floor_get(struct store *s, struct log_position *out, struct error *err)
{
    int rc = store_struct_get(s, "floor", out, sizeof *out, err);
    if (rc != E_CORRUPT) return rc == E_NOTFOUND ? 0 : rc;
    *out = (struct log_position){s->hard_state.term, UINT64_MAX};
    return s->read_only ? 0 : store_floor_set(s, *out, err);
}

int store_floor_set(struct store *s, struct log_position floor, struct error *err)
{
    if (!floor.term && !floor.index) return store_remove_file(s, "floor", err);
    return store_struct_set(s, "floor", &floor, sizeof floor, err);
}
