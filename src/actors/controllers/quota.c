/* Writes the status of ResourceQuotas: status.hard and status.used, as admission counts them
 * (admission/quotas/quota.h). */
#include "actors/admission/quotas/quota.h"
#include "actors/admission/admission.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/delay_queue.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

enum { QUOTAS_PER_TURN = 500, RETRY_MS = 1000 };

/* The status of one quota, as far as it was written. */
struct report {
    struct quota *quota;
    struct delay_queue_item item;
    bool in_flight;
    uint64_t next_ms; /* not written again before */
};

struct quota_controller {
    struct subscriber subscriber;
    struct system *system;
    struct world *world;
    struct quotas *quotas;
    struct quota_observer observer;
    struct map reports;       /* quota (its address) -> report */
    struct delay_queue queue; /* reports that may be out of date */
    istr user;
    uint32_t every_ms;
    uint64_t now_ms;
};

static struct quota_controller *controller_of(struct subscriber *s)
{
    return container_of(s, struct quota_controller, subscriber);
}

static struct doc *status_now(const struct quota *q)
{
    record_list_auto struct record_list used = {0};
    buf_auto struct buf text = BUF_INIT;
    struct mp hard = doc_path(q->object->body, "spec.hard");
    if (hard.type != MP_MAP) return doc_empty();
    for (unsigned i = 0; i < q->count; i++) {
        const struct quota_entry *entry = &q->entries[i];
        if (!measure_is_known(&entry->measure)) continue;
        buf_clear(&text);
        quota_put_amount(&text, entry->used, entry->like);
        record_list_add_pair(&used, entry->name, FIELD_TEXT(NULL, &text));
    }
    return RECORD_DOC(FIELD_VALUE("hard", hard), FIELD_MAP("used", FIELD_PAIRS(&used)));
}

static struct report *report_of(struct quota_controller *c, const struct quota *q)
{
    return q ? map_get(&c->reports, &q, sizeof(void *)) : NULL;
}

/* The quota may have been deleted meanwhile, or another one may have its name. */
static void status_done(struct command *command, const struct result *r)
{
    struct quota_controller *c = command->data;
    struct report *report =
        report_of(c, quotas_find(c->quotas, command->ns, str_of(command->name)));
    if (!report) return;
    report->in_flight = false;
    delay_queue_add_at(&c->queue, &report->item,
                       r->http < 400 ? report->next_ms : c->now_ms + RETRY_MS);
}

static void reconcile(struct quota_controller *c, struct report *report)
{
    const struct quota *q = report->quota;
    if (report->in_flight || q->object->deleted_s) return;
    struct doc *status = status_now(q);
    if (status_same(q->object->status, status)) {
        doc_unref(status);
    } else if (c->now_ms < report->next_ms) {
        delay_queue_add_at(&c->queue, &report->item, report->next_ms);
        doc_unref(status);
    } else {
        struct command *command =
            command_on(COMMAND_STATUS, q->object, c->user, q->object->revision);
        command->status = status;
        command->done = status_done;
        command->data = c;
        report->in_flight = true;
        report->next_ms = c->now_ms + c->every_ms;
        system_send(c->system, command);
    }
}

static void use_changed(struct quota_observer *o, struct quota *q)
{
    struct quota_controller *c = container_of(o, struct quota_controller, observer);
    struct report *report = report_of(c, q);
    if (!report) {
        report = mem_new(struct report);
        report->quota = q;
        delay_queue_item_init(&report->item);
        map_put(&c->reports, &report->quota, sizeof(void *), report);
    }
    delay_queue_add(&c->queue, &report->item);
}

static void quota_removed(struct quota_observer *o, struct quota *q)
{
    struct quota_controller *c = container_of(o, struct quota_controller, observer);
    struct report *report = map_del(&c->reports, &q, sizeof(void *));
    delay_queue_remove(&report->item);
    mem_free(report);
}

static void quota_changed(struct subscriber *s, const struct change *c)
{
    (void)s; /* the observer hears of the quotas whose use changes */
    (void)c;
}

/* The leader before may not have written every status. */
static void quota_lead(struct subscriber *s, bool leads)
{
    struct quota_controller *c = controller_of(s);
    struct world *w = system_world(c->system);
    for (struct actor *a = world_first(w, kind_quota, NULL); leads && a; a = world_next(a, NULL)) {
        struct report *report = report_of(c, quotas_find(c->quotas, a->ns, actor_name(a)));
        report->in_flight = false;
        report->next_ms = 0;
        delay_queue_add(&c->queue, &report->item);
    }
}

static void quota_turn(struct subscriber *s, uint64_t now_ms)
{
    struct quota_controller *c = controller_of(s);
    c->now_ms = now_ms;
    struct delay_queue_item *item;
    for (unsigned n = 0; n < QUOTAS_PER_TURN && (item = delay_queue_take(&c->queue, now_ms)); n++)
        reconcile(c, container_of(item, struct report, item));
}

static struct subscriber *quota_start(struct system *s, const struct controller_times *times)
{
    struct quota_controller *c = mem_new(struct quota_controller);
    c->subscriber = (struct subscriber){
        .name = "quota", .changed = quota_changed, .lead = quota_lead, .turn = quota_turn};
    c->system = s;
    c->world = system_world(s);
    c->quotas = admission_quotas(c->world->admission);
    c->observer = (struct quota_observer){use_changed, quota_removed};
    delay_queue_init(&c->queue);
    quotas_observe(c->quotas, &c->observer);
    c->user = istr_of("system:serviceaccount:kube-system:resourcequota-controller");
    c->every_ms = times->status_every_ms;
    world_subscribe(c->world, &c->subscriber);
    return &c->subscriber;
}

static void quota_stop(struct subscriber *s)
{
    struct quota_controller *c = controller_of(s);
    list_remove(&s->link);
    if (c->world->admission) quotas_observe(c->quotas, NULL); /* else the quotas are gone, too */
    struct report *report;
    for (size_t i = 0; (report = map_next(&c->reports, &i));) mem_free(report);
    map_free(&c->reports);
    mem_free(c);
}

const struct controller quota_controller = {
    .duties = {"resourcequota"}, .start = quota_start, .stop = quota_stop};
