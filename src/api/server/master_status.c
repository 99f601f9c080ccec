/* Serves /logship/status and /logship/digest, which report this master's view of the cluster and the digest of its
 * state. */
#include "api/server/cluster_health.h"
#include "api/server/core_access.h"
#include "api/server/coverage.h"
#include "api/server/handlers.h"
#include "api/server/reply.h"
#include "proto/log/audit_words.h"
#include "proto/record/record.h"

static void digest_answer(struct request *r, struct fetch *f)
{
    char hex[DIGEST_HEX];
    buf_auto struct buf json = BUF_INIT;
    digest_hex(&f->status->digest, hex);
    record_write_json(
        &json, RECORD(FIELD_UINT("revision", f->status->revision), FIELD_TEXT("digest", hex)));
    reply_json(r, 200, &json);
}

void logship_digest(struct request *r)
{
    fetch_start(r, NULL, (struct str){0}, (struct str){0}, FRESH_LINEARIZABLE, digest_answer);
}

static void add_member(struct record_list *masters, const struct gate_member *m)
{
    buf_auto struct buf audit = BUF_INIT;
    if (m->audit) audit_words_put(m->audit, &audit);
    record_list_add_json(
        masters,
        RECORD(
            FIELD_TEXT("name", m->name), FIELD_BOOL("up", m->up), FIELD_UINT("format", m->format),
            FIELD_TEXT("build", m->build), OMIT_EMPTY(FIELD_TEXT("installed", m->installed)),
            FIELD_DECIMAL("clockAheadSeconds", (double)m->clock_ahead_ms / 1000, 3),
            FIELD_UINT("erased", m->erased), FIELD_UINT("revision", m->revision),
            OMIT_EMPTY(FIELD_TEXT("audit", &audit)), FIELD_BOOL("answers", master_is_responsive(m)),
            FIELD_BOOL("serves", master_is_responsive(m) && !m->not_serving),
            FIELD_DECIMAL("silentSeconds", (double)m->silent_ms / 1000, 3),
            FIELD_IF(m->disk_bytes,
                     FIELD_MAP("disk", FIELD_UINT("freeBytes", m->disk_free_bytes),
                               FIELD_UINT("sizeBytes", m->disk_bytes),
                               OMIT_EMPTY(FIELD_UINT("fullInSeconds", m->disk_full_s)))),
            OMIT_EMPTY(FIELD_TIME("certificateExpires", m->certificate_s)),
            OMIT_EMPTY(FIELD_TIME("authorityExpires", m->authority_s)),
            OMIT_EMPTY(FIELD_TEXT("host", m->host)), OMIT_EMPTY(FIELD_TEXT("address", m->address)),
            OMIT_EMPTY(FIELD_TEXT("apiAddress", m->api_address))));
}

static void write_backups(const struct gate_status *s, struct buf *out)
{
    const struct backup_status *b = &s->backups;
    const char *state = b->state == BACKUPS_SCHEDULED ? "Scheduled"
                        : b->state == BACKUPS_PAUSED  ? "Paused"
                                                      : "None";
    record_write(out, RECORD(FIELD_TEXT("state", state),
                             OMIT_EMPTY(FIELD_TIME_MS("verifiedTime", b->verified_ms)),
                             OMIT_EMPTY(FIELD_UINT("verifiedRevision", b->verified_revision)),
                             OMIT_EMPTY(FIELD_TIME_MS("logCopiedTime", b->copied_ms)),
                             OMIT_EMPTY(FIELD_UINT("failedRevision", b->failed_revision)),
                             FIELD_BOOL("expected", s->manages_keys)));
}

static void write_nodes(const struct gate_nodes *nodes, struct buf *out)
{
    record_list_auto struct record_list installed = {0}, older = {0};
    for (unsigned i = 0; i < GATE_NODES_MAX && nodes->installed[i].nodes; i++)
        record_list_add(&installed, RECORD(FIELD_TEXT("version", nodes->installed[i].version),
                                           FIELD_UINT("count", nodes->installed[i].nodes)));
    for (unsigned i = 0; i < GATE_NODES_MAX && i < nodes->older; i++)
        record_list_add(&older, RECORD(FIELD_TEXT("name", nodes->first_older[i].name),
                                       FIELD_TEXT("version", nodes->first_older[i].version)));
    record_write(out,
                 RECORD(FIELD_UINT("count", nodes->count), FIELD_UINT("ready", nodes->ready),
                        OMIT_EMPTY(FIELD_LIST("installed", &installed)),
                        FIELD_IF(nodes->older, FIELD_MAP("older", FIELD_UINT("count", nodes->older),
                                                         FIELD_LIST("first", &older)))));
}

static void add_open_gaps(const struct coverage *c, struct record_list *problems)
{
    buf_auto struct buf lines = BUF_INIT;
    coverage_put_lines(c, &(struct coverage_scope){.from_ms = INT64_MAX, .to_ms = INT64_MAX},
                       &lines);
    for (struct str rest = buf_str(&lines), line; str_split(&rest, '\n', &line);)
        if (str_starts(line, COVERAGE_WARNING "has "))
            record_list_add(problems, FIELD_TEXT(NULL, line));
}

static void master_status_answer(struct request *r, struct fetch *f)
{
    const struct gate_status *s = f->status;
    const struct api_options *o = &r->api->options;
    char digest[DIGEST_HEX];
    buf_auto struct buf json = BUF_INIT, lines = BUF_INIT, backups = BUF_INIT, nodes = BUF_INIT;
    record_list_auto struct record_list findings = {0}, masters = {0}, health_problems = {0};
    digest_hex(&s->digest, digest);
    for (unsigned i = 0; i < s->scrub.damaged && i < GATE_SCRUB_FINDINGS; i++)
        record_list_add(&findings, FIELD_TEXT(NULL, s->scrub.text[i]));
    for (unsigned i = 0; i < s->member_count; i++) add_member(&masters, &s->members[i]);
    const struct quorum_margin margin = cluster_health_margin(s);
    write_backups(s, &backups);
    write_nodes(&s->nodes, &nodes);
    unsigned count = cluster_health_put(s, &lines);
    for (struct str rest = buf_str(&lines), line;
         health_problems.count < count && str_split(&rest, '\n', &line);)
        record_list_add(&health_problems, FIELD_TEXT(NULL, line));
    add_open_gaps(r->coverage, &health_problems);
    record_write_json(
        &json,
        RECORD(FIELD_UINT("revision", s->revision), FIELD_UINT("term", s->term),
               FIELD_TEXT("leader", s->leader),
               FIELD_TEXT("self", s->self[0] ? s->self : o->master), FIELD_TEXT("role", s->role),
               OMIT_EMPTY(FIELD_TIME("time", s->now_s)), FIELD_TEXT("cluster", o->cluster),
               FIELD_TEXT("digest", digest), FIELD_UINT("appliedIndex", s->applied_index),
               FIELD_UINT("commitIndex", s->commit_index),
               FIELD_UINT("keyframeIndex", s->keyframe_index),
               FIELD_UINT("lastErasure", s->last_erasure), FIELD_BOOL("leads", s->leads),
               FIELD_BOOL("lowSpace", s->low_space),
               FIELD_MAP("scrub", FIELD_UINT("rounds", s->scrub.rounds),
                         FIELD_UINT("segments", s->scrub.segments),
                         FIELD_UINT("keyframes", s->scrub.keyframes),
                         FIELD_UINT("damaged", s->scrub.damaged),
                         FIELD_LIST("findings", &findings)),
               FIELD_MAP("history", FIELD_UINT("diskBytes", s->history.disk_bytes),
                         FIELD_UINT("uncompressedBytes", s->history.uncompressed_bytes),
                         FIELD_UINT("compressedFiles", s->history.compressed_files),
                         FIELD_BOOL("compressed", s->history.compressed)),
               FIELD_VALUE("backups", &backups), FIELD_LIST("masters", &masters),
               FIELD_IF(margin.voters, FIELD_MAP("quorum", FIELD_UINT("voters", margin.voters),
                                                 FIELD_UINT("needed", margin.needed),
                                                 FIELD_UINT("available", margin.available))),
               FIELD_IF(s->cluster_address,
                        FIELD_MAP("api", FIELD_TEXT("address", s->cluster_address),
                                  FIELD_BOOL("floating", s->address_floats),
                                  OMIT_EMPTY(FIELD_TEXT("holder", s->address_holder)))),
               FIELD_IF(s->elections, FIELD_TEXT("elections", s->elections)),
               FIELD_IF(s->sites_json, FIELD_JSON("sites", s->sites_json)),
               FIELD_VALUE("nodes", &nodes), FIELD_UINT("logFormat", s->level),
               FIELD_IF(s->upgrade_to, FIELD_MAP("upgrade", FIELD_TEXT("from", s->upgrade_from),
                                                 FIELD_TEXT("to", s->upgrade_to))),
               OMIT_EMPTY(FIELD_BOOL("recording", r->coverage)),
               FIELD_BOOL("serves", !atomic_load(&o->gate->not_serving)),
               FIELD_LIST("concerns", &health_problems)));
    reply_json(r, 200, &json);
}

/* This handler also works while there is no leader. */
void logship_status(struct request *r)
{
    fetch_start(r, NULL, (struct str){0}, (struct str){0}, FRESH_ANY, master_status_answer);
}
