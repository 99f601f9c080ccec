/* The settings of a master for OpenID Connect. */
#ifndef LOGSHIP_MASTER_AUTHENTICATION_OPTIONS_H
#define LOGSHIP_MASTER_AUTHENTICATION_OPTIONS_H

struct authentication_options {
    /* An AuthenticationConfiguration comes either from a file, which is reloaded when it changes, or from this text,
     * which stands for the --oidc options. Both are NULL if there is none. */
    const char *file, *text;
    unsigned algorithms; /* The set of accepted signature algorithms (jws_algorithm_bit). */
    const char *web_ui_client_id, *web_ui_scope; /* See struct api_options. */
};

#endif
