/* An OpenID Connect provider on the fuzzers' machine (machine.h). Its token endpoint responds with the code that it was
 * given, so an input decides what the provider says. For the code "quote", it quotes the client's secret instead. */
#pragma once

#define PROVIDER_ADDRESS "127.0.0.1:8443"
#define PROVIDER_URL     "https://" PROVIDER_ADDRESS

struct jwt_key;

/* Starts the provider, which publishes this key. */
void provider_start(const struct jwt_key *key);
