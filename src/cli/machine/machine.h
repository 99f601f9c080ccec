/* This machine as a member of a cluster: what `logship init`, `join` and `move` have in common. docs/operations/install.md lists
 * its files. Its texts live until the program ends. */
#ifndef LOGSHIP_CLI_MACHINE_MACHINE_H
#define LOGSHIP_CLI_MACHINE_MACHINE_H

#include "cli/machine/options_file.h"
#include "cli/machine/range_conflict.h"

#define MACHINE_CONFIG_DIR "/etc/logship"
#define MACHINE_DATA_DIR   "/var/lib/logship"

enum { MACHINE_API_PORT = 6443, MACHINE_PEER_PORT = 7000, MACHINE_NODE_PORT = 7100 };

/* The master or the node agent of a machine. */
struct service {
    const char *verb; /* "master" */
    bool exists;      /* the machine has its file of options */
    struct options_file options;
};

struct machine {
    /* As the command line says; machine_open and machine_find_address fill in the rest. */
    const char *config_dir, *data_dir, *name, *address;
    unsigned api_port;
    bool no_node, allows_range_overlap;
    struct option_list names, master_words, node_words;

    bool address_is_given;
    bool keeps_proxy; /* The shell's proxy variables are not copied to the node. */
    struct service master, node;
    struct cluster_ranges ranges; /* see range_check.h */
};

#define MACHINE_DIR_OPTIONS(m)                                                                     \
    {.name = "config-dir",                                                                         \
     OPTION_IN((m).config_dir),                                                                    \
     .help = "DIR  for options, keys and certificates (default: " MACHINE_CONFIG_DIR               \
             "); with another one, systemd is not used"},                                          \
    {                                                                                              \
        .name = "data-dir", OPTION_IN((m).data_dir),                                               \
        .help = "DIR  for data (default: " MACHINE_DATA_DIR ")"                                    \
    }
#define MACHINE_OPTIONS(m)                                                                         \
    {.name = "address",                                                                            \
     OPTION_IN((m).address),                                                                       \
     .help = "IP  at which other machines reach this one (default: found by its routes)"},         \
        {.name = "name",                                                                           \
         OPTION_IN((m).name),                                                                      \
         .help = "NAME  of its node (default: its host name)"},                                    \
        {.name = "no-node", OPTION_IN((m).no_node), .help = "a master that runs no pods"},         \
        {.name = "api-port",                                                                       \
         OPTION_IN((m).api_port),                                                                  \
         .help = "PORT  of a master's API (default: 6443)"},                                       \
        {.name = "tls-san",                                                                        \
         OPTION_IN((m).names),                                                                     \
         .help =                                                                                   \
             "NAME  another name or address for a master's certificate, such as that of a load "   \
             "balancer; may be repeated"},                                                         \
        {.name = "allow-range-overlap",                                                            \
         OPTION_IN((m).allows_range_overlap),                                                      \
         .help =                                                                                   \
             "go on although the pod or Service range contains an address, a gateway or a name "   \
             "server of this machine"},                                                            \
        {.name = "master-arg",                                                                     \
         OPTION_IN((m).master_words),                                                              \
         .help = "OPTION  for 'logship master', as in --master-arg=--edges=2; may be repeated"},   \
        {.name = "node-arg",                                                                       \
         OPTION_IN((m).node_words),                                                                \
         .help = "OPTION  for 'logship node', as in --node-arg=--label=zone=a; may be repeated"},  \
        MACHINE_DIR_OPTIONS(m)

/* Reads the files of options that there are, and writes nothing. */
int machine_open(struct machine *m, struct error *err);
/* Makes its directories, and keeps other commands out of them until this program ends. */
int machine_lock(const struct machine *m, struct error *err);
/* Unless it is given: the address that the master has, if the machine still has it; else that from which it reaches
 * `other` (host:port), or, without one, that of its default route. */
int machine_find_address(struct machine *m, const char *other, struct error *err);
/* E_LOCKED: another program listens there. */
int machine_check_port(const struct machine *m, unsigned port, struct error *err);
const char *machine_file(const struct machine *m,
                         const char *name); /* in the directory of options */
/* What this option of the service says, or else the usual file of that name. */
const char *machine_file_of(const struct machine *m, const struct service *s, const char *option,
                            const char *name);

#endif
