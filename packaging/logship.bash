# Completion of logship's verbs and options, as its own --help names them.
_logship() {
    local word=${COMP_WORDS[COMP_CWORD]} verb=${COMP_WORDS[1]}
    [[ $verb =~ ^(past|settings)$ ]] && [ "$COMP_CWORD" -gt 2 ] && verb="$verb ${COMP_WORDS[2]}"
    if [ "$COMP_CWORD" = 1 ]; then
        COMPREPLY=($(compgen -W "$(logship --help | sed -n 's/^  \([a-z][a-z-]*\)  *.*/\1/p')" -- "$word"))
    elif [[ $verb =~ ^(past|settings)$ ]]; then
        COMPREPLY=($(compgen -W "$(logship "$verb" --help | sed -n 's/^  \([a-z][a-z-]*\)  *.*/\1/p')" -- "$word"))
    elif [[ $word == -* ]]; then
        COMPREPLY=($(compgen -W "$(logship $verb --help 2>/dev/null | sed -n 's/^  \(--[a-z-]*\).*/\1/p')" -- "$word"))
    else
        COMPREPLY=($(compgen -f -- "$word"))
    fi
}
complete -o filenames -F _logship logship
