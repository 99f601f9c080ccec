/* Makes the product's calls to the file system and to LMDB fail, and records their order. The linker redirects these
 * calls in the tests of store, raft and history. Other threads and forked children are included.
 *
 * A call is described as "NAME PATH", such as "fsync /tmp/x/log" or "mdb_txn_commit /tmp/x/log/1.mdb". The path of a
 * rename is its target. Calls on pipes and sockets never fail. */
#pragma once

struct failing_calls {
    /* The calls that count, in the syntax of fnmatch with FNM_EXTMATCH. NULL means all. */
    const char *pattern;
    unsigned after; /* So many of them succeed first. */
    int error;      /* The errno of the failure. With 0, the calls are only recorded. */
    bool lasts;     /* All later calls that count fail too. */
};

/* The test's own calls count as well, so it should call only the product until failing_calls_end. */
void failing_calls_begin(struct failing_calls plan);
/* Returns the description of the first call that failed, or NULL if none did. A test can therefore try each call of an
 * operation, by raising `after` until the result is NULL. */
const char *failing_calls_end(void);
/* Returns the calls that counted since the last beginning, one per line. */
const char *failing_calls_record(void);
/* Fails the test unless the record has calls that match the patterns in this order, perhaps with others between. */
#define assert_calls_in_order(...) failing_calls_expect((const char *[]){__VA_ARGS__, NULL})
void failing_calls_expect(const char *const *patterns);
/* Returns the number of open file descriptors, with which a test can find one that an error path leaks. */
unsigned open_descriptor_count(void);
