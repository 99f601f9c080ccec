/* Tests which incidents what-broke --watch reports, how often it queries, and how it reads the webhook's URL. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/mem.h"
#include "cli/past/text/notice.h"
#include "client/incidents/pace.h"
#include "client/incidents/receiver.h"
#include "client/incidents/state.h"

enum { SETTLE_S = 15, START_S = 1800000000 };

struct staged_symptom {
    const char *incident, *name;
    int from_s, to_s; /* Seconds after START_S. `to_s` is 0 if the symptom never ends. */
    bool minor;
};

static void note_notice(void *ctx, const struct incident_notice *n)
{
    buf_printf(ctx, "%c%s ", n->ended ? '-' : '+', n->id);
}

/* Gives the tracker the response that a master would send at `now_s`, and appends the notices to `notices`. */
static void observe(struct incident_state *s, const struct staged_symptom *staged, size_t count,
                    int now_s, struct buf *notices)
{
    record_list_auto struct record_list items = {0};
    buf_auto struct buf answer = BUF_INIT;
    for (const struct staged_symptom *i = staged; i < staged + count; i++) {
        bool ended = i->to_s && i->to_s <= now_s;
        if (i->from_s > now_s) continue;
        record_list_add(
            &items, RECORD(FIELD_TEXT("incident", i->incident), FIELD_TEXT("name", i->name),
                           FIELD_BOOL("minor", i->minor),
                           FIELD_MAP("from", FIELD_INT("revision", i->from_s)),
                           FIELD_IF(ended, FIELD_MAP("to", FIELD_TIME("time", START_S + i->to_s))),
                           FIELD_INT("seconds", (ended ? i->to_s : now_s) - i->from_s)));
    }
    record_write(&answer, RECORD(FIELD_LIST("items", &items)));
    s->tracker.settle_ms = SETTLE_S * 1000LL;
    buf_puts(notices, "");
    tracker_update(&s->tracker, mp_read_buf(&answer), (START_S + now_s) * 1000LL, note_notice,
                   notices);
}

static void restart(struct incident_state *s)
{
    buf_auto struct buf json = BUF_INIT;
    incident_state_encode(s, &json);
    incident_state_free(s);
    *s = (struct incident_state){0};
    assert_int_equal(incident_state_decode(s, buf_str(&json), NULL), 0);
}

static void only_lasting_serious_incidents_are_reported(void **state)
{
    (void)state;
    static const struct staged_symptom staged[] = {
        {.incident = "before", .name = "a", .from_s = -100, .to_s = -10},
        {.incident = "brief", .name = "b", .from_s = 5, .to_s = 10},
        {.incident = "minor", .name = "c", .from_s = 5, .minor = true},
        {.incident = "flaps", .name = "d", .from_s = 5, .to_s = 30},
        {.incident = "flaps", .name = "d", .from_s = 35, .to_s = 60},
        {.incident = "flaps", .name = "d", .from_s = 100},
    };
    struct incident_state s = {0};
    buf_auto struct buf notices = BUF_INIT;
    for (int now_s = 0; now_s < 200; now_s++) {
        size_t before = notices.len;
        observe(&s, staged, COUNT_OF(staged), now_s, &notices);
        if (notices.len > before) buf_printf(&notices, "at %d, ", now_s);
    }
    assert_string_equal(notices.data, "+flaps at 20, -flaps at 75, +flaps at 115, ");
    incident_state_free(&s);
}

static void a_revised_cause_is_not_a_new_incident(void **state)
{
    (void)state;
    struct incident_state s = {0};
    buf_auto struct buf notices = BUF_INIT;
    for (int now_s = 20; now_s < 100; now_s += 20)
        observe(&s,
                &(struct staged_symptom){.incident = now_s == 20 ? "unknown" : "42", .name = "a"},
                1, now_s, &notices);
    assert_string_equal(notices.data, "+unknown ");
    incident_state_free(&s);
}

static void each_incident_starts_and_ends_once_despite_gaps_and_restarts(void **state)
{
    (void)state;
    static const char *const names[] = {"a", "b", "c", "d", "e"};
    const char *given = getenv("SEED");
    unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    for (int round = 0; round < 200; round++) {
        struct staged_symptom staged[COUNT_OF(names)];
        struct incident_state s = {0};
        buf_auto struct buf notices = BUF_INIT;
        for (size_t i = 0; i < COUNT_OF(names); i++) {
            int from_s = 1 + rand_r(&seed) % 500;
            staged[i] = (struct staged_symptom){.incident = names[i],
                                                .name = names[i],
                                                .from_s = from_s,
                                                .to_s = from_s + 1 + rand_r(&seed) % 60};
        }
        for (int now_s = 0; now_s < 1200; now_s += 1 + rand_r(&seed) % 100) {
            observe(&s, staged, COUNT_OF(staged), now_s, &notices);
            if (rand_r(&seed) % 3 == 0) restart(&s);
        }
        size_t expected = 0;
        for (size_t i = 0; i < COUNT_OF(names); i++) {
            if (staged[i].to_s - staged[i].from_s < SETTLE_S) continue;
            const char *start = strstr(notices.data, (char[]){'+', *names[i], 0});
            assert_true(start && strstr(start, (char[]){'-', *names[i], 0}));
            expected += 2 * strlen("+a ");
        }
        assert_int_equal(notices.len, expected);
        incident_state_free(&s);
    }
}

static void a_quiet_cluster_is_rarely_diagnosed(void **state)
{
    (void)state;
    struct diagnosis_pace p = {.took_ms = 100};
    unsigned count = 0;
    for (uint64_t now_ms = 0; now_ms < 3600000; now_ms += 2000) {
        if (!pace_allows(&p, now_ms) || !pace_wants(&p, now_ms)) continue;
        p.asked_ms = now_ms;
        count++;
    }
    assert_in_range(count, 12, 25);
    p.changed_ms = p.asked_ms + 1;
    assert_true(pace_wants(&p, p.changed_ms));
    assert_false(pace_allows(&p, p.changed_ms));
}

static void a_url_is_split_and_never_quoted(void **state)
{
    (void)state;
    struct notice_receiver r = {0};
    struct error err = {0};
    assert_int_equal(receiver_parse(STR(" https://me:p%40ss@chat.example/a/?t=@1#x\n"), &r, &err),
                     0);
    assert_string_equal(r.url.address, "chat.example:443");
    assert_string_equal(r.target.data, "/a/?t=@1");
    assert_non_null(strstr(r.headers.data, "Authorization: Basic bWU6cEBzcw==\r\n"));
    receiver_free(&r);
    static const char *const wrong[] = {"", "h/secret", "ftp://h/secret", "https:///secret",
                                        "http://h/secret\r\nA: b"};
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        assert_int_equal(receiver_parse(str_of(wrong[i]), &(struct notice_receiver){0}, &err),
                         E_INVALID);
        assert_null(strstr(err.text, "secret"));
    }
}

static void text_from_the_cluster_cannot_mention_a_chat_channel(void **state)
{
    (void)state;
    buf_auto struct buf first = BUF_INIT, json = BUF_INIT;
    record_write(&first, RECORD(FIELD_TEXT("text", "<!channel>")));
    notice_put_json(
        NULL, &(struct incident_notice){.ended = true, .id = "a", .first = mp_read_buf(&first)},
        true, &json);
    assert_non_null(strstr(json.data, "lt;!channel"));
    assert_null(strstr(json.data, "\\u003c"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_lasting_serious_incidents_are_reported),
        cmocka_unit_test(a_revised_cause_is_not_a_new_incident),
        cmocka_unit_test(each_incident_starts_and_ends_once_despite_gaps_and_restarts),
        cmocka_unit_test(a_quiet_cluster_is_rarely_diagnosed),
        cmocka_unit_test(a_url_is_split_and_never_quoted),
        cmocka_unit_test(text_from_the_cluster_cannot_mention_a_chat_channel),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
