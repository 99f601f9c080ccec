#include "master/sites/site_message.h"

#include <stdio.h>

#define TEXT(member, name)  MEMBER(site_report, member, name, .empty = RECORD_EMPTY_OMITTED)
#define CARGO(member, name) MEMBER(site_message, member, name, .empty = RECORD_EMPTY_OMITTED)

// clang-format off
static const struct record_layout report_layout = LAYOUT_MAP(site_report,
    MEMBER(site_report, cluster, "cluster"),
    MEMBER(site_report, at.api, "api"),
    TEXT(at.node, "node"),
    TEXT(at.peer, "peer"),
    MEMBER(site_report, at.key, "key"),
    TEXT(host, "host"),
    TEXT(build, "build"),
    TEXT(installed, "installed"),
    TEXT(settings, "settings"),
    MEMBER(site_report, origin, "origin"),
    MEMBER(site_report, generation, "generation"),
    MEMBER(site_report, branch, "branch"),
    MEMBER(site_report, view_revision, "viewRevision"),
    MEMBER(site_report, last_id, "lastMaster"),
    MEMBER(site_report, follows, "follows"),
    MEMBER(site_report, leads, "leads"),
    MEMBER(site_report, has_leader, "hasLeader"),
    MEMBER(site_report, serves, "serves"),
    TEXT(fitness.obstacle, "obstacle"),
    MEMBER(site_report, fitness.listening_ms, "listening", .empty = RECORD_EMPTY_OMITTED),
    TEXT(fitness.unreached, "unreached"),
    MEMBER(site_report, fitness.checked_ms, "checked", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(site_report, index, "index"),
    MEMBER(site_report, revision, "revision"),
    MEMBER(site_report, time_ms, "time"),
    MEMBER_BYTES(site_report, digest, "digest"),
    MEMBER(site_report, lag_ms, "lag"),
    MEMBER(site_report, erased, "erased"),
    MEMBER_BYTES(site_report, keys, "keys"),
    MEMBER_BYTES(site_report, active_keys, "activeKeys"),
    MEMBER_STRUCT(site_report, loss, &site_loss_layout, "loss"),
    TEXT(problems, "problems"),
    TEXT(covers_voters, "coversVoters"),
    TEXT(backups.state, "backups"),
    TEXT(backups.verified_ms, "backupTime"),
    TEXT(backups.verified_revision, "backupRevision"),
    TEXT(backups.copied_ms, "backupCopied"),
    TEXT(backups.failed_revision, "backupFailed"),
    TEXT(awaited_nodes, "awaitedNodes"),
    TEXT(disk_free_bytes, "diskFree"),
    TEXT(disk_bytes, "diskSize"),
    TEXT(serves_ranges, "servesRanges"),
    TEXT(reads_compressed, "readsCompressed"));

static const struct record_layout message_layout = LAYOUT_MAP(site_message,
    MEMBER_STRUCT(site_message, report, &report_layout, "report"),
    MEMBER(site_message, view, "view"),
    CARGO(cargo, "cargo"),
    CARGO(after, "after"),
    MEMBER_BYTES(site_message, chain, "chain"),
    CARGO(state_revision, "stateRevision"),
    CARGO(state_offset, "stateOffset"),
    CARGO(state_size, "stateSize"),
    MEMBER_BINARY(site_message, bytes, "bytes"),
    CARGO(is_compressed, "compressed"),
    CARGO(until, "until"),
    MEMBER_BYTES(site_message, chain_before, "chainBefore", .optional = true),
    CARGO(held_ms, "held"),
    MEMBER_BINARY(site_message, copy, "copy", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(site_message, keys, "keys"));
// clang-format on

void site_problems_fit(struct str lines, char out[SITE_PROBLEMS_MAX])
{
    enum { LAST_LINE_MAX = 100 };
    size_t at = 0;
    unsigned omitted = 0;
    out[0] = '\0';
    for (struct str line; str_split(&lines, '\n', &line);) {
        if (!line.n) continue;
        if (at + line.n < SITE_PROBLEMS_MAX - LAST_LINE_MAX)
            at += (size_t)snprintf(out + at, SITE_PROBLEMS_MAX - at, "%.*s\n", STR_ARGS(line));
        else
            omitted++;
    }
    if (omitted)
        snprintf(out + at, SITE_PROBLEMS_MAX - at,
                 "%u more problem%s, which 'logship status' lists on that machine\n", omitted,
                 omitted > 1 ? "s" : "");
}

void site_message_write(const struct site_message *m, struct buf *out)
{
    record_write(out, FIELD_STRUCT(NULL, &message_layout, m));
}

/* The limits keep the arithmetic on times, indexes and IDs from overflowing. */
static bool numbers_are_valid(const struct site_message *m)
{
    const struct site_report *r = &m->report;
    const uint64_t numbers[] = {r->at.key,
                                r->last_id,
                                r->index,
                                r->lag_ms,
                                (uint64_t)r->time_ms,
                                m->after,
                                m->until,
                                m->held_ms,
                                m->state_size,
                                m->state_offset,
                                (uint64_t)r->backups.verified_ms,
                                (uint64_t)r->backups.copied_ms};
    for (size_t i = 0; i < COUNT_OF(numbers); i++)
        if (numbers[i] >= SITE_ID_LIMIT) return false;
    return r->fitness.checked_ms < SITE_ID_LIMIT;
}

int site_message_read(struct str bytes, struct site_message *out, struct error *err)
{
    struct site_message m = {.view.type = MP_END, .keys.type = MP_END};
    if (!mp_valid(bytes.p, bytes.n))
        return error_set(err, E_INVALID, "malformed message from another site");
    int rc = record_read(&message_layout, mp_read(bytes.p, bytes.n), &m, err);
    if (rc) return error_wrap(err, rc, "the message from another site");
    if (!numbers_are_valid(&m))
        return error_set(err, E_INVALID, "the message from another site has a number out of range");
    *out = m;
    return 0;
}
