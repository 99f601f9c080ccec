/* Statuses that share a form: they come back byte for byte. */
#include "proto/codec/json.h"
#include "proto/object/pod.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static struct doc *doc_of(const char *json)
{
    buf_auto struct buf b = BUF_INIT;
    assert_int_equal(json_parse(json, strlen(json), &b, NULL), 0);
    return doc_from_buf(&b);
}

/* Takes the reference. The first status with its form stays whole, so that form is added before. */
static struct object_status shared(struct status_forms *forms, struct doc *whole)
{
    for (int i = 0; i < 2; i++) {
        struct object_status s = {.form = doc_ref(whole)};
        status_share(forms, &s);
        if (i) {
            doc_unref(whole);
            return s;
        }
        status_unref(s);
    }
    return (struct object_status){0};
}

static void assert_comes_back(struct status_forms *forms, struct doc *whole)
{
    struct object_status s = shared(forms, doc_ref(whole));
    struct doc *back = status_whole(s);
    assert_int_equal(back->len, whole->len);
    assert_memory_equal(back->own, whole->own, whole->len);
    struct digest digest = status_digest(s);
    assert_true(digest_equal(&digest, doc_digest(whole)));
    assert_true(status_same(s, whole));
    for (struct mp_iter it = mp_items(doc_root(s.form)), of = mp_items(doc_root(whole));
         mp_iter_next(&it) && mp_iter_next(&of);) {
        buf_auto struct buf value = BUF_INIT;
        status_fill(s, it.value, &value);
        assert_int_equal(value.len, of.value.raw.n);
        assert_memory_equal(value.data, of.value.raw.p, value.len);
    }
    doc_unref(back);
    status_unref(s);
    doc_unref(whole);
}

static const char running[] =
    "{\"phase\":\"Running\",\"conditions\":["
    "{\"type\":\"Ready\",\"status\":\"True\",\"lastTransitionTime\":\"%s\"},"
    "{\"type\":\"PodScheduled\",\"status\":\"True\",\"lastTransitionTime\":\"%s\"}],"
    "\"hostIP\":\"10.0.0.1\",\"hostIPs\":[{\"ip\":\"10.0.0.1\"}],"
    "\"podIP\":\"%s\",\"podIPs\":[{\"ip\":\"%s\"}],\"startTime\":\"%s\","
    "\"containerStatuses\":[{\"name\":\"web\",\"state\":{\"running\":{\"startedAt\":\"%s\"}},"
    "\"lastState\":{},\"ready\":true,\"restartCount\":%d,\"image\":\"web:1\","
    "\"containerID\":\"containerd://%s\"}],\"qosClass\":\"Burstable\"}";

static struct doc *running_pod(const char *time, const char *ip, int restarts)
{
    char text[2048];
    snprintf(text, sizeof text, running, time, time, ip, ip, time, time, restarts, ip);
    return doc_of(text);
}

static void pods_of_one_template_share_a_form(void **state)
{
    (void)state;
    struct status_forms forms = {0};
    struct object_status first = {.form = running_pod("2026-01-01T00:00:00Z", "10.1.0.1", 0)};
    status_share(&forms, &first);
    assert_null(first.own); /* there was nobody to share with */
    struct object_status a = {.form = running_pod("2026-01-01T00:00:01Z", "10.1.0.2", 0)},
                         b = {.form = running_pod("2026-01-01T00:00:02Z", "10.1.0.3", 0)},
                         restarted = {.form = running_pod("2026-01-01T00:00:02Z", "10.1.0.3", 1)};
    status_share(&forms, &a);
    status_share(&forms, &b);
    status_share(&forms, &restarted);
    assert_ptr_equal(a.form, b.form);
    assert_false(status_is(a, b));
    assert_null(restarted.own);
    assert_true(mp_is(status_path(a, "podIP"), "10.1.0.2"));
    assert_true(mp_is(status_path(b, "startTime"), "2026-01-01T00:00:02Z"));
    assert_true(mp_is(status_path(b, "phase"), "Running"));
    struct mp ready = mp_at(status_path(b, "conditions"), 0);
    assert_true(mp_is(mp_get(ready, "status"), "True"));
    assert_int_equal(mp_get(ready, "lastTransitionTime").type, MP_HOLE);
    assert_true(
        mp_is(status_value(b, mp_get(ready, "lastTransitionTime")), "2026-01-01T00:00:02Z"));
    assert_false(mp_valid(a.form->own, a.form->len));
    assert_true(mp_has_hole(a.form->own, a.form->len));
    status_unref(first);
    status_unref(a);
    status_unref(b);
    status_unref(restarted);
    status_forms_free(&forms);
}

static void flags_of_a_pod_are_the_same_whole_shared_and_asked_again(void **state)
{
    (void)state;
    static const char *const phases[] = {"Pending", "Running", "Succeeded",
                                         "Failed",  "Unknown", ""};
    struct status_forms forms = {0};
    for (unsigned i = 0; i < 6 * 2 * 2; i++) {
        const char *phase = phases[i % 6];
        bool ready = i / 6 % 2;
        char text[200];
        snprintf(
            text, sizeof text,
            "{\"conditions\":[{\"lastTransitionTime\":\"t\",\"status\":\"%s\",\"type\":\"Ready\"}],"
            "\"phase\":\"%s\",\"podIP\":\"10.0.0.1\"}",
            ready ? "True" : "False", phase);
        struct object pod = {.status = {.form = doc_of(text)}};
        if (i >= 12) pod.status = shared(&forms, pod.status.form);
        for (int again = 0; again < 2; again++) {
            assert_true(pod_phase(&pod).p && str_is(pod_phase(&pod), phase));
            assert_int_equal(pod_is_ready(&pod), ready);
            assert_int_equal(pod_is_finished(&pod), i % 6 == 2 || i % 6 == 3);
        }
        status_unref(pod.status);
    }
    const struct object bare = {0};
    assert_true(!pod_phase(&bare).p && !pod_is_ready(&bare) && !pod_is_finished(&bare));
    status_forms_free(&forms);
}

static void real_statuses_come_back_as_they_were(void **state)
{
    (void)state;
    struct status_forms forms = {0};
    assert_comes_back(&forms, running_pod("2026-01-01T00:00:00Z", "10.1.0.1", 3));
    assert_comes_back(&forms, running_pod("", "", 0));
    assert_comes_back(&forms, doc_of("{}"));
    assert_comes_back(&forms, doc_of("{\"podIP\":7,\"podIPs\":\"x\",\"hostIP\":{\"ip\":\"x\"}}"));
    assert_comes_back(&forms, doc_of("{\"phase\":\"Succeeded\",\"containerStatuses\":[{\"state\":{"
                                     "\"terminated\":{\"exitCode\":0,\"startedAt\":\"a\","
                                     "\"finishedAt\":\"b\",\"containerID\":\"c\"}}}]}"));
    struct doc *erased = doc_of("{\"podIP\":\"1.1.1.1\"}");
    struct object_status s = {
        .form = doc_new_erased(doc_digest(erased), (struct str){erased->own, erased->len})};
    for (int i = 0; i < 2; i++) status_share(&forms, &s);
    assert_null(s.own);
    status_unref(s);
    doc_unref(erased);
    status_forms_free(&forms);
}

/* --- any status --- */

static unsigned pick(unsigned short seed[3], unsigned below)
{
    return (unsigned)nrand48(seed) % below;
}

/* Not always the shortest encoding of a text, and bytes that look like the beginning of a hole. */
static void put_any_text(unsigned short seed[3], struct buf *out)
{
    static const char *const texts[] = {"", "10.0.0.1", "2026-01-01T00:00:00Z", "\xd7\x80",
                                        "podIP"};
    const char *text = texts[pick(seed, 5)];
    if (pick(seed, 4)) {
        mp_put_z(out, text);
        return;
    }
    char head[] = {(char)0xda, 0, (char)strlen(text)};
    buf_append(out, head, sizeof head);
    buf_puts(out, text);
}

static void put_any(unsigned short seed[3], int depth, struct buf *out)
{
    static const char *const keys[] = {"ip",         "podIP",       "podIPs",
                                       "hostIP",     "conditions",  "lastTransitionTime",
                                       "startTime",  "startedAt",   "finishedAt",
                                       "terminated", "containerID", "containerStatuses",
                                       "state",      "lastState",   "running",
                                       "phase",      "message",     "initContainerStatuses"};
    unsigned kind = pick(seed, depth > 4 ? 4 : 8), count = pick(seed, 6);
    if (!depth) kind = 7;
    if (kind == 0) {
        mp_put_int(out, (int64_t)pick(seed, 1U << 30) - 1000);
    } else if (kind == 1) {
        mp_put_double(out, 0x1.d7d7d7d7p7 * pick(seed, 9));
    } else if (kind < 4) {
        put_any_text(seed, out);
    } else if (kind == 4) {
        mp_put_array(out, count);
        while (count--) put_any(seed, depth + 1, out);
    } else {
        mp_put_map(out, count);
        while (count--) {
            mp_put_z(out, keys[pick(seed, sizeof keys / sizeof *keys)]);
            put_any(seed, depth + 1, out);
        }
    }
}

static void any_status_comes_back_as_it_was(void **state)
{
    (void)state;
    struct status_forms forms = {0};
    for (unsigned short i = 0; i < 20000; i++) {
        unsigned short seed[3] = {i, 7, 1};
        buf_auto struct buf b = BUF_INIT;
        put_any(seed, 0, &b);
        assert_true(mp_valid(b.data, b.len));
        assert_comes_back(&forms, doc_from_buf(&b));
    }
    assert_true(forms.all.count <= forms.sweep_at); /* those without a status do not stay */
    assert_true(forms.all.count < 1000);
    status_forms_free(&forms);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pods_of_one_template_share_a_form),
        cmocka_unit_test(flags_of_a_pod_are_the_same_whole_shared_and_asked_again),
        cmocka_unit_test(real_statuses_come_back_as_they_were),
        cmocka_unit_test(any_status_comes_back_as_it_was),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
