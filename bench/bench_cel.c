/* Measures 20 usual validation rules on one custom resource: compiling them, and evaluating them all.
 * The best round counts.
 *
 *   bench_cel [ROUNDS]     default: 2000 rounds
 *   bench_cel definition   prints the schema, the rules and the object for custom_rules.py */
#include "kube/cel/cel.h"
#include "kube/cel/schema_type.h"
#include "proto/codec/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { RULES = 20 };

static const char schema_text[] =
    "{\"type\":\"object\",\"properties\":{\"spec\":{\"type\":\"object\",\"properties\":{"
    "\"replicas\":{\"type\":\"integer\"},\"minReplicas\":{\"type\":\"integer\"},"
    "\"maxReplicas\":{\"type\":\"integer\"},\"host\":{\"type\":\"string\",\"maxLength\":253},"
    "\"mode\":{\"type\":\"string\",\"maxLength\":16},\"timeout\":{\"type\":\"string\",\"format\":"
    "\"duration\"},"
    "\"storage\":{\"type\":\"string\"},\"port\":{\"x-kubernetes-int-or-string\":true},"
    "\"tls\":{\"type\":\"object\",\"properties\":{\"secret\":{\"type\":\"string\"},"
    "\"version\":{\"type\":\"string\"}}},"
    "\"labels\":{\"type\":\"object\",\"maxProperties\":16,"
    "\"additionalProperties\":{\"type\":\"string\",\"maxLength\":63}},"
    "\"listeners\":{\"type\":\"array\",\"maxItems\":16,\"items\":{\"type\":\"object\","
    "\"properties\":{"
    "\"name\":{\"type\":\"string\",\"maxLength\":63},\"port\":{\"type\":\"integer\"},"
    "\"protocol\":{\"type\":\"string\",\"maxLength\":16},"
    "\"hostname\":{\"type\":\"string\",\"maxLength\":253}}}}}}}}";

static const char object_text[] =
    "{\"apiVersion\":\"example.com/v1\",\"kind\":\"Gateway\",\"metadata\":{\"name\":\"front\"},"
    "\"spec\":{\"replicas\":3,\"minReplicas\":1,\"maxReplicas\":10,\"host\":\"www.example.com\","
    "\"mode\":\"Active\",\"timeout\":\"30s\",\"storage\":\"10Gi\",\"port\":\"http\","
    "\"tls\":{\"secret\":\"front-cert\",\"version\":\"1.3\"},"
    "\"labels\":{\"app\":\"front\",\"tier\":\"edge\",\"team\":\"network\"},\"listeners\":["
    "{\"name\":\"http\",\"port\":80,\"protocol\":\"HTTP\",\"hostname\":\"www.example.com\"},"
    "{\"name\":\"https\",\"port\":443,\"protocol\":\"HTTPS\",\"hostname\":\"www.example.com\"},"
    "{\"name\":\"admin\",\"port\":8443,\"protocol\":\"HTTPS\",\"hostname\":\"admin.example.com\"}]}"
    "}";

static const char *const rules[RULES] = {
    "self.spec.minReplicas <= self.spec.replicas",
    "self.spec.replicas <= self.spec.maxReplicas",
    "self.spec.mode in ['Active', 'Passive']",
    "self.spec.mode == 'Active' ? self.spec.replicas > 0 : true",
    "!has(self.spec.tls) || self.spec.tls.secret != ''",
    "has(self.spec.tls.version) && self.spec.tls.version.startsWith('1.')",
    "self.spec.host.matches('^[a-z0-9.-]+$')",
    "self.spec.host.size() <= 253",
    "self.spec.timeout >= duration('1s') && self.spec.timeout <= duration('1h')",
    "quantity(self.spec.storage).isGreaterThan(quantity('1Gi'))",
    "type(self.spec.port) == int ? self.spec.port > 0 : self.spec.port != ''",
    "self.metadata.name.size() < 64",
    "self.spec.labels.all(k, k.size() < 64)",
    "'app' in self.spec.labels",
    "self.spec.listeners.all(l, l.port > 0 && l.port < 65536)",
    "self.spec.listeners.exists(l, l.protocol == 'HTTPS')",
    "self.spec.listeners.all(l, l.protocol != 'TCP' || !has(l.hostname))",
    "self.spec.listeners.all(a, self.spec.listeners.exists_one(b, a.name == b.name))",
    "self.spec.listeners.filter(l, l.port == 80).size() <= 1",
    "self.spec.labels.all(k, self.spec.labels[k].matches('^[a-z]*$'))",
};

static double now(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static struct mp document(const char *text, struct buf *out)
{
    if (json_parse(text, strlen(text), out, NULL)) abort();
    return mp_read(out->data, out->len);
}

static void compile_all(const struct cel_environment *env, struct cel_program **programs)
{
    for (unsigned i = 0; i < RULES; i++) {
        struct error err = {0};
        if (cel_compile(env, str_of(rules[i]), &programs[i], &err)) {
            fprintf(stderr, "%s\n", err.text);
            abort();
        }
    }
}

static uint64_t evaluate_all(struct cel_program *const *programs, struct mp object,
                             const struct cel_type *type)
{
    struct cel_run *run = cel_run_new(CEL_COST_OBJECT);
    struct cel_value self = cel_read(run, object, type);
    for (unsigned i = 0; i < RULES; i++)
        if (!cel_is_true(cel_evaluate(run, programs[i], &self, CEL_COST_CALL))) abort();
    uint64_t cost = run->total;
    cel_run_free(run);
    return cost;
}

static int print_definition(void)
{
    struct buf list buf_auto = BUF_INIT;
    for (unsigned i = 0; i < RULES; i++) {
        buf_puts(&list, i ? "," : "");
        json_write_str(str_of(rules[i]), &list);
    }
    printf("{\"schema\":%s,\"rules\":[%s],\"object\":%s}\n", schema_text, list.data, object_text);
    return 0;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "definition") == 0) return print_definition();
    unsigned rounds = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 2000;
    struct buf schema_doc buf_auto = BUF_INIT, object_doc buf_auto = BUF_INIT;
    struct arena *memory = arena_new();
    const struct structural *schema;
    struct cel_program *programs[RULES];
    double best_compile = 1e9, best_run = 1e9;
    uint64_t cost = 0;
    if (structural_compile(memory, document(schema_text, &schema_doc), &schema, NULL)) abort();
    struct mp object = document(object_text, &object_doc);
    const struct cel_variable self = {STR("self"), cel_schema_type(memory, schema, true)};
    const struct cel_environment env = {
        .variables = &self, .variable_count = 1, .version = CEL_VERSION_ALL, .strict = true};
    for (unsigned round = 0; round < rounds; round++) {
        double start = now();
        compile_all(&env, programs);
        double compiled = now();
        cost = evaluate_all(programs, object, self.type);
        double end = now();
        if (compiled - start < best_compile) best_compile = compiled - start;
        if (end - compiled < best_run) best_run = end - compiled;
        for (unsigned i = 0; i < RULES; i++) cel_program_free(programs[i]);
    }
    printf("%d rules: compiled in %.1f us, evaluated in %.1f us (cost %llu)\n", RULES,
           best_compile * 1e6, best_run * 1e6, (unsigned long long)cost);
    arena_free(memory);
    return 0;
}
