/* Authorizes clients other than the masters by sending access reviews to the masters, and caches the results. */
#include "node/server/server_internal.h"

#include "base/arena.h"
#include "base/blake2b.h"
#include "base/clock.h"

#include <uv.h>

enum {
    /* An approval is cached for as long as the kubelet trusts a token. */
    ALLOWED_MS = 2 * 60 * 1000,
    /* A denial is cached only briefly, because somebody may be about to grant the permission. */
    REFUSED_MS = 10 * 1000,
    KNOWN_MAX = 1000,
    ASKED_MAX = 32, /* The maximum number of reviews that wait for the masters. */
    TOKEN_MAX = 16 * 1024,
};

struct known_answer {
    /* A hash of the client's identity and the request's attributes, so that tokens are not stored. */
    unsigned char key[BLAKE2B_BYTES];
    uint64_t until_ms;
    int status;
    char *text;
};

static void answer_free(struct known_answer *a)
{
    mem_free(a->text);
    mem_free(a);
}

void server_access_free(struct node_server *s)
{
    struct known_answer *a;
    for (size_t i = 0; (a = map_next(&s->answers, &i));) answer_free(a);
    map_free(&s->answers);
    s->answers = (struct map){0};
}

static const struct known_answer *answer_find(struct node_server *s, const unsigned char *key)
{
    struct known_answer *a = map_get(&s->answers, key, BLAKE2B_BYTES);
    return a && uv_now(s->options.loop) < a->until_ms ? a : NULL;
}

static void answer_keep(struct node_server *s, const unsigned char *key, int status,
                        const char *text)
{
    struct known_answer *old = map_del(&s->answers, key, BLAKE2B_BYTES);
    if (old) answer_free(old);
    if (status == 503) return;
    if (s->answers.count >= KNOWN_MAX) server_access_free(s);
    struct known_answer *a = mem_new(struct known_answer);
    memcpy(a->key, key, sizeof a->key);
    a->until_ms = uv_now(s->options.loop) + (status == 200 ? ALLOWED_MS : REFUSED_MS);
    a->status = status;
    a->text = mem_strdup(text);
    map_put(&s->answers, a->key, sizeof a->key, a);
}

/* --- one access review --- */

struct access_request {
    struct arena *arena; /* The arena owns this struct and everything that it points to. */
    struct node_server *server;
    struct http_exchange *x; /* The HTTP exchange, or NULL if the client has disconnected. */
    struct access_question question;
    unsigned char key[BLAKE2B_BYTES];
};

static void asked_on_client_end(struct http_exchange *x, void *data)
{
    (void)x;
    ((struct access_request *)data)->x = NULL;
}

static void access_settle(struct node_server *s, struct http_exchange *x, int status,
                          const char *text)
{
    if (status == 200)
        server_dispatch(s, x);
    else
        server_refuse(x, status, "%s", text);
}

static void asked_on_answer(void *arg, int status, const char *text)
{
    struct access_request *q = arg;
    struct node_server *s = q->server;
    s->asked--;
    answer_keep(s, q->key, status, text);
    if (q->x) {
        http_set_data(q->x, NULL, NULL);
        access_settle(s, q->x, status, text);
    }
    arena_free(q->arena);
}

static void key_add(struct blake2b *hash, const char *text)
{
    blake2b_add(hash, text ? text : "", text ? strlen(text) + 1 : 1);
}

static void question_key(const struct access_question *q, unsigned char out[BLAKE2B_BYTES])
{
    struct blake2b hash;
    blake2b_init(&hash);
    key_add(&hash, q->token);
    key_add(&hash, q->user);
    for (size_t i = 0; q->groups && q->groups[i]; i++) key_add(&hash, q->groups[i]);
    key_add(&hash, NULL);
    key_add(&hash, q->wanted.verb);
    for (size_t i = 0; i < 2; i++) key_add(&hash, q->wanted.subresources[i]);
    blake2b_end(&hash, out);
}

/* --- the client --- */

static struct str bearer_token(const struct http_exchange *x)
{
    struct str header = http_header(x, "Authorization"), scheme;
    if (!header.p || !str_split(&header, ' ', &scheme) || scheme.n != 6 ||
        strncasecmp(scheme.p, "Bearer", 6) != 0)
        return (struct str){0};
    while (header.n && header.p[0] == ' ') header.p++, header.n--;
    return header;
}

/* Copies the client's credentials into the review. Returns false if it presented neither a certificate nor a token. */
static bool question_take_client(struct access_request *q)
{
    struct str token = bearer_token(q->x);
    const struct tls_peer *peer = http_peer(q->x);
    if (!tls_peer_is_user(peer, clock_wall_s())) {
        if (!token.n || token.n > TOKEN_MAX) return false;
        q->question.token = arena_text(q->arena, token);
        return true;
    }
    const char **groups = arena_array(q->arena, const char *, peer->organization_count + 1);
    for (unsigned i = 0; i < peer->organization_count; i++)
        groups[i] = arena_text(q->arena, str_of(peer->organizations[i]));
    q->question.user = arena_text(q->arena, str_of(peer->common_name));
    q->question.groups = groups;
    return true;
}

static struct access_request *asked_new(struct node_server *s, struct http_exchange *x)
{
    struct str path = http_path(x), part = {0};
    struct arena *arena = arena_new();
    struct access_request *q = arena_new_of(arena, struct access_request);
    *q = (struct access_request){.arena = arena, .server = s, .x = x};
    if (str_starts(path, "/")) path.p++, path.n--;
    str_split(&path, '/', &part);
    q->question.wanted = access_attributes_of(http_method(x), part);
    return q;
}

void server_authorize(struct node_server *s, struct http_exchange *x)
{
    struct access_request *q = asked_new(s, x);
    if (!question_take_client(q)) {
        server_refuse(x, 401, "Unauthorized: provide a bearer token or a client certificate");
        arena_free(q->arena);
        return;
    }
    question_key(&q->question, q->key);
    const struct known_answer *known = answer_find(s, q->key);
    if (known || s->asked >= ASKED_MAX) {
        access_settle(s, x, known ? known->status : 503,
                      known ? known->text
                            : "too many requests are waiting for authorization by the masters");
        arena_free(q->arena);
        return;
    }
    s->asked++;
    http_set_data(x, q, asked_on_client_end);
    s->source.review(s->source.ctx, &q->question, asked_on_answer, q);
}
