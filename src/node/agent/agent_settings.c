/* Describes the node's effective settings under the names of a KubeletConfiguration, for /configz. */
#include "node/agent/agent_pages.h"

#include "base/text_file.h"
#include "node/runtime/runtime_settings.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

/* Go prints a duration as "1h2m3.5s", and one below a second in milliseconds. */
static istr duration_text(unsigned ms)
{
    buf_auto struct buf text = BUF_INIT;
    if (ms >= 3600 * 1000) buf_printf(&text, "%uh", ms / (3600 * 1000));
    if (ms >= 60 * 1000) buf_printf(&text, "%um", ms / (60 * 1000) % 60);
    if (ms && ms < 1000)
        buf_printf(&text, "%ums", ms);
    else
        buf_printf(&text, "%gs", ms % (60 * 1000) / 1000.0);
    return istr_of(text.data);
}

static void add_reservations(const char *option, struct record_list *pairs)
{
    for (struct str rest = str_of(option), item, name; rest.n && str_split(&rest, ',', &item);)
        if (str_split(&item, '=', &name))
            record_list_add_pair(pairs, text_trim(name), FIELD_TEXT(NULL, text_trim(item)));
}

static void add_thresholds(const struct eviction_limits *limits, struct record_list *pairs)
{
    for (enum eviction_signal signal = 0; signal < SIGNALS; signal++) {
        buf_auto struct buf text = BUF_INIT;
        int64_t amount = limits->below[signal].amount;
        mem_auto char *plain = amount % 1024 ? mem_printf("%lld", (long long)amount)
                                             : mem_printf("%lldKi", (long long)amount / 1024);
        if (amount)
            quantity_canonical(str_of(plain), &text);
        else if (limits->below[signal].percent)
            buf_printf(&text, "%u%%", limits->below[signal].percent);
        record_list_add_pair(pairs, str_of(eviction_signal_name(signal)),
                             OMIT_EMPTY(FIELD_TEXT(NULL, &text)));
    }
}

void agent_put_settings(const struct agent *a, struct buf *json)
{
    const struct node_options *o = &a->options;
    const struct shutdown_periods *shutdown = &a->shutdown.periods;
    record_list_auto struct record_list system = {0}, kube = {0}, thresholds = {0};
    buf_auto struct buf runtime = BUF_INIT;
    add_reservations(o->system_reserved, &system);
    add_reservations(o->kube_reserved, &kube);
    add_thresholds(&a->limits, &thresholds);
    runtime_put_settings(a->runtime, &runtime);
    const struct record_field server = FIELD_GROUP(
        FIELD_UINT("port", a->info.port), FIELD_TEXT("address", a->info.address),
        FIELD_TEXT("streamingConnectionIdleTimeout", "4h0m0s"),
        FIELD_MAP("authentication", FIELD_MAP("x509", FIELD_TEXT("clientCAFile", o->ca_file)),
                  FIELD_MAP("webhook", FIELD_BOOL("enabled", true)),
                  FIELD_MAP("anonymous", FIELD_BOOL("enabled", false))),
        FIELD_MAP("authorization", FIELD_TEXT("mode", "Webhook")),
        FIELD_BOOL("rotateCertificates", o->certificate_file));
    /* Without --pod-max-pids, the limit follows the machine, for which a kubelet has no value. */
    const struct record_field pods = FIELD_GROUP(
        FIELD_UINT("maxPods", a->info.pods), OMIT_EMPTY(FIELD_INT("podPidsLimit", a->pids.pod_max)),
        OMIT_EMPTY(FIELD_TEXT("podCIDR", o->pod_cidr)),
        OMIT_EMPTY(FIELD_TEXT("staticPodPath", o->manifests)),
        OMIT_EMPTY(FIELD_MAP("systemReserved", FIELD_PAIRS(&system))),
        OMIT_EMPTY(FIELD_MAP("kubeReserved", FIELD_PAIRS(&kube))),
        FIELD_MAP("evictionHard", FIELD_PAIRS(&thresholds)),
        FIELD_TEXT("evictionPressureTransitionPeriod", duration_text(PRESSURE_HOLD_MS)),
        FIELD_TEXT("shutdownGracePeriod", duration_text(shutdown->total_ms)),
        FIELD_TEXT("shutdownGracePeriodCriticalPods", duration_text(shutdown->critical_ms)),
        FIELD_MAP("crashLoopBackOff",
                  FIELD_TEXT("maxContainerRestartPeriod", duration_text(BACKOFF_MAX_MS))),
        FIELD_BOOL("failSwapOn", false));
    record_write_json(json,
                      RECORD(FIELD_MAP("kubeletconfig", FIELD_TEXT("kind", "KubeletConfiguration"),
                                       FIELD_TEXT("apiVersion", "kubelet.config.k8s.io/v1beta1"),
                                       server, pods, FIELD_ITEMS_OF(&runtime))));
    buf_putc(json, '\n');
}
