#include "client/bisect/bisection.h"

#include "base/mem.h"
#include "client/bisect/command.h"
#include "client/bisect/search.h"
#include "client/catalog.h"
#include "history/versions/predicate.h"
#include "proto/record/record.h"

#include <inttypes.h>
#include <stdio.h>

/* As in `git bisect run`, this exit code means that the state cannot be judged. */
enum { EXIT_SKIP = 125 };

struct bisecting {
    const struct bisect_question *q;
    const struct predicate *predicate;
    const struct api_type *type;
};

/* The result of testing one point in time. */
struct trial {
    struct buf moment; /* The revision and time, with the fields "holds" and "found" added. */
    bool holds, skipped;
};

static int ask_master(const struct bisect_question *q, const char *good, const char *bad,
                      struct session_answer *out, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    buf_puts(&target, "/logship/past/bisect");
    int rc = past_cli_moment_param(q->past, &target, "since", good, err);
    if (!rc) rc = past_cli_moment_param(q->past, &target, "until", bad, err);
    if (rc) return rc;
    if (q->target.name)
        past_cli_target_params(q->past, &q->target, &target);
    else /* This lets the master authorize a user who may read only one namespace's history. */
        session_put_param(&target, "namespace", past_cli_namespace(q->past, &q->target));
    if (q->target.name) session_put_param(&target, "condition", q->condition);
    return past_cli_ask(q->past, target.data, out, err);
}

static uint64_t revision_of(struct mp moment)
{
    return (uint64_t)mp_i64(mp_get(moment, "revision"), 0);
}

/* ---- Testing one point in time */

struct judging {
    const struct predicate *predicate;
    struct verdict *verdict;
};

static int judge_object(void *ctx, struct mp object, struct error *err)
{
    const struct judging *j = ctx;
    (void)err;
    predicate_add(j->predicate, object, j->verdict);
    return 0;
}

static int judge_objects(const struct bisecting *b, uint64_t revision, struct verdict *verdict,
                         struct error *err)
{
    const struct bisect_question *q = b->q;
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf path = BUF_INIT;
    const struct session_listing listing = {
        .item = judge_object, .ctx = &(struct judging){b->predicate, verdict}, .page_size = 500};
    buf_printf(&path, "/logship/at/%" PRIu64, revision);
    type_path(b->type, past_cli_namespace(q->past, &q->target), NULL, &path);
    session_put_param(&path, "labelSelector", q->selector);
    int rc =
        session_list(q->past->session, SESSION_CALL(.path = path.data), &listing, &answer, err);
    if (answer.status == 404) return 0; /* The type's CRD was created later. */
    return answer.status >= 400 ? past_cli_refusal(q->past, &answer, err) : rc;
}

static int judge_by_command(const struct bisect_question *q, struct mp moment, struct trial *t,
                            struct buf *found, struct error *err)
{
    int code = 0, rc = bisect_run_command(q->past, q->command, moment, &code, err);
    if (!rc && code > EXIT_SKIP)
        return error_set(err, E_INVALID,
                         "the command exited with code %d. It must exit with 0 for good, 1 to 124 "
                         "for bad, or 125 to skip a revision",
                         code);
    t->holds = code == 0;
    t->skipped = code == EXIT_SKIP;
    buf_printf(found, "exit code %d", code);
    if (!rc)
        fprintf(stderr, "Revision %" PRIu64 ": %s\n", revision_of(moment),
                t->holds     ? "good"
                : t->skipped ? "skipped"
                             : "bad");
    return rc;
}

static int try_moment(const struct bisecting *b, struct mp moment, struct trial *t,
                      struct error *err)
{
    buf_auto struct buf found = BUF_INIT;
    struct verdict verdict = {0};
    if (!revision_of(moment))
        return error_set(err, E_INVALID,
                         "the cluster did not exist at that time: choose a later time");
    int rc = b->q->command ? judge_by_command(b->q, moment, t, &found, err)
                           : judge_objects(b, revision_of(moment), &verdict, err);
    if (!b->q->command) t->holds = predicate_holds(b->predicate, &verdict, &found);
    bool secret =
        b->type && strcmp(b->type->key, "secrets") == 0 && predicate_reads_fields(b->predicate);
    record_write(&t->moment,
                 FIELD_EDIT(NULL, moment, FIELD_BOOL("holds", t->holds),
                            FIELD_TEXT("found", secret ? STR("***") : buf_str(&found))));
    return rc;
}

/* ---- The binary search */

/* Tests the middle of one interval. `turn` is the earliest point found so far that has the same result as the bad
 * end. */
static int halve(const struct bisecting *b, struct search *s, size_t stretch, struct trial *turn,
                 struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    mem_auto char *from = mem_printf("%" PRIu64, s->marks[stretch].revision),
                  *to = mem_printf("%" PRIu64, s->marks[stretch + 1].revision);
    struct trial t = {0};
    int rc = ask_master(b->q, from, to, &answer, err);
    struct mp middle = mp_get(mp_read_buf(&answer.packed), "middle");
    if (!rc && middle.type == MP_MAP) rc = try_moment(b, middle, &t, err);
    enum search_result result = t.skipped                ? SEARCH_SKIP
                                : t.holds == turn->holds ? SEARCH_BAD
                                                         : SEARCH_GOOD;
    if (!rc) search_record_result(s, stretch, revision_of(middle), result);
    if (!rc && t.moment.len && result == SEARCH_BAD) {
        buf_clear(&turn->moment);
        buf_append(&turn->moment, t.moment.data, t.moment.len);
    }
    buf_free(&t.moment);
    return rc;
}

static int find_turn(const struct bisecting *b, struct mp range, struct buf *out, struct error *err)
{
    struct trial good = {0}, bad = {0}, turn = {0};
    struct search s =
        search_begin(revision_of(mp_get(range, "good")), revision_of(mp_get(range, "bad")));
    int rc = try_moment(b, mp_get(range, "good"), &good, err);
    if (!rc) rc = try_moment(b, mp_get(range, "bad"), &bad, err);
    if (!rc && (good.skipped || bad.skipped))
        rc = error_set(
            err, E_INVALID,
            "the command skipped the state at --%s (exit code 125): choose a different time",
            good.skipped ? "good" : "bad");
    bool turns = !rc && good.holds != bad.holds;
    turn.holds = bad.holds;
    if (turns) buf_append(&turn.moment, bad.moment.data, bad.moment.len);
    for (size_t stretch = 0; turns && !rc && search_next(&s, &stretch);)
        rc = halve(b, &s, stretch, &turn, err);
    if (!rc)
        record_write(
            out,
            RECORD(FIELD_TEXT("kind", "Bisection"), FIELD_VALUE("good", &good.moment),
                   FIELD_VALUE("bad", &bad.moment),
                   FIELD_ARRAY(
                       "turns",
                       FIELD_IF(turns,
                                FIELD_EDIT(NULL, mp_read_buf(&turn.moment),
                                           FIELD_IF(s.count > 2,
                                                    FIELD_UINT("after", s.marks[0].revision)))))));
    buf_free(&good.moment);
    buf_free(&bad.moment);
    buf_free(&turn.moment);
    return rc;
}

int bisect_find(const struct bisect_question *q, struct buf *out, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    struct bisecting b = {.q = q};
    struct catalog types = {0};
    struct arena *memory = arena_new();
    bool lists = !q->command && !q->target.name;
    int rc = q->command ? 0 : predicate_parse(memory, str_of(q->condition), &b.predicate, err);
    if (!rc) rc = ask_master(q, q->good, q->bad, &answer, err);
    if (!rc && lists) rc = catalog_load(&types, q->past->session, "", err);
    if (!rc && lists && !(b.type = catalog_find_by_name(&types, q->target.key)))
        rc =
            error_set(err, E_INVALID,
                      "the resource type %s no longer exists: specify a single object as TYPE/NAME",
                      q->target.key);
    if (!rc && q->target.name)
        buf_append(out, answer.packed.data, answer.packed.len);
    else if (!rc)
        rc = find_turn(&b, mp_read_buf(&answer.packed), out, err);
    catalog_free(&types);
    arena_free(memory);
    return rc;
}
