/* The search by value: what counts as a find, and pages that tell the same as one answer. */
#include "history/query/written_log.h"

#include "history/query/search/search.h"
#include "history/query/search/value_match.h"
#include "proto/codec/base64.h"

#define MAIL "Erin@example.org"

static unsigned seeded(void)
{
    unsigned seed = getenv("SEED") ? (unsigned)atoi(getenv("SEED")) : 8;
    print_message("seed %u\n", seed);
    srand(seed);
    return seed;
}

static void put_noise(struct buf *out)
{
    for (int n = rand() % 40; n > 0; n--) buf_putc(out, (char)(rand() % 256));
}

/* In lines as PEM has them, indented as in YAML, behind a word that is no part of it. */
static void wrap_in_base64(struct buf *text)
{
    buf_auto struct buf inner = BUF_INIT, digits = BUF_INIT;
    put_noise(&inner);
    buf_append(&inner, text->data, text->len);
    put_noise(&inner);
    base64_encode(buf_str(&inner), &digits);
    buf_clear(text);
    buf_append(text, "/path/to/", (size_t)rand() % 10);
    for (size_t i = 0, width = 4 + (size_t)rand() % 70; i < digits.len; i++) {
        if (i % width == width - 1) buf_puts(text, "\n  ");
        buf_putc(text, digits.data[i]);
    }
}

static void the_text_is_found_at_any_place_of_base64(void **state)
{
    struct value_matcher m = value_matcher_new(STR("erin@EXAMPLE.org"));
    (void)state;
    seeded();
    for (int i = 0; i < 600; i++) {
        buf_auto struct buf text = BUF_INIT;
        bool has_it = i % 2;
        int layers = rand() % (BASE64_LAYERS + 1);
        buf_puts(&text, has_it ? MAIL : "Erin@example.orf");
        for (int k = 0; k < layers; k++) wrap_in_base64(&text);
        assert_int_equal(value_in_text(&m, buf_str(&text)), !has_it  ? VALUE_ABSENT
                                                            : layers ? VALUE_BASE64
                                                                     : VALUE_PLAIN);
    }
    value_matcher_free(&m);
}

static void put_place(void *out, const struct value_place *p)
{
    buf_printf(out, "%.*s=%.*s ", STR_ARGS(p->path), STR_ARGS(p->keys));
}

static void places_are_named_for_people_and_for_an_erasure(void **state)
{
    struct value_matcher m = value_matcher_new(STR("4711"));
    struct doc *d =
        doc_of_json("{\"spec\":{\"id\":14711,\"env\":[{\"name\":\"A\",\"value\":\"4711\"},"
                    "\"4711\"]},\"data\":{\"4711.txt\":\"4711\",\"b\":\"471\"}}");
    buf_auto struct buf places = BUF_INIT;
    (void)state;
    value_places(&m, doc_root(d), "", put_place, &places);
    assert_string_equal(places.data, "spec.id=spec.id spec.env[name=A].value=spec.env.value "
                                     "spec.env[1]=spec.env data[\"4711.txt\"]=data ");
    doc_unref(d);
    value_matcher_free(&m);
}

/* --- in a log --- */

enum { OBJECTS = 5, EVENTS = 120 };

/* had[object][revision]: whether it held the text then. */
static void write_history(struct written_log *l, bool had[OBJECTS][EVENTS + 1])
{
    bool exists[OBJECTS] = {0};
    for (int revision = 1; revision <= EVENTS; revision++) {
        int i = rand() % OBJECTS, what = rand() % 6;
        char name[] = {(char)('a' + i), 0};
        enum event_type type = !exists[i] ? EVENT_CREATED : what ? EVENT_UPDATED : EVENT_REMOVED;
        for (int k = 0; k < OBJECTS; k++) had[k][revision] = had[k][revision - 1];
        exists[i] = type != EVENT_REMOVED;
        had[i][revision] = exists[i] && what > 2;
        written_log_add(l, &(struct written){type, kind_configmap, name, "dave",
                                             .body = !exists[i] ? NULL
                                                     : what > 2 ? "{\"data\":{\"k\":\"" MAIL "\"}}"
                                                                : "{\"data\":{\"k\":\"none\"}}"});
    }
}

static void mark_item(struct mp item, bool told[OBJECTS][EVENTS + 1])
{
    int64_t end = mp_i64(mp_path(item, "until.revision"),
                         mp_i64(mp_path(item, "goesOn.revision"), EVENTS + 1));
    assert_int_equal(end == EVENTS + 1, mp_bool(mp_get(item, "present"), false));
    bool *of_object = told[mp_str(mp_get(item, "name")).p[0] - 'a'];
    for (int64_t r = mp_i64(mp_path(item, "from.revision"), 0); r < end; r++) {
        assert_false(of_object[r]);
        of_object[r] = true;
    }
}

static void pages_of_any_size_tell_each_revision_once(void **state)
{
    static const struct {
        char *limit;
        uint64_t end_ms;
    } ways[] = {{"1000", UINT64_MAX}, {"1", UINT64_MAX}, {"3", UINT64_MAX}, {"1000", 0}};
    struct written_log l = written_log_new(*state);
    bool had[OBJECTS][EVENTS + 1] = {0};
    buf_auto struct buf sought = BUF_INIT;
    base64_encode(STR(MAIL), &sought);
    seeded();
    write_history(&l, had);
    for (size_t i = 0; i < sizeof ways / sizeof *ways; i++) {
        bool told[OBJECTS][EVENTS + 1] = {0};
        buf_auto struct buf next = BUF_INIT;
        do {
            struct past_question q = {.params = {.limit = ways[i].limit, .next = next.data},
                                      .sought = sought.data,
                                      .end_ms = ways[i].end_ms};
            struct mp answer = written_log_ask(&l, past_search, &q);
            for (struct mp_iter it = mp_items(mp_get(answer, "items")); mp_iter_next(&it);)
                mark_item(it.value, told);
            buf_clear(&next);
            buf_printf(&next, "%.*s", STR_ARGS(mp_str(mp_get(answer, "continue"))));
        } while (next.len);
        assert_memory_equal(told, had, sizeof had);
    }
    written_log_free(&l);
}

static void hidden_objects_count_the_same_with_and_without_the_text(void **state)
{
    struct written_log l = written_log_new(*state);
    static char *const texts[] = {"ZXJpbg==" /* erin */, "ZGF2ZQ==" /* dave */};
    written_log_add(&l, &(struct written){EVENT_CREATED, kind_configmap, WRITTEN_HIDDEN, "dave",
                                          .body = "{\"data\":{\"k\":\"" MAIL "\"}}"});
    for (int i = 0; i < 2; i++) {
        struct past_question q = {.sought = texts[i], .end_ms = UINT64_MAX};
        struct mp answer = written_log_ask(&l, past_search, &q);
        assert_int_equal(mp_get(answer, "items").count, 0);
        assert_int_equal(mp_i64(mp_get(answer, "hidden"), 0), 1);
    }
    written_log_free(&l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_text_is_found_at_any_place_of_base64),
        cmocka_unit_test(places_are_named_for_people_and_for_an_erasure),
        story(pages_of_any_size_tell_each_revision_once),
        story(hidden_objects_count_the_same_with_and_without_the_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
