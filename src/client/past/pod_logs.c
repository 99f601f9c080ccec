#include "client/past/pod_logs.h"

#include "base/clock.h"
#include "base/map.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "history/diagnosis/diagnosis.h"
#include "history/diagnosis/window/words.h"
#include "history/query/question.h"
#include "kube/manifest/secret_values.h"
#include "net/http_client/http_client.h"
#include "proto/codec/base64.h"
#include "proto/record/record.h"

#include <inttypes.h>

enum {
    ANSWER_MS = 9500, /* This leaves time to print the result within 10 seconds. */
    ALL_LOGS_MS = 3000,
    /* One unreachable node must not use up the time for the logs of other incidents. */
    ONE_LOG_MS = 1500,
    LOG_BYTES = 1024 * 1024,
    TAIL_LINES = 100,
    START_BYTES = 3000,
    PODS_TRIED = 3,
    /* A request header carries at most EVIDENCE_BYTES of each log to the diagnosis. If a proxy rejects a header of
     * that size, the request is repeated with SMALL_EVIDENCE_BYTES of each log. */
    EVIDENCE_BYTES = 8000,
    SMALL_EVIDENCE_BYTES = 1200,
    FULL_LOGS = 5, /* The header takes no further log once it has the size of this many. */
};

struct log_reader {
    struct session *session;
    uint64_t end_ms;
};

static void add_log_line(struct str line, struct record_list *out)
{
    buf_auto struct buf shown = BUF_INIT;
    size_t n = line.n < POD_LOG_LINE_BYTES ? line.n : POD_LOG_LINE_BYTES;
    while (n && n < line.n && ((unsigned char)line.p[n] & 0xc0) == 0x80) n--;
    printable_put((struct str){line.p, n}, &shown);
    if (n < line.n) buf_puts(&shown, "...");
    record_list_add(out, FIELD_TEXT(NULL, &shown));
}

void pod_logs_last_lines(struct str log, struct record_list *out)
{
    struct str last[POD_LOG_LINES];
    size_t count = 0;
    for (struct str line; str_split(&log, '\n', &line);) {
        if (str_ends(line, "\r")) line.n--;
        if (text_trim(line).n) last[count++ % POD_LOG_LINES] = line;
    }
    for (size_t i = count < POD_LOG_LINES ? 0 : count - POD_LOG_LINES; i < count; i++)
        add_log_line(last[i % POD_LOG_LINES], out);
}

enum log_part { LOG_END, LOG_END_OF_PREVIOUS, LOG_START };

static void read_pod_log(const struct log_reader *r, struct mp symptom, struct str pod,
                         struct str container, enum log_part part, struct buf *log)
{
    buf_auto struct buf path = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    uint64_t now_ms = clock_now_ms();
    if (now_ms >= r->end_ms) return;
    buf_puts(&path, "/api/v1/namespaces/");
    http_put_escaped(mp_str(mp_get(symptom, "namespace")), "", &path);
    buf_puts(&path, "/pods/");
    http_put_escaped(pod, "", &path);
    if (part == LOG_START)
        buf_printf(&path, "/log?limitBytes=%d", START_BYTES);
    else
        buf_printf(&path, "/log?tailLines=%d&limitBytes=%d", TAIL_LINES, LOG_BYTES);
    buf_puts(&path, part == LOG_END_OF_PREVIOUS ? "&previous=true&container=" : "&container=");
    http_put_escaped(container, "", &path);
    const struct session_call call = {
        .is_text = true,
        .once = true,
        .path = path.data,
        .total_ms = r->end_ms - now_ms < ONE_LOG_MS ? (unsigned)(r->end_ms - now_ms) : ONE_LOG_MS,
        .body_max = LOG_BYTES};
    if (session_fetch(r->session, &call, &answer, NULL)) return;
    /* A kubelet reports a removed container with the status 200. */
    if (str_starts(buf_str(&answer.text), "unable to retrieve container logs")) return;
    text_put_without_frames(buf_str(&answer.text), log);
}

/* Reads the log of the first pod that still has one, and returns that pod. Once a symptom has ended, the running
 * container is no longer the one that failed. Until its first restart, a container has no previous log. */
static struct mp read_symptom_log(const struct log_reader *r, struct mp symptom, struct buf *log)
{
    struct mp_iter it = mp_items(mp_get(symptom, "pods"));
    for (int tried = 0; tried < PODS_TRIED && mp_iter_next(&it); tried++) {
        struct str name = mp_str(mp_get(it.value, "name")),
                   container = mp_str(mp_get(it.value, "container"));
        if (!container.n) continue;
        if (mp_bool(mp_get(it.value, "previous"), false))
            read_pod_log(r, symptom, name, container, LOG_END_OF_PREVIOUS, log);
        if (!log->len && mp_get(symptom, "to").type != MP_MAP)
            read_pod_log(r, symptom, name, container, LOG_END, log);
        if (log->len) return it.value;
    }
    return (struct mp){0};
}

/* Adds the symptom's pods to `out`, one of them with its log. Returns whether it found any lines. */
static bool add_pods_with_log(const struct log_reader *r, struct mp symptom,
                              struct record_list *out)
{
    buf_auto struct buf log = BUF_INIT;
    struct mp pod = read_symptom_log(r, symptom, &log);
    mp_each(it, mp_get(symptom, "pods")) {
        record_list_auto struct record_list lines = {0};
        if (it.value.raw.p == pod.raw.p) pod_logs_last_lines(buf_str(&log), &lines);
        record_list_add(out, FIELD_EDIT(NULL, it.value, OMIT_EMPTY(FIELD_LIST("log", &lines))));
    }
    return log.len;
}

void pod_logs_add(struct session *s, uint64_t started_ms, struct buf *answer)
{
    struct log_reader r = {.session = s, .end_ms = clock_now_ms() + ALL_LOGS_MS};
    record_list_auto struct record_list items = {0};
    struct map with_log = {0};
    struct buf edited = BUF_INIT;
    struct mp root = mp_read_buf(answer);
    if (!mp_get(root, "items").count) return;
    if (r.end_ms > started_ms + ANSWER_MS) r.end_ms = started_ms + ANSWER_MS;
    mp_each(it, mp_get(root, "items")) {
        record_list_auto struct record_list pods = {0};
        struct str incident = mp_str(mp_get(it.value, "incident"));
        bool done = incident.n && map_get(&with_log, incident.p, incident.n);
        bool found = !done && add_pods_with_log(&r, it.value, &pods);
        if (found && incident.n) map_put(&with_log, incident.p, incident.n, s);
        record_list_add(&items, found ? FIELD_EDIT(NULL, it.value, FIELD_LIST("pods", &pods))
                                      : FIELD_VALUE(NULL, it.value));
    }
    record_write(&edited, FIELD_EDIT(NULL, root, FIELD_LIST("items", &items)));
    map_free(&with_log);
    buf_free(answer);
    *answer = edited;
}

static void add_log_to_header(struct mp symptom, struct str pod, struct str log, size_t bytes,
                              struct buf *header)
{
    if (!log.n) return;
    for (struct str line; log.n > bytes && memchr(log.p, '\n', log.n - 1);)
        str_split(&log, '\n', &line);
    if (log.n > bytes) log.n = bytes;
    buf_puts(header, header->len ? "," : CONTAINER_LOGS_HEADER ": ");
    /* The revision tells namesakes in other namespaces and earlier episodes apart. Older masters do not expect it. */
    if (mp_get(symptom, "logUsed").type != MP_END)
        buf_printf(header, "%" PRId64 "/", mp_i64(mp_path(symptom, "from.revision"), 0));
    http_put_escaped(pod, "", header);
    buf_putc(header, ':');
    base64_encode(log, header);
}

/* The start of a healthy pod's log keeps the failed one's greetings from counting as evidence. */
static void add_to_header(struct mp symptom, struct mp pod, struct str log, struct str healthy,
                          size_t bytes, struct buf *header)
{
    if (header->len > FULL_LOGS * bytes) return;
    add_log_to_header(symptom, mp_str(mp_get(pod, "name")), log, bytes, header);
    add_log_to_header(symptom, mp_str(mp_get(symptom, "healthyPod")), healthy, bytes, header);
}

static int ask_again(struct session *s, const char *target, bool skips_plans, struct buf *header,
                     struct session_answer *out)
{
    buf_puts(header, "\r\n" HIDE_SECRETS_HEADER ": true\r\n");
    if (skips_plans) buf_puts(header, PLAN_UNDO_HEADER ": false\r\n");
    const struct session_call call = {
        .once = true, .path = target, .headers = header->data, .total_ms = ANSWER_MS - ALL_LOGS_MS};
    return session_fetch(s, &call, out, NULL);
}

void pod_logs_use_as_evidence(struct session *s, const char *target, bool skips_plans,
                              uint64_t started_ms, struct buf *answer)
{
    const struct log_reader r = {.session = s, .end_ms = clock_now_ms() + ALL_LOGS_MS};
    if (r.end_ms > started_ms + ANSWER_MS - ONE_LOG_MS) return;
    buf_auto struct buf header = BUF_INIT, small = BUF_INIT;
    session_answer_auto struct session_answer again = {0};
    mp_each(it, mp_get(mp_read_buf(answer), "items")) {
        buf_auto struct buf log = BUF_INIT, healthy = BUF_INIT;
        if (header.len > (size_t)FULL_LOGS * EVIDENCE_BYTES ||
            mp_is(mp_get(it.value, "confidence"), "proven"))
            continue;
        struct mp pod = read_symptom_log(&r, it.value, &log);
        struct str healthy_pod = mp_str(mp_get(it.value, "healthyPod"));
        if (log.len && healthy_pod.n)
            read_pod_log(&r, it.value, healthy_pod, mp_str(mp_get(pod, "container")), LOG_START,
                         &healthy);
        add_to_header(it.value, pod, buf_str(&log), buf_str(&healthy), EVIDENCE_BYTES, &header);
        add_to_header(it.value, pod, buf_str(&log), buf_str(&healthy), SMALL_EVIDENCE_BYTES,
                      &small);
    }
    if (!header.len) return;
    int rc = ask_again(s, target, skips_plans, &header, &again);
    if (rc && small.len < header.len && clock_now_ms() < r.end_ms)
        rc = ask_again(s, target, skips_plans, &small, &again);
    if (rc) return;
    if (mp_bool(mp_get(mp_read_buf(&again.packed), "incomplete"), false) &&
        !mp_bool(mp_get(mp_read_buf(answer), "incomplete"), false))
        return;
    buf_clear(answer);
    buf_append(answer, again.packed.data, again.packed.len);
}
