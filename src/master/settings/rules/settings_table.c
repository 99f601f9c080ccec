/* The table of settings. A new one needs a row here, and code in master/process/settings_effects.c that uses it. */
#include "master/settings/rules/settings_parsers.h"

#include "api/auth/credentials/account_issuer.h"
#include "node/node.h"

#define NAMED(text) .name = (text), .option = (text)

enum { DAY_MS = 24 * 3600 * 1000 };

const struct setting_row setting_rows[SETTING_COUNT] = {
    [SETTING_KEEP_PAST] =
        {NAMED("keep-past"), .traits = SETTING_IS_INHERITED, .parse = setting_parse_keep_past,
         .help = "LIST  history retention, identical on all masters: an age, a size, and separate "
                 "ages for changes by people and for specific kinds, as in "
                 "30d,size=20Gi,people=5y,events=1d (default: keep everything forever)"},
    [SETTING_HISTORY_COMPRESSION] =
        {NAMED("history-compression"), .default_text = "enabled", .parse = setting_parse_choice,
         .alternative = "disabled",
         .help = "MODE  enabled (the default): compress old log segments and snapshots; disabled: "
                 "expand them again, so that versions without compression can open the directory"},
    /* The diagnosis reserves 4 s for finding causes, so with less time it would not read the log at all. */
    [SETTING_HISTORY_QUERY_MS] =
        {NAMED("history-query-ms"), .default_text = "8000", .shape = SETTING_AS_NUMBER,
         .parse = setting_parse_query_time, .valid = {5000, 600000},
         .help =
             "MS  time for which a history query may search, from 5000 to 600000 (default: 8000)"},
    [SETTING_AUTHORIZATION] = {NAMED("authorization"), .default_text = "rbac",
                               .traits = SETTING_IS_INHERITED, .parse = setting_parse_choice,
                               .alternative = "open",
                               .help = "MODE  rbac (the default): role-based access control; open: "
                                       "allow every API client to do everything"},
    [SETTING_TOKENS] = {NAMED("tokens"), .traits = SETTING_IS_FILE | SETTING_IS_SECRET,
                        .shape = SETTING_AS_LINES, .parse = setting_parse_tokens,
                        .help = "FILE  API tokens, one per line: token,user,uid,\"groups\""},
    [SETTING_AUTHENTICATION_CONFIG] =
        {NAMED("authentication-config"), .traits = SETTING_IS_FILE, .group = GROUP_LOGINS,
         .shape = SETTING_AS_DOCUMENT, .parse = setting_parse_authentication,
         .help = "FILE  AuthenticationConfiguration (apiserver.config.k8s.io/v1) with the OpenID "
                 "Connect providers whose users may log in; reloaded when the file changes"},
    [SETTING_OIDC_ISSUER_URL] = {NAMED("oidc-issuer-url"), .traits = SETTING_IS_INHERITED,
                                 .group = GROUP_LOGINS, .parse = setting_parse_text,
                                 .help = "URL  OpenID Connect provider whose users may log in, "
                                         "instead of --authentication-config"},
    [SETTING_OIDC_CLIENT_ID] = {NAMED("oidc-client-id"), .traits = SETTING_IS_INHERITED,
                                .group = GROUP_LOGINS, .parse = setting_parse_text,
                                .help = "ID  client ID for which tokens must be issued"},
    [SETTING_OIDC_CA] =
        {.name = "oidc-ca",
         .option = "oidc-ca-file",
         .traits = SETTING_IS_FILE,
         .group = GROUP_LOGINS,
         .parse = setting_parse_certificates,
         .help = "FILE  CA certificates for verifying the provider (default: those of the system)"},
    [SETTING_OIDC_USERNAME_CLAIM] = {NAMED("oidc-username-claim"), .default_text = "sub",
                                     .traits = SETTING_IS_INHERITED, .group = GROUP_LOGINS,
                                     .parse = setting_parse_text,
                                     .help = "CLAIM  claim with the user name (default: sub)"},
    [SETTING_OIDC_USERNAME_PREFIX] = {NAMED("oidc-username-prefix"), .traits = SETTING_IS_INHERITED,
                                      .group = GROUP_LOGINS, .parse = setting_parse_text,
                                      .help =
                                          "TEXT  prefix for user names, or - for none (default: "
                                          "the issuer and #, but none for the claim email)"},
    [SETTING_OIDC_GROUPS_CLAIM] = {NAMED("oidc-groups-claim"), .traits = SETTING_IS_INHERITED,
                                   .group = GROUP_LOGINS, .parse = setting_parse_text,
                                   .help = "CLAIM  claim with the user's groups"},
    [SETTING_OIDC_GROUPS_PREFIX] = {NAMED("oidc-groups-prefix"), .traits = SETTING_IS_INHERITED,
                                    .group = GROUP_LOGINS, .parse = setting_parse_text,
                                    .help = "TEXT  prefix for group names"},
    [SETTING_OIDC_REQUIRED_CLAIM] =
        {NAMED("oidc-required-claim"), .traits = SETTING_IS_INHERITED | SETTING_IS_REPEATABLE,
         .group = GROUP_LOGINS, .shape = SETTING_AS_LINES, .parse = setting_parse_claims,
         .help = "CLAIM=VALUE  claim that tokens must have; may be repeated"},
    [SETTING_OIDC_SIGNING_ALGS] = {NAMED("oidc-signing-algs"), .default_text = "RS256",
                                   .traits = SETTING_IS_INHERITED | SETTING_IS_REPEATABLE,
                                   .group = GROUP_LOGINS, .shape = SETTING_AS_LIST,
                                   .parse = setting_parse_algorithms,
                                   .help = "LIST  accepted signature algorithms (default: RS256)"},
    [SETTING_WEB_UI_CLIENT_ID] = {NAMED("web-ui-client-id"), .traits = SETTING_IS_INHERITED,
                                  .group = GROUP_LOGINS, .parse = setting_parse_text,
                                  .help =
                                      "ID  client at the provider with which the web UI "
                                      "logs people in; it must be among the provider's audiences"},
    [SETTING_WEB_UI_CLIENT_SECRET] =
        {.name = "web-ui-client-secret",
         .option = "web-ui-client-secret-file",
         .traits = SETTING_IS_FILE | SETTING_IS_SECRET,
         .group = GROUP_LOGINS,
         .parse = setting_parse_client_secret,
         .help =
             "FILE  secret of that client, if the provider requires one; browsers never get it"},
    [SETTING_WEB_UI_SCOPES] =
        {NAMED("web-ui-scopes"), .default_text = "email,profile",
         .traits = SETTING_IS_INHERITED | SETTING_IS_REPEATABLE, .group = GROUP_LOGINS,
         .shape = SETTING_AS_LIST, .parse = setting_parse_scopes,
         .help = "LIST  scopes that the web UI asks for besides openid (default: email,profile)"},
    [SETTING_SERVICE_ACCOUNT_ISSUER] =
        {NAMED("service-account-issuer"), .default_text = ACCOUNT_ISSUER_DEFAULT,
         .traits = SETTING_IS_INHERITED | SETTING_IS_REPEATABLE, .shape = SETTING_AS_LIST,
         .parse = setting_parse_issuers,
         .help = "URL  issuer of service account tokens; if it is repeated, the later ones are "
                 "only accepted (default: " ACCOUNT_ISSUER_DEFAULT ")"},
    [SETTING_SERVICE_ACCOUNT_JWKS_URI] =
        {NAMED("service-account-jwks-uri"), .traits = SETTING_IS_INHERITED,
         .parse = setting_parse_https_url,
         .help = "URL  location of the public keys in the discovery document (default: the host "
                 "that the client contacted)"},
    [SETTING_API_AUDIENCES] = {NAMED("api-audiences"),
                               .traits = SETTING_IS_INHERITED | SETTING_IS_REPEATABLE,
                               .shape = SETTING_AS_LIST, .parse = setting_parse_list,
                               .help =
                                   "LIST  audiences of the service account tokens that the API "
                                   "accepts, besides the default issuer (default: the issuers)"},
    [SETTING_AUDIT] =
        {NAMED("audit"), .default_text = "tokens,refused-writes,past",
         .traits = SETTING_IS_INHERITED, .shape = SETTING_AS_LIST,
         .parse = setting_parse_audit_words,
         .help = "LIST  activity to record in addition to changes: tokens (issued tokens), "
                 "node-tokens, refused-writes, refused-reads, past (history reads), shells (exec, "
                 "attach, cp, debug), port-forwards, secret-reads (get, list, watch); or all or "
                 "none (default: tokens,refused-writes,past)"},
    [SETTING_AUDIT_POLICY] = {.name = "audit-policy",
                              .option = "audit-policy-file",
                              .traits = SETTING_IS_FILE,
                              .group = GROUP_AUDIT_LOG,
                              .shape = SETTING_AS_DOCUMENT,
                              .parse = setting_parse_audit_policy,
                              .help = "FILE  audit policy (audit.k8s.io/v1) that selects the "
                                      "requests for the audit log; reloaded when the file changes"},
    [SETTING_AUDIT_LOG_PATH] =
        {NAMED("audit-log-path"), .traits = SETTING_MAY_DIFFER, .group = GROUP_AUDIT_LOG,
         .parse = setting_parse_text,
         .help =
             "FILE  file to write the audit log to, one event per line; - means standard output"},
    [SETTING_AUDIT_LOG_MAXSIZE] =
        {NAMED("audit-log-maxsize"), .default_text = "100", .shape = SETTING_AS_NUMBER,
         .parse = setting_parse_number, .valid = {0, UINT32_MAX},
         .help = "MIB  size at which the audit log is rotated (default: 100)"},
    [SETTING_AUDIT_LOG_MAXAGE] =
        {NAMED("audit-log-maxage"), .default_text = "0", .shape = SETTING_AS_NUMBER,
         .parse = setting_parse_number, .valid = {0, UINT32_MAX},
         .help = "DAYS  number of days to keep rotated files (default: forever)"},
    [SETTING_AUDIT_LOG_MAXBACKUP] = {NAMED("audit-log-maxbackup"), .default_text = "0",
                                     .shape = SETTING_AS_NUMBER, .parse = setting_parse_number,
                                     .valid = {0, UINT32_MAX},
                                     .help = "N  number of rotated files to keep (default: all)"},
    [SETTING_AUDIT_WEBHOOK_CONFIG] =
        {.name = "audit-webhook-config",
         .option = "audit-webhook-config-file",
         .traits = SETTING_IS_FILE | SETTING_IS_SECRET,
         .group = GROUP_AUDIT_LOG,
         .shape = SETTING_AS_DOCUMENT,
         .parse = setting_parse_webhook,
         .help = "FILE  kubeconfig for an HTTP server that receives the audit log"},
    [SETTING_AUDIT_WEBHOOK_BATCH_MAX_SIZE] =
        {NAMED("audit-webhook-batch-max-size"), .default_text = "400", .shape = SETTING_AS_NUMBER,
         .parse = setting_parse_number, .safe = {1, 1000000},
         .help = "N  maximum number of events per batch (default: 400)"},
    [SETTING_AUDIT_WEBHOOK_BATCH_MAX_WAIT] =
        {NAMED("audit-webhook-batch-max-wait"), .default_text = "30s",
         .parse = setting_parse_duration,
         .help = "TIME  time to wait before sending an incomplete batch (default: 30s)"},
    [SETTING_AUDIT_WEBHOOK_BATCH_BUFFER_SIZE] =
        {NAMED("audit-webhook-batch-buffer-size"), .default_text = "10000",
         .shape = SETTING_AS_NUMBER, .parse = setting_parse_number, .safe = {1, 100000000},
         .help =
             "N  maximum number of buffered events; further events are dropped (default: 10000)"},
    [SETTING_CLUSTER_CIDR] = {NAMED("cluster-cidr"), .default_text = DEFAULT_POD_RANGE,
                              .traits = SETTING_IS_INHERITED | SETTING_NEEDS_RESTART,
                              .group = GROUP_RANGES, .parse = setting_parse_pod_ranges,
                              .help = "CIDR[,CIDR]  IP range for pods, from which each node gets a "
                                      "/24, or a /64 for IPv6 (default: 10.244.0.0/16)"},
    [SETTING_SERVICE_CLUSTER_IP_RANGE] =
        {NAMED("service-cluster-ip-range"), .default_text = "10.96.0.0/12",
         .traits = SETTING_IS_INHERITED | SETTING_NEEDS_RESTART, .group = GROUP_RANGES,
         .parse = setting_parse_service_ranges,
         .help = "CIDR[,CIDR]  IP range for Services (default: 10.96.0.0/12); give one range per "
                 "IP family to allow dual-stack Services"},
    [SETTING_NODE_MTU] =
        {NAMED("node-mtu"), .default_text = "0", .traits = SETTING_IS_INHERITED,
         .shape = SETTING_AS_NUMBER, .parse = setting_parse_number,
         .valid = {NODE_MTU_MIN, NODE_MTU_MAX},
         .help = "BYTES  the --mtu that 'logship join' gives to nodes (default: none)"},
    [SETTING_POD_NETWORK] =
        {NAMED("pod-network"), .default_text = "builtin", .traits = SETTING_IS_INHERITED,
         .group = GROUP_NETWORK, .parse = setting_parse_pod_network,
         .help =
             "MODE  who connects pods: builtin (the default); external: a network plugin such as "
             "Flannel; extensible: the built-in network, to which a plugin such as Multus may add"},
    [SETTING_SERVICE_PROXY] = {NAMED("service-proxy"), .default_text = "builtin",
                               .traits = SETTING_IS_INHERITED, .group = GROUP_NETWORK,
                               .parse = setting_parse_choice, .alternative = "external",
                               .help = "MODE  who forwards connections to Services: builtin (the "
                                       "default), or external: kube-proxy or a network plugin"},
    [SETTING_NETWORK_POLICY] = {NAMED("network-policy"), .default_text = "builtin",
                                .traits = SETTING_IS_INHERITED, .group = GROUP_NETWORK,
                                .parse = setting_parse_network_policy,
                                .help =
                                    "NAME  who enforces NetworkPolicies: builtin (the default), "
                                    "none, or the NAMESPACE/NAME of a plugin's DaemonSet"},
    [SETTING_CONTROLLERS] =
        {NAMED("controllers"), .default_text = "*",
         .traits = SETTING_IS_INHERITED | SETTING_NEEDS_RESTART, .shape = SETTING_AS_LIST,
         .parse = setting_parse_controllers,
         .help =
             "LIST  controllers to run, in kube-controller-manager's syntax: '*,-job,-scheduler' "
             "leaves Jobs and pod scheduling to external controllers (default: *)"},
    [SETTING_SCORING_STRATEGY] =
        {NAMED("scoring-strategy"), .default_text = "LeastAllocated",
         .traits = SETTING_IS_INHERITED | SETTING_NEEDS_RESTART, .parse = setting_parse_choice,
         .alternative = "MostAllocated",
         .help = "NAME  whether the scheduler prefers the emptiest nodes (LeastAllocated, the "
                 "default) or the fullest (MostAllocated)"},
    [SETTING_TERMINATED_POD_GC_THRESHOLD] =
        {NAMED("terminated-pod-gc-threshold"), .default_text = "12500",
         .traits = SETTING_IS_INHERITED, .shape = SETTING_AS_NUMBER,
         .parse = setting_parse_threshold,
         .help = "N  number of finished pods above which the oldest are deleted; 0 keeps all "
                 "(default: 12500)"},
    /* A node learns its heartbeat interval when it connects, so a shorter period must not apply before that. */
    [SETTING_NODE_GRACE_MS] =
        {NAMED("node-grace-ms"), .default_text = "40000",
         .traits = SETTING_IS_INHERITED | SETTING_NEEDS_RESTART, .shape = SETTING_AS_NUMBER,
         .parse = setting_parse_number, .valid = {0, UINT32_MAX}, .safe = {2000, DAY_MS},
         .help = "MS  time without a heartbeat before a node is marked not ready (default: 40000)"},
    [SETTING_AUTOSCALER_SYNC_MS] =
        {NAMED("autoscaler-sync-ms"), .default_text = "15000",
         .traits = SETTING_IS_INHERITED | SETTING_NEEDS_RESTART, .shape = SETTING_AS_NUMBER,
         .parse = setting_parse_number, .valid = {0, UINT32_MAX}, .safe = {100, DAY_MS},
         .help = "MS  interval between evaluations of a HorizontalPodAutoscaler (default: 15000)"},
    [SETTING_KUBERNETES_VERSION] = {NAMED("kubernetes-version"), .default_text = "1.36",
                                    .traits = SETTING_IS_INHERITED, .parse = setting_parse_choice,
                                    .alternative = "1.37 or 1.20",
                                    .help = "VERSION  version reported to clients: 1.36 (the "
                                            "default), 1.37 or 1.20; the API is the same for all"},
    [SETTING_HEARTBEAT_MS] = {NAMED("heartbeat-ms"), .default_text = "100",
                              .traits = SETTING_IS_INHERITED | SETTING_NEEDS_RESTART,
                              .group = GROUP_RAFT, .shape = SETTING_AS_NUMBER,
                              .parse = setting_parse_number, .valid = {0, UINT32_MAX},
                              .safe = {10, 2000},
                              .help = "MS  Raft heartbeat interval (default: 100)"},
    [SETTING_ELECTION_MS] = {NAMED("election-ms"), .default_text = "1000",
                             .traits = SETTING_IS_INHERITED | SETTING_NEEDS_RESTART,
                             .group = GROUP_RAFT, .shape = SETTING_AS_NUMBER,
                             .parse = setting_parse_number, .valid = {0, UINT32_MAX},
                             .safe = {200, 60000},
                             .help = "MS  Raft election timeout (default: 1000)"},
    [SETTING_MAX_LAG_MS] =
        {NAMED("max-lag-ms"), .default_text = "60000", .traits = SETTING_IS_INHERITED,
         .shape = SETTING_AS_NUMBER, .parse = setting_parse_number, .valid = {0, UINT32_MAX},
         .safe = {1000, UINT32_MAX},
         .help = "MS  lag above which /readyz fails on a standby master (default: 60000)"},
    /* A new master does not inherit the next options, because a version without them would fail after a rollback. */
    [SETTING_UPGRADE_CONFIRMATION] =
        {NAMED("upgrade-confirmation"), .default_text = "optional", .parse = setting_parse_choice,
         .alternative = "required",
         .help =
             "MODE  optional (the default): a restart of all masters with a new version can move "
             "the log to its format; required: only 'logship upgrade confirm' can"},
    [SETTING_BACKGROUND_CHECK_HOURS] =
        {NAMED("background-check-hours"), .default_text = "168",
         .shape = SETTING_AS_NUMBER, .parse = setting_parse_number, .valid = {1, 365 * 24},
         .help = "HOURS  longest time over which a master spreads one check of all its files for "
                 "damage, from 1 to 8760 (default: 168, a week)"},
};
