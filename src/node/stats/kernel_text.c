#include "node/stats/kernel_text.h"

#include "base/mem.h"

#include <sys/sysmacros.h>

static bool next_word(struct str *line, struct str *word)
{
    while (str_split(line, ' ', word))
        if (word->n) return true;
    return false;
}

/* Returns how many numbers it has read before a word that is none. */
static size_t next_numbers(struct str *line, uint64_t *out, size_t count)
{
    struct str word;
    size_t n = 0;
    while (n < count && next_word(line, &word) && str_to_u64(word, &out[n])) n++;
    return n;
}

static bool find_line(struct str text, const char *key, struct str *line)
{
    struct str word;
    while (str_split(&text, '\n', line))
        if (!key || (next_word(line, &word) && str_is(word, key))) return true;
    return false;
}

bool kernel_number(struct str text, const char *key, unsigned column, uint64_t *out)
{
    struct str line, word;
    if (!find_line(text, key, &line)) return false;
    for (unsigned i = 0; i <= column; i++)
        if (!next_word(&line, &word)) return false;
    bool unlimited = str_is(word, "max") || str_is(word, "-1");
    if (!unlimited && !str_to_u64(word, out)) return false;
    /* cgroup v1 shows the absence of a memory limit as INT64_MAX, rounded down to whole pages. */
    if (unlimited || *out > INT64_MAX - (1 << 20)) *out = KERNEL_UNLIMITED;
    return true;
}

/* --- pressure --- */

/* Parses the rest of a line such as "some avg10=1.25 avg60=0.30 avg300=0.06 total=4711". */
static bool parse_stall(struct str line, struct stall *out)
{
    struct str word, name, whole;
    uint64_t percent, hundredths;
    for (size_t i = 0; i < COUNT_OF(out->averages); i++) {
        if (!next_word(&line, &word) || !str_split(&word, '=', &name) ||
            !str_split(&word, '.', &whole) || !str_to_u64(whole, &percent) || word.n != 2 ||
            !str_to_u64(word, &hundredths))
            return false;
        out->averages[i] = percent * 100 + hundredths;
    }
    return next_word(&line, &word) && str_split(&word, '=', &name) &&
           str_to_u64(word, &out->total_us);
}

struct stalls kernel_stalls(struct str text)
{
    struct stalls found = {0};
    struct str line;
    found.known = find_line(text, "some", &line) && parse_stall(line, &found.some);
    /* Kernels before 5.13 have no such line for the CPU. */
    if (find_line(text, "full", &line) && !parse_stall(line, &found.full)) found.known = false;
    return found;
}

/* --- the network --- */

static bool interface_is_reported(struct str name)
{
    for (size_t i = 0; i < name.n; i++)
        if (name.p[i] <= ' ' || name.p[i] > '~') return false;
    return !str_is(name, "lo") && !str_starts(name, "veth") && !str_starts(name, "docker");
}

/* Parses a line such as "eth0: 1 2 3 4 0 0 0 0 5 6 7 8 0 0 0 0". Its first half counts received traffic and its second
 * half sent traffic, each starting with bytes, packets, errors and drops. */
static bool parse_interface(struct str line, struct interface_traffic *out)
{
    enum { SENT = 8 };
    uint64_t fields[SENT + TRAFFIC_COUNTERS];
    struct str before, name;
    if (!str_split(&line, ':', &before) || !next_word(&before, &name) ||
        name.n >= sizeof out->name || !interface_is_reported(name) ||
        next_numbers(&line, fields, COUNT_OF(fields)) < COUNT_OF(fields))
        return false;
    *out = (struct interface_traffic){0};
    memcpy(out->name, name.p, name.n);
    memcpy(out->received, fields, sizeof out->received);
    memcpy(out->sent, fields + SENT, sizeof out->sent);
    return true;
}

bool kernel_next_interface(struct str *rest, struct interface_traffic *out)
{
    for (struct str line; str_split(rest, '\n', &line);)
        if (parse_interface(line, out)) return true;
    return false;
}

/* --- block devices --- */

static bool parse_device(struct str word, uint64_t *out)
{
    struct str first;
    uint64_t high, low;
    if (!str_split(&word, ':', &first) || !str_to_u64(first, &high) || !str_to_u64(word, &low))
        return false;
    *out = makedev((unsigned)high, (unsigned)low);
    return true;
}

static struct device_io *device_entry(struct device_ios *list, uint64_t device)
{
    for (size_t i = list->count; i-- > 0;)
        if (list->items[i].device == device) return &list->items[i];
    mem_grow(list->items, list->count, list->cap, 2);
    list->items[list->count] = (struct device_io){.device = device};
    return &list->items[list->count++];
}

/* Parses "8:0 rbytes=1 wbytes=2 rios=3 wios=4" or "8:0 Read 1". Some kernels omit the line break after a device that
 * has no counts. */
static void parse_cgroup_io(struct str line, enum io_format format, struct device_ios *out)
{
    static const char *const keys[][IO_COUNTERS] = {
        [IO_FORMAT_V2] = {"rbytes", "wbytes", "rios", "wios"},
        [IO_FORMAT_V1_BYTES] = {[IO_READ_BYTES] = "Read", [IO_WRITTEN_BYTES] = "Write"},
        [IO_FORMAT_V1_OPERATIONS] = {[IO_READS] = "Read", [IO_WRITES] = "Write"},
    };
    struct str word, key;
    uint64_t device = 0, value;
    while (next_word(&line, &word)) {
        if (parse_device(word, &device)) continue;
        str_split(&word, '=', &key);
        if (format != IO_FORMAT_V2 && !next_word(&line, &word)) return;
        if (!device || !str_to_u64(word, &value) || !value) continue;
        for (int i = 0; i < IO_COUNTERS; i++)
            if (keys[format][i] && str_is(key, keys[format][i]))
                device_entry(out, device)->counts[i] = value;
    }
}

void kernel_cgroup_io(struct str text, enum io_format format, struct device_ios *out)
{
    for (struct str line; str_split(&text, '\n', &line);) parse_cgroup_io(line, format, out);
}

bool kernel_next_disk(struct str *rest, struct str *name, struct device_io *out)
{
    enum { READS = 0, READ_SECTORS = 2, WRITES = 4, WRITTEN_SECTORS = 6, FIELDS, SECTOR = 512 };
    uint64_t number[2], fields[FIELDS];
    for (struct str line; str_split(rest, '\n', &line);) {
        if (next_numbers(&line, number, 2) < 2 || !next_word(&line, name) ||
            next_numbers(&line, fields, FIELDS) < FIELDS)
            continue;
        *out = (struct device_io){.device = makedev((unsigned)number[0], (unsigned)number[1]),
                                  .counts = {[IO_READ_BYTES] = fields[READ_SECTORS] * SECTOR,
                                             [IO_WRITTEN_BYTES] = fields[WRITTEN_SECTORS] * SECTOR,
                                             [IO_READS] = fields[READS],
                                             [IO_WRITES] = fields[WRITES]}};
        return true;
    }
    return false;
}
