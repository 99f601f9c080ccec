/* Checks whether this master has the same keys and the same state as the other masters, and works out which features
 * they all support. It then decides from all health problems whether this master may serve clients and lead. See
 * master/members/key_check.h and master/members/health.h. */
#include "master/core/core_internal.h"

#include "actors/admission/admission.h"
#include "raft/catch_up.h"
#include "raft/erasures.h"

#include <stdio.h>

enum { WRONG = HEALTH_NOT_SERVING | HEALTH_NEVER_LEADING };

static enum key_evidence evidence_of_secrets(struct core *core)
{
    if (core->world->revision < core->options.sealed_since) return EVIDENCE_NONE;
    return key_check_secrets(core->world, core->options.opens_secret, core->options.opens_ctx);
}

/* Formats the names of the masters in the bit mask `slots`, such as "m1, m3". An empty mask yields a generic phrase. */
static const char *names_of(struct core *core, unsigned slots, char *out, size_t n)
{
    size_t at = 0;
    out[0] = '\0';
    for (unsigned i = 0; i < core->members.count; i++)
        if (slots & 1u << i && at < n)
            at += (size_t)snprintf(out + at, n - at, "%s%s", at ? ", " : "",
                                   core_member_name(core, i + 1));
    return slots ? out : core->members.voters > 1 ? "the other masters" : "this cluster";
}

static void agreement_check_seal_key(struct core *core)
{
    struct key_check *k = &core->seal_check;
    char names[96];
    enum key_evidence evidence = k->proved ? EVIDENCE_DECRYPTS : evidence_of_secrets(core);
    switch (key_check_seal(k, &core->members, evidence, core_now_ms(core))) {
    case KEY_RIGHT:
        health_problem_clear(&core->health_problems, HEALTH_SEAL_KEY);
        break;
    case KEY_WAITS:
        health_problem_set(&core->health_problems, HEALTH_SEAL_KEY, WRONG | HEALTH_TRANSIENT, NULL,
                           KEY_WAITS_TEXT);
        break;
    case KEY_WRONG:
        if (core->options.is_recording) {
            health_problem_set(&core->health_problems, HEALTH_SEAL_KEY, WRONG,
                               ADVICE(ADVICE_USE_RECORDING_KEY),
                               "seal.key does not decrypt the Secrets of this recording");
            break;
        }
        health_problem_set(
            &core->health_problems, HEALTH_SEAL_KEY, WRONG,
            ADVICE(ADVICE_USE_SEAL_KEY, .subject = names_of(core, k->others, names, sizeof names)),
            "--seal-key is not the key of this cluster%s",
            evidence == EVIDENCE_NONE ? "" : ": it does not decrypt the Secrets");
        break;
    }
}

/* Unlike the seal key check, this check does not block clients while too few masters are connected: without a majority,
 * a wrong account key can do no harm. */
static void agreement_check_account_key(struct core *core)
{
    struct key_check *k = &core->account_check;
    char names[96];
    if (key_check_account(k, &core->members, core_now_ms(core)) != KEY_WRONG)
        health_problem_clear(&core->health_problems, HEALTH_ACCOUNT_KEY);
    else
        health_problem_set(&core->health_problems, HEALTH_ACCOUNT_KEY, WRONG,
                           ADVICE(ADVICE_USE_ACCOUNT_KEY),
                           "--account-key differs from that of %s: service account tokens would be "
                           "valid only on some masters",
                           names_of(core, k->others, names, sizeof names));
}

static void agreement_check_state(struct core *core)
{
    struct state_check *c = &core->state_check;
    const char *own = core->members.own.build;
    char names[96];
    const struct advice lost = core_advice_for_lost_data(core);
    switch (state_check_evaluate(c, &core->members)) {
    case STATE_AGREES:
        health_problem_clear(&core->health_problems, HEALTH_STATE);
        break;
    case STATE_OTHERS_DIFFER:
        health_problem_set(
            &core->health_problems, HEALTH_STATE, HEALTH_NOTICE, NULL,
            "%s computed a different state from the same log than this master (build %s)",
            names_of(core, c->differ, names, sizeof names), own);
        break;
    case STATE_IS_WRONG:
        health_problem_set(
            &core->health_problems, HEALTH_STATE, WRONG,
            ADVICE(ADVICE_USE_SAME_BUILD, .then = &lost),
            "this master (build %s) computed a different state from the log than the majority",
            own);
        break;
    }
}

/* Names the master that supports the lowest level. One with this build can be limited only by its option. */
static void agreement_explain_level(struct core *core, struct level_limits *limits)
{
    const struct peer_status *own = &core->members.own, *lowest = own;
    const char *name = core->options.name;
    char *out = limits->masters_advice;
    const size_t n = sizeof limits->masters_advice;
    for (unsigned slot = 1; slot <= core->members.count; slot++) {
        static const struct peer_status unknown;
        const struct member *p = members_get(&core->members, slot);
        if (!p) continue;
        const struct peer_status *status = p->up && !p->known ? &unknown : &p->peer_status;
        if (status->format >= lowest->format) continue;
        lowest = status;
        name = core_member_name(core, slot);
    }
    if (lowest->format >= LEVEL_NEWEST)
        *out = '\0';
    else if (!lowest->format)
        snprintf(out, n, "%.32s has not reported its version: start or upgrade it", name);
    else if (strcmp(lowest->build, own->build) == 0)
        snprintf(out, n, "%.32s runs with --max-log-format: restart all masters without it", name);
    else
        snprintf(out, n, "%.32s runs %s: upgrade all masters, without --max-log-format", name,
                 lowest->build);
}

/* Works out which features the cluster has now, and passes that on to the parts that depend on it. */
static void agreement_update_features(struct core *core)
{
    uint64_t supported = core->options.guards_off & GUARD_FORMATS
                             ? core->members.own.format
                             : members_supported_level(&core->members);
    supported = sites_limit_level(core->sites, supported);
    system_set_supported_level(core->system, retention_job_limit_level(core->retention, supported));
    agreement_explain_level(core, admission_level_limits(core->world->admission));
    uint32_t features =
        members_features(&core->members, system_level(core->system), core_now_ms(core));
    atomic_store(&core->gate.gate.missing_features, ~features);
    quorum_allow_changes(core->quorum, features & feature_bit(FEATURE_MEMBER_LISTS));
    const struct catch_up_options catch_up = {
        .compresses_frames = features & feature_bit(FEATURE_COMPRESSED_TRANSFER),
        .compresses_segments = core->options.compression_limits && !core->options.expands_history};
    quorum_set_catch_up(core->quorum, catch_up);
    admission_set_security(core->world->admission, features & feature_bit(FEATURE_ENFORCEMENT));
}

void agreement_tick(struct core *core)
{
    uint32_t off = core->options.guards_off;
    /* A standby master compares its state with that of its source instead (sites/site_copy.c). */
    if (!(off & GUARD_STATES) && !core->follows) agreement_check_state(core);
    if (core->options.opens_secret && !(off & GUARD_KEYS)) {
        agreement_check_seal_key(core);
        agreement_check_account_key(core);
    }
    agreement_update_features(core);
    unsigned effects = health_effects(&core->health_problems);
    if (core->health_problems.of[HEALTH_ERASURE].effects && quorum_erasure_is_awaited(core->quorum))
        effects |= HEALTH_AVOID_LEADING;
    quorum_stand_back(core->quorum, effects & HEALTH_NEVER_LEADING   ? STAND_BACK_ALWAYS
                                    : effects & HEALTH_AVOID_LEADING ? STAND_BACK_IF_POSSIBLE
                                                                     : STAND_BACK_NOT);
    atomic_store(&core->gate.gate.not_serving, (effects & HEALTH_NOT_SERVING) != 0);
}
