/* The messages of a repair (history/repair/copy.h), and the search for intact records in a damaged segment
 * (store/log/salvage.h). */
#include "history/repair/copy.h"
#include "store/log/salvage.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n);

enum { FIRST = 1, LAST = 1000 };

static void read_request(struct str bytes)
{
    struct copy_request first, second;
    buf_auto struct buf written = BUF_INIT;
    if (copy_request_read(bytes, &first, NULL)) return;
    assert(first.bytes <= COPY_PIECE_BYTES);
    copy_request_write(&first, &written);
    int rc = copy_request_read(buf_str(&written), &second, NULL);
    assert(!rc && first.subject == second.subject && first.first == second.first &&
           first.last == second.last);
}

static void read_answer(struct str bytes)
{
    static const struct copy_request request = {COPY_ENTRIES, FIRST, LAST, 0, 0};
    struct copy_answer a;
    struct log_run run;
    if (copy_answer_read(bytes, &a, NULL) || copy_answer_records(&a, &request, &run, NULL)) return;
    for (size_t i = 0; i < run.count; i++) {
        assert(run.links[i].record.index >= FIRST && run.links[i].record.index <= LAST);
        assert(!i || digest_equal(&run.links[i].previous, &run.links[i - 1].chain));
    }
    log_run_free(&run);
}

/* Every record that a salvage offers is intact, and continues the one before it. */
static void search_file(struct str bytes)
{
    struct buf file = BUF_INIT;
    struct digest chain = {0};
    buf_append(&file, bytes.p, bytes.n);
    struct salvage *v = salvage_search(&file, (struct str){0}, FIRST, LAST);
    for (uint64_t last = 0, index; (index = salvage_next(v, last + 1)); last = index) {
        const struct str found = salvage_record(v, index);
        struct record record;
        struct digest previous;
        const char *what;
        int rc = record_decode(found.p, found.n, index, &record, &previous, &what);
        assert(!rc && index <= LAST &&
               (!last || last + 1 < index || digest_equal(&previous, &chain)));
        chain = record_chain(&previous, &record);
    }
    salvage_free(v);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    const struct str input = {(const char *)bytes, n};
    read_request(input);
    read_answer(input);
    if (n) search_file(input);
    return 0;
}
