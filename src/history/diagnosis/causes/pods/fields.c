/* Judges whether a difference between a working and a failing pod can be responsible for the failure. */
#include "history/diagnosis/causes/pods/comparison.h"
#include "proto/scalar/quantity.h"

#include <ctype.h>

enum { HASH_DIGITS = 6, PART_MIN = 4 };
/* These fields cannot make a pod's containers fail. */
#define INERT_FIELDS                                                                               \
    "terminationGrace|terminationMessage|preStop|kube-api-access|.ports|spec.hostname|imagePull"
/* Variables with these words conventionally mark a release or force a restart. */
#define STAMP_WORDS                                                                                \
    "version|release|build|revision|commit|deployed|restart|checksum|log_level|loglevel"
/* Common libraries and runtimes read variables with these words, whatever the program is. */
#define AMBIENT_WORDS "_proxy|_options|_opts|ld_pre|ld_lib|ssl_cert|godebug|gomemlimit"
#define DIFFERS       "the last pod that worked did not have it"
#define BUILD_WORDS                                                                                \
    "exec format error|ModuleNotFound|NoClassDefFound|shared libraries|annot find module"
#define LOGIN_WORDS                                                                                \
    "uthentic|nauthorized|assword|redential|ccess denied|login|xpiredToken|token has|nvalid token"
/* Settings with these words decide how a program reaches its servers. */
#define CONNECTION_WORDS                                                                           \
    "host|url|uri|port|addr|endpoint|dsn|tls|ssl|timeout|dns|user|pass|token|key|conn|pool|cert"
/* These parts of a setting's name occur in too many messages to point to it. */
#define COMMON_WORDS                                                                               \
    "name value data file conf config yaml json error enabled enable service server http https "   \
    "request true false"

struct suspect pod_evidence(const struct pod_comparison *p, enum evidence evidence, const char *why)
{
    struct suspect s = p->most;
    if (!s.basis || evidence < s.basis || evidence >= EVIDENCE_CITED) s.basis = evidence;
    /* The failure of a client can name the setting that its server changed. */
    if (evidence == EVIDENCE_NAMED && !p->is_own && s.evidence >= EVIDENCE_PLAUSIBLE)
        s.evidence = s.evidence == EVIDENCE_PLAUSIBLE ? EVIDENCE_INDIRECT : EVIDENCE_CITED;
    if (evidence < s.evidence || (evidence == EVIDENCE_NAMED && p->is_own)) s.evidence = evidence;
    if (p->has_run_well && evidence >= EVIDENCE_CITED) s.evidence = EVIDENCE_PLAUSIBLE;
    if (!s.why || (p->is_own && evidence != EVIDENCE_RECEIVED)) s.why = why;
    return s;
}

/* Returns whether the text has a part of one of these names, as "pool exhausted" has of DB_POOL_SIZE. */
static bool alludes_to(const char *text, struct str names)
{
    for (struct str part; text_next_word(&names, "", &part);) {
        if (part.n < PART_MIN || !isalpha((unsigned char)part.p[0])) continue;
        mem_auto char *word = mem_strndup(part.p, part.n);
        if (strcasestr(COMMON_WORDS, word)) continue;
        if (part.n > PART_MIN && tolower((unsigned char)word[part.n - 1]) == 's')
            word[part.n - 1] = 0;
        if (text && strcasestr(text, word)) return true;
    }
    return false;
}

static bool is_stamp(const struct changed_field *f, struct str key)
{
    struct str value = mp_str(f->after);
    size_t digits = 0;
    while (digits < value.n && isxdigit((unsigned char)value.p[digits])) digits++;
    /* A hash has letters, whereas a long decimal number is usually a size. */
    return text_has(key, STAMP_WORDS) ||
           (digits == value.n && digits >= HASH_DIGITS && text_has(value, "a|b|c|d|e|f") &&
            f->change->of->kind != kind_secret);
}

struct value_signs {
    const char *failure;
    struct str key; /* The key in lower case. */
    bool is_stamp, is_mentioned, has_error;
};

/* Judges a value that the failure does not name. The evidence is weak if the container's script does not mention the
 * value, if the value is new, if it only marks a release, or if the error is about something else. */
static struct suspect judge_unnamed_value(const struct pod_comparison *p,
                                          const struct changed_field *f,
                                          const struct value_signs *v)
{
    const struct analysis *a = p->analysis;
    const struct timeline *t = f->change ? f->change->of : NULL;
    bool is_secret = t && t->kind == kind_secret;
    bool names_secret = is_secret && !str_eq(t->name, a->symptom->subject->name) &&
                        text_names(str_of(v->failure), t->name);
    bool alludes = !v->is_stamp && (names_secret || alludes_to(v->failure, f->key) ||
                                    alludes_to(v->failure, f->words));
    bool is_ambient = text_has(v->key, AMBIENT_WORDS), is_used = v->is_mentioned || is_ambient;
    bool connects =
        is_ambient || text_has(v->key, CONNECTION_WORDS) || text_has(f->words, CONNECTION_WORDS);
    if (!is_used && (p->is_script || v->is_stamp || f->is_addition)) {
        bool may_matter = alludes || (!v->is_stamp && !p->is_script &&
                                      (!p->is_own || (a->lacks_server && connects)));
        struct suspect s = pod_evidence(p, may_matter ? EVIDENCE_PLAUSIBLE : EVIDENCE_WEAK,
                                        "the pods receive it, but nothing shows that they use it");
        if (alludes) s.basis = EVIDENCE_CITED;
        return s;
    }
    /* The value of a Secret is never matched against the error, so it may always fit. */
    bool fits_error =
        alludes || is_secret || (a->blames_surroundings ? connects : is_used || !v->has_error);
    if (p->is_own && !fits_error) {
        struct suspect s = pod_evidence(
            p, a->lacks_server ? EVIDENCE_WEAK : EVIDENCE_PLAUSIBLE,
            "the last pod that worked had another value, but the error does not point to it");
        bool was_live = f->change && f->change->event->revision > p->started;
        if (was_live && a->symptom->from.ms - f->change->event->time_ms > 2 * PROMPT_MS)
            s.basis = EVIDENCE_WEAK;
        return s;
    }
    struct suspect s = pod_evidence(
        p, EVIDENCE_RECEIVED,
        is_used ? "the container uses this value, and it differs from the last one that worked"
                : "the last pod that worked had another value");
    if (alludes && p->has_run_well && f->change &&
        a->symptom->from.ms - f->change->event->time_ms < MOUNT_MS)
        s.evidence = EVIDENCE_PLAUSIBLE;
    if (alludes) s.basis = EVIDENCE_CITED;
    return s;
}

struct suspect judge_value(const struct pod_comparison *p, const struct changed_field *f,
                           bool mentioned)
{
    const struct analysis *a = p->analysis;
    mem_auto char *key = mem_printf("%.*s", STR_ARGS(f->key));
    for (char *c = key; *c; c++) *c = (char)tolower((unsigned char)*c);
    bool stamp = f->change && is_stamp(f, str_of(key));
    bool reads_log = a->errors.n && f->change && analysis_may_see(a, f->change->of);
    struct str message = a->symptom->message, errors = reads_log ? a->errors : STR("");
    if (str_starts(message, "container ")) message = text_after(message, ": ");
    mem_auto char *failure = mem_printf("%.*s\n%.*s", STR_ARGS(message), STR_ARGS(errors));
    struct changed_field value = *f;
    /* A file has many settings, so its name alone proves less. */
    if (strchr(key, '.')) value.key = (struct str){0};
    if (stamp) value.words = (struct str){0};
    if (field_is_named(&value, str_of(failure)))
        return pod_evidence(p, EVIDENCE_NAMED, NAMED_BY_FAILURE);
    if (p->is_own && text_names(str_of(failure), f->key))
        return pod_evidence(p, EVIDENCE_CITED, "the failure names this file");
    if (p->is_own && f->change && f->change->of->kind == kind_secret && !f->is_addition &&
        text_has(str_of(failure), LOGIN_WORDS))
        return pod_evidence(
            p, EVIDENCE_CITED,
            "it changed a Secret that the pods receive, and they fail to authenticate");
    return judge_unnamed_value(p, f,
                               &(struct value_signs){failure, str_of(key), stamp, mentioned,
                                                     text_has(errors, ERROR_WORDS)});
}

static bool changes_variable(const struct changed_field *f, const struct timeline *source,
                             const struct variable_difference *d)
{
    const struct pod_variable *sides[] = {d->before, d->after};
    if (!source && text_has(f->path, ".env[")) return str_eq(f->key, d->name);
    for (int i = 0; i < 2; i++) {
        const struct pod_variable *v = sides[i], *other = sides[!i];
        if (!v) continue;
        if (source ? v->source == source && (!f->key.n || str_eq(f->key, v->key))
                   : text_has(f->path, ".envFrom") == v->is_imported &&
                         (!other || other->source != v->source))
            return true;
    }
    return false;
}

struct suspect judge_variables(const struct pod_comparison *p, const struct changed_field *f,
                               const struct timeline *source)
{
    struct suspect best = NO_EVIDENCE;
    for (const struct variable_difference *d = p->variables; d; d = d->next) {
        if (!changes_variable(f, source, d) || window_is_late(p->analysis->window, 0)) continue;
        const struct pod_variable *v = d->after ? d->after : d->before;
        struct changed_field variable = *f;
        variable.is_addition = !d->before;
        /* A failure may name the variable or the key that it comes from. */
        for (int by_key = 0; by_key <= (source && f->key.n); by_key++) {
            bool is_visible = !v->is_imported || analysis_may_see(p->analysis, v->source);
            variable.key = by_key || !is_visible ? f->key : d->name;
            struct suspect s = judge_value(p, &variable, text_names(buf_str(&p->text), d->name));
            /* A value that another source now overrides has rarely been meant to change. */
            if (d->before && d->after && d->before->source != d->after->source &&
                s.evidence > EVIDENCE_WEAK && s.basis < EVIDENCE_CITED)
                s.basis = s.basis == EVIDENCE_RECEIVED ? EVIDENCE_CITED : EVIDENCE_RECEIVED;
            if (s.evidence != best.evidence ? s.evidence > best.evidence : s.basis > best.basis)
                best = s;
        }
    }
    return best;
}

/* --- the pod itself --- */

static bool lowers_limit(const struct changed_field *f, const char *resource)
{
    struct mp values[] = {f->before, f->after};
    int64_t amounts[2];
    for (int i = 0; i < 2; i++) {
        if (str_ends(f->path, "resources")) values[i] = mp_get(values[i], "limits");
        if (!str_ends(f->path, resource)) values[i] = mp_get(values[i], resource);
        if (!quantity_milli(mp_str(values[i]), &amounts[i])) amounts[i] = INT64_MAX;
    }
    return amounts[1] < amounts[0] && !text_has(f->path, ".requests");
}

static struct suspect judge_limits(const struct pod_comparison *p, const struct changed_field *f,
                                   enum symptom_reason reason)
{
    if (lowers_limit(f, "memory"))
        return pod_evidence(p, reason == SYMPTOM_MEMORY ? EVIDENCE_NAMED : EVIDENCE_WEAK,
                            "it lowered the memory limit");
    if (lowers_limit(f, "ephemeral-storage") &&
        text_has(p->analysis->symptom->message, "ephemeral"))
        return pod_evidence(p, EVIDENCE_NAMED, "it lowered the limit of ephemeral storage");
    if (!lowers_limit(f, "cpu")) return NO_EVIDENCE;
    bool is_slow = text_has(p->analysis->symptom->message, "time|deadline") ||
                   text_has(p->analysis->errors, "timed out|imeout|deadline");
    return pod_evidence(p, is_slow ? EVIDENCE_RECEIVED : EVIDENCE_WEAK, "it lowered the CPU limit");
}

static struct suspect judge_probe(const struct pod_comparison *p, const struct changed_field *f,
                                  struct str path)
{
    const struct symptom *s = p->analysis->symptom;
    const char *failing = s->message.n ? "readiness" : "readiness|startup";
    if (str_starts(s->message, "Liveness")) failing = "liveness|startup";
    if (str_starts(s->message, "Startup")) failing = "startup";
    if (!p->is_own || s->reason != SYMPTOM_PROBE || !text_has(path, failing)) return NO_EVIDENCE;
    if (s->was_ready && !s->killed && !text_has(path, "timeout"))
        return pod_evidence(p, EVIDENCE_PLAUSIBLE,
                            "it changed the probe that fails, which passed at first");
    if (!text_has(path, "Seconds|Threshold"))
        return pod_evidence(p, EVIDENCE_NAMED, "it changed the probe that fails");
    bool tightens =
        mp_i64(f->after, 0) < mp_i64(f->before, 0) && (s->killed || text_has(path, "timeout"));
    bool delays = text_has(f->path, "initialDelay") && !s->message.n;
    return pod_evidence(p, tightens || delays ? EVIDENCE_RECEIVED : EVIDENCE_WEAK,
                        "it changed the timing of the probe that fails");
}

/* Judges a field of a pod that did not start, which only a few fields can be responsible for. */
static enum evidence judge_start_field(const struct symptom *s, const struct changed_field *f,
                                       struct str path)
{
    static const char *const by_reason[SYMPTOM_NONE + 1] = {
        [SYMPTOM_IMAGE] = ".image|serviceAccount",
        [SYMPTOM_CONFIG] = "olume|From|securityContext|subPath",
        [SYMPTOM_CLAIM] = "volumes",
        [SYMPTOM_FULL] = "resources|resourceClaims"};
    const char *fields = by_reason[s->reason] ? by_reason[s->reason] : PLACEMENT_FIELDS;
    if (s->reason == SYMPTOM_CONFIG && text_has(s->message, "image"))
        fields = ".image|securityContext";
    if (s->reason == SYMPTOM_CONFIG && text_has(s->message, "dynamic resources|device plugin"))
        fields = "resources|resourceClaims";
    bool is_whole = text_has(path, "ontainers") && f->after.type != MP_STR && !text_has(path, "].");
    if (!text_has(path, fields) && !is_whole) return EVIDENCE_NONE;
    if (field_is_named(f, s->message)) return EVIDENCE_NAMED;
    return is_whole ? EVIDENCE_WEAK : EVIDENCE_RECEIVED;
}

struct str container_digest(const struct object *pod, struct str container)
{
    if (!pod) return (struct str){0};
    pod_each_status(it, pod)
        if (str_eq(value_str(it.value, "name"), container))
            return text_after(value_str(it.value, "imageID"), "sha256:");
    return (struct str){0};
}

/* An error may name a flag without its dashes. */
static bool names_flag(const struct changed_field *f, struct str errors)
{
    for (struct str rest = f->words, word; text_next_word(&rest, "-_.", &word);)
        if (str_starts(word, "--") &&
            (text_names(errors, word) || (text_has(errors, "flag|option|argument") &&
                                          text_names(errors, text_after(word, "--")))))
            return true;
    return false;
}

/* Judges the image, the command, and the other fields that decide what a container does. */
static struct suspect judge_program(const struct pod_comparison *p, const struct changed_field *f,
                                    struct str path, struct str whole_path)
{
    const struct analysis *a = p->analysis;
    const struct symptom *s = a->symptom;
    struct str rest = text_after(whole_path, "ontainers[name="), container = {0};
    str_split(&rest, ']', &container);
    struct str digest = container_digest(p->good, container);
    bool is_image = str_ends(path, ".image");
    if (is_image && digest.n && str_eq(digest, container_digest(p->failing, container)))
        return NO_EVIDENCE;
    bool reads_log =
        f->change && analysis_may_see(a, f->change->of) && text_has(a->errors, ERROR_WORDS);
    bool in_log = reads_log && !text_has(path, ".command") && field_is_named(f, a->errors);
    if (p->is_own && text_has(path, "securityContext|olume") && field_is_named(f, s->message))
        return pod_evidence(p, EVIDENCE_NAMED, NAMED_BY_FAILURE);
    if (p->is_own && in_log && !is_image) return pod_evidence(p, EVIDENCE_CITED, NAMED_BY_FAILURE);
    if (p->is_own && reads_log && text_has(path, ".args|.command") && names_flag(f, a->errors))
        return pod_evidence(p, EVIDENCE_CITED, NAMED_BY_FAILURE);
    if (p->is_own && is_image && text_has(a->errors, BUILD_WORDS))
        return pod_evidence(p, EVIDENCE_CITED, "the error is one of a broken image");
    if (p->is_own && text_has(path, "spec.dns|hostNetwork|hostAliases") &&
        text_has(a->errors, DNS_WORDS))
        return pod_evidence(p, EVIDENCE_CITED, "it changed how names are resolved, and that fails");
    if (p->is_own && is_image && a->blames_surroundings)
        return pod_evidence(p, EVIDENCE_PLAUSIBLE,
                            DIFFERS ", but the error points to something around the container");
    bool of_other = p->is_own && s->container.n && str_starts(path, "spec.containers[") &&
                    !str_eq(container, s->container);
    return pod_evidence(p, of_other ? EVIDENCE_INDIRECT : EVIDENCE_RECEIVED, DIFFERS);
}

struct suspect judge_pod_field(const struct pod_comparison *p, const struct changed_field *f,
                               struct str whole_path)
{
    /* The names of containers and volumes are left out, so that one called "scheduler" is not taken for a field. */
    buf_auto struct buf fields = BUF_INIT;
    for (struct str rest = whole_path, part; str_split(&rest, '[', &part);
         str_split(&rest, ']', &part))
        buf_printf(&fields, "%.*s%s", STR_ARGS(part), rest.p ? "[]" : "");
    struct str path = buf_str(&fields);
    const struct symptom *s = p->analysis->symptom;
    enum symptom_reason reason = p->is_own ? s->reason : SYMPTOM_CRASH;
    if (!str_starts(path, "spec")) {
        /* A label or annotation reaches a container only through the downward API. */
        mem_auto char *reference = mem_printf("['%.*s']", STR_ARGS(f->key));
        bool is_passed = f->change && text_has(mp_get(p->pod, "spec").raw, reference);
        return is_passed && is_container_failure(s) ? judge_value(p, f, true) : NO_EVIDENCE;
    }
    if (reason <= SYMPTOM_CONFIG || reason >= SYMPTOM_CLAIM)
        return pod_evidence(p, judge_start_field(s, f, path), DIFFERS);
    if (p->good && text_has(path, ".env")) return judge_variables(p, f, NULL);
    if (text_has(path, ".env[")) return judge_value(p, f, text_names(buf_str(&p->text), f->key));
    if (text_has(path, ".resources")) return judge_limits(p, f, reason);
    if (text_has(path, "Probe")) return judge_probe(p, f, path);
    if (!p->is_own && text_has(path, ".ports")) return judge_value(p, f, !f->only_adds);
    if (text_has(path, PLACEMENT_FIELDS "|" INERT_FIELDS)) {
        if (text_has(path, ".ports") && reason == SYMPTOM_PROBE && field_is_named(f, s->message))
            return pod_evidence(p, EVIDENCE_NAMED, DIFFERS);
        if (p->good && p->good->node != s->pod->node &&
            text_has(path, "nodeSelector|affinity|tolerations|nodeName"))
            return pod_evidence(p, EVIDENCE_PLAUSIBLE,
                                "it changed where the pods run, and they fail on their new node");
        if (!text_has(path, ".ports|nodeSelector|affinity")) return NO_EVIDENCE;
        return pod_evidence(p, EVIDENCE_WEAK, DIFFERS);
    }
    /* When the first variable is added or the last one is removed, the difference is the whole `env` list. */
    if (str_ends(path, ".env")) {
        bool mentioned = false;
        for (struct mp_iter it = mp_items(f->is_addition ? f->after : f->before);
             mp_iter_next(&it);)
            mentioned |= text_names(buf_str(&p->text), mp_str(mp_get(it.value, "name")));
        return judge_value(p, f, mentioned);
    }
    return judge_program(p, f, path, whole_path);
}
